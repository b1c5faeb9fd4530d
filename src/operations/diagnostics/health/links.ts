import type {Cluster} from '../cluster.js'
import type {Rule} from '../finding.js'

/** What still starts after some seconds cannot connect. */
const faulty = new Set(['starting', 'terminated', 'error', 'shutdown'])

const explain = (state: string, reason?: string) =>
  state === 'starting' ? 'has not connected for some seconds' : `does not run${reason ? ` (${reason})` : ''}`

/** A static shovel stands in the configuration file of a node, and has no virtual host. */
export const shovelDown: Rule<Cluster> = {
  name: 'shovel-down',
  level: 'down',
  find: ({now}) =>
    now.shovels
      .filter(({state}) => faulty.has(state))
      .map(({vhost, name, state, reason}) => ({
        objects: [{kind: 'shovel', ...(vhost !== undefined && {vhost}), name}],
        message: explain(state, reason),
        // Until a shovel has connected, its status does not tell where it tries to.
        command: vhost === undefined ? ['shovel_status'] : ['list_parameters', '-p', vhost, '--where', `name=${name}`],
      })),
}

export const linkDown: Rule<Cluster> = {
  name: 'federation-link-down',
  level: 'down',
  find: ({now}) =>
    now.links
      .filter(({status}) => faulty.has(status))
      .map(({vhost, upstream, exchange, queue, error, status}) => ({
        objects: [{kind: 'federation link', vhost, name: String(exchange ?? queue ?? upstream)}],
        message: `from upstream ${JSON.stringify(upstream)} ${explain(status, error)}`,
        command: ['federation_status', '--only-down'],
      })),
}
