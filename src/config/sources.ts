import type {TlsFiles} from '../client/http/options.ts'
import {UsageError} from '../lib/errors.ts'
import type {Context} from '../output/context.ts'
import {assertNoEmptyTarget} from './empty_variables.ts'
import {
  type ConnectionFlags,
  createEnvironmentLayer,
  createFlagLayer,
  findSetting,
  type SettingsLayer,
} from './layers.ts'
import {type ExplicitValue, readProfiles} from './profiles.ts'
import {restrictToTarget} from './target.ts'

/**
 * Reads the layers in order of precedence: flags, the profile of --profile, environment variables, the default profile.
 * Settings that belong to another cluster, such as the password of a profile with another URL, are removed.
 *
 * @throws UsageError (64) if several profiles are named
 * @throws ConfigError (78) if an empty variable would have chosen the target
 */
export async function readLayers(flags: ConnectionFlags, context: Context): Promise<SettingsLayer[]> {
  if (new Set([flags.profile].flat()).size > 1) throw new UsageError('--profile can name only one cluster here')
  const profiles = await readProfiles(flags, context)
  const flagProfile = readProfileFlag(flags)
  const {defaultProfile} = profiles
  const layers = [
    createFlagLayer(flags),
    flagProfile && profiles.find(flagProfile),
    createEnvironmentLayer(context.env),
    defaultProfile && profiles.find(defaultProfile),
  ]
  const restricted = restrictToTarget(layers.filter((layer) => layer !== undefined))
  assertNoEmptyTarget(restricted, context.env)
  return restricted
}

export function readProfileFlag({profile}: ConnectionFlags): ExplicitValue | undefined {
  const value = [profile ?? []].flat().at(-1)
  return value === undefined ? undefined : {value, source: '--profile'}
}

/** Collects the TLS settings. If a layer's `cert` is overridden, the `key` that belongs to it is ignored too. */
export function findTlsFiles(layers: readonly SettingsLayer[]): TlsFiles {
  const cert = findSetting(layers, 'cert')
  const keyLayers = layers.filter((layer) => layer === cert?.layer || layer.values.cert === undefined)
  return {
    cacert: findSetting(layers, 'cacert'),
    cert,
    key: findSetting(keyLayers, 'key'),
    passphrase: findSetting(layers, 'key_passphrase'),
    serverName: findSetting(layers, 'tls_server_name'),
    insecure: findSetting(layers, 'insecure')?.value ?? false,
  }
}
