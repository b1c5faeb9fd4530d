import {withoutValues} from '../../../client/exit_reason.ts'
import type {MissingEnd, ShovelSnapshot} from '../../snapshot/snapshot.ts'
import {healthRule} from '../cluster_view.ts'
import {queueCommandArgs} from '../finding.ts'

/** The states of a shovel or a federation link that does not work. A link that stays `starting` cannot connect. */
const failedStates = new Set(['not started', 'starting', 'terminated', 'error', 'shutdown', 'unknown'])

function describeState(state: string, reason?: string): string {
  if (state === 'not started') return 'is defined, but runs on no node: delete it and declare it again'
  if (state === 'unknown')
    return 'may not be running: the broker fails to list the states of shovels, probably because one has crashed. See its log'
  return state === 'starting' ? 'is still connecting' : `is not running${reason ? ` (${reason})` : ''}`
}

const describeMissingEnd = ({side, kind, vhost, name, shovel}: MissingEnd) =>
  `its ${side === 'src' ? 'source' : 'destination'} ${kind} ${JSON.stringify(name)}${kind === 'vhost' || vhost === shovel.vhost ? '' : ` in vhost ${JSON.stringify(vhost)}`} does not exist`

const toShovelSubject = ({vhost, name}: ShovelSnapshot) =>
  ({kind: 'shovel', ...(vhost !== undefined && {vhost}), name}) as const

/** The status of a shovel does not show its URIs until it has connected. */
const showShovel = ({vhost, name}: ShovelSnapshot) =>
  vhost === undefined ? ['shovel_status'] : ['list_parameters', '-p', vhost, '--where', `name=${name}`]

/** Reports shovels that are not running. Static shovels have no virtual host. */
export const shovelDownRule = healthRule('shovel-down', 'down', ({snapshot}) =>
  snapshot.shovels
    .filter(({state}) => failedStates.has(state))
    .map((shovel) => {
      const end = snapshot.missingEnds?.find((each) => each.shovel === shovel)
      return {
        objects: [toShovelSubject(shovel)],
        message: end
          ? `cannot run, because ${describeMissingEnd(end)}: create it, or delete the shovel`
          : describeState(shovel.state, shovel.reason),
        severity: shovel.state === 'unknown' && !end ? 'warning' : 'error',
        command: showShovel(shovel),
      }
    }),
)

/**
 * Reports shovels that seem to run, but lack a queue or an exchange. The broker confirms and drops what is sent to a missing
 * queue. A missing exchange restarts the shovel, which loses the messages if its source is an exchange (seen on 4.2.5).
 */
export const brokenShovelRule = healthRule('broken-shovel', 'data-loss', ({snapshot}) =>
  (snapshot.missingEnds ?? [])
    .filter(({shovel}) => !failedStates.has(shovel.state))
    .map((end) => {
      const {shovel, side, isDeclaredAtStart} = end
      const {vhost, name} = shovel
      const canRestart = isDeclaredAtStart && vhost !== undefined
      const remedy = canRestart
        ? 'restart the shovel, which declares it'
        : `create it${side === 'src' ? ' and restart the shovel' : ''}, or delete the shovel`
      return {
        objects: [toShovelSubject(shovel)],
        message: `${side === 'src' ? 'gets no messages' : 'can lose every message'}, because ${describeMissingEnd(end)}: ${remedy}`,
        severity: 'error',
        command: canRestart ? queueCommandArgs('restart_shovel', {vhost, name}) : showShovel(shovel),
      }
    }),
)

export const federationLinkDownRule = healthRule('federation-link-down', 'down', ({snapshot}) =>
  snapshot.links
    .filter(({status}) => failedStates.has(status))
    .map(({vhost, upstream, exchange, queue, error, status}) => ({
      objects: [{kind: 'federation link', vhost, name: String(exchange ?? queue ?? upstream)}],
      message: `from upstream ${JSON.stringify(upstream)} ${describeState(status, error && withoutValues(String(error)))}`,
      command: ['federation_status', '--only-down'],
    })),
)
