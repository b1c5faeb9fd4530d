import * as limits from '../../../client/api/limits.js'
import type {Json, JsonObject} from '../../../lib/json.js'
import type {Kind} from './kind.js'
import {parameterSchema} from './parameters.js'
import {toMap} from './values.js'

/** The limits of a virtual host, which a file lists as the parameter `limits` of the component `vhost-limits`. */
export const vhostLimits: Kind = {
  name: 'limits',
  plural: 'vhost_limits',
  category: 'parameters',
  identity: ['vhost'],
  access: 'administrator',
  title: () => '',
  schema: parameterSchema,
  includes: ({component}) => component === 'vhost-limits',
  normalise: ({vhost, value}) => ({vhost: vhost ?? '', limits: toMap(value)}),
  definition: ({vhost, limits}) => ({vhost, component: 'vhost-limits', name: 'limits', value: limits}) as never,
  async list(client, vhosts) {
    const all = await limits.listForVhosts(client)
    return all
      .filter(({vhost, limits}) => vhosts.includes(vhost) && Object.keys(limits).length > 0)
      .map(({vhost, limits}) => ({vhost, limits}))
  },
  create: (client, {vhost, limits: wanted}) => limits.setVhost(client, String(vhost), toMap(wanted)),
  update: (client, {vhost, limits: wanted}) => limits.setVhost(client, String(vhost), toMap(wanted)),
  remove: (client, {vhost}) => limits.clearVhost(client, String(vhost)),
}

/** The higher of two limits each, where one is raised; a negative limit is none. */
export function loosened(wanted: JsonObject, live: JsonObject): JsonObject | undefined {
  const [to, from] = [toMap(wanted.limits), toMap(live.limits)]
  const worth = (limit: Json | undefined) =>
    limit === undefined || Number(limit) < 0 ? Number.POSITIVE_INFINITY : Number(limit)
  const raised = Object.keys(from).filter((name) => worth(to[name]) > worth(from[name]))
  if (raised.length === 0) return undefined
  const kept = Object.entries(from).filter(([name]) => !raised.includes(name))
  const lifted = raised.flatMap((name) => (to[name] === undefined ? [] : [[name, to[name]] as const]))
  return {vhost: wanted.vhost as Json, limits: Object.fromEntries([...kept, ...lifted])}
}
