import {withoutValues} from '../../../client/exit_reason.js'
import {healthRule} from '../cluster_view.js'

/** The states of a shovel or a federation link that does not work. A link that stays `starting` cannot connect. */
const failedStates = new Set(['not started', 'starting', 'terminated', 'error', 'shutdown', 'unknown'])

function describeState(state: string, reason?: string): string {
  if (state === 'not started') return 'is defined, but runs on no node: delete it and declare it again'
  if (state === 'unknown')
    return 'may not be running: the broker fails to list the states of shovels, probably because one has crashed. See its log'
  return state === 'starting' ? 'is still connecting' : `is not running${reason ? ` (${reason})` : ''}`
}

/** Reports shovels that are not running. Static shovels have no virtual host. */
export const shovelDownRule = healthRule('shovel-down', 'down', ({snapshot}) =>
  snapshot.shovels
    .filter(({state}) => failedStates.has(state))
    .map(({vhost, name, state, reason}) => ({
      objects: [{kind: 'shovel', ...(vhost !== undefined && {vhost}), name}],
      message: describeState(state, reason),
      severity: state === 'unknown' ? 'warning' : 'error',
      // The status of a shovel does not show its URIs until it has connected.
      command: vhost === undefined ? ['shovel_status'] : ['list_parameters', '-p', vhost, '--where', `name=${name}`],
    })),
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
