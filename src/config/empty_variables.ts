import {ConfigError} from '../lib/errors.ts'
import {findSetting, type SettingsLayer} from './layers.ts'
import {dependsOnTunnel, namesCluster} from './target.ts'

export const emptyValueError = (name: string): ConfigError =>
  new ConfigError(`${name} is set but empty: give it a value, or unset it.`)

/**
 * Refuses an empty variable that would have chosen the broker, as after `RMQCTL_URL=$UNSET`. The command would otherwise
 * run on another one, such as that of the default profile.
 *
 * @param layers the result of `restrictToTarget`, in which these variables count as unset
 * @throws ConfigError (78)
 */
export function assertNoEmptyTarget(layers: readonly SettingsLayer[], env: NodeJS.ProcessEnv): void {
  const aboveDefaultProfile = layers.slice(0, layers.findIndex(({kind}) => kind === 'environment') + 1)
  const owner = aboveDefaultProfile.find(namesCluster)
  const hasTunnel = findSetting(aboveDefaultProfile, 'ssh') ?? findSetting(aboveDefaultProfile, 'kubernetes')
  const tunnelDecides = () => !hasTunnel && (!owner || (owner.kind !== 'profile' && dependsOnTunnel(layers)))
  const wouldDecide: Record<string, () => boolean> = {
    RMQCTL_URL: () => !owner,
    RMQCTL_PROFILE: () => !owner,
    RMQCTL_SSH: tunnelDecides,
    RMQCTL_KUBERNETES: tunnelDecides,
    RMQCTL_VIA: () => !findSetting(aboveDefaultProfile, 'via') && findSetting(layers, 'via') !== undefined,
  }
  // `RMQCTL_URL=$FIRST,$SECOND` leaves a comma.
  for (const [name, decides] of Object.entries(wouldDecide))
    if (/^[\s,]*$/.test(env[name] ?? 'unset') && decides()) throw emptyValueError(name)
}
