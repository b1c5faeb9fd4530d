import * as limits from '../../../client/api/limits.ts'
import type {Json, JsonObject} from '../../../lib/json.ts'
import type {Kind} from './kind.ts'
import {describeUnknownLimit} from './known_settings.ts'
import {parameterSchema} from './parameters.ts'
import {toMap} from './values.ts'

const hasLimits = (item: limits.VhostLimits) => Object.keys(item.limits).length > 0

/** Virtual host limits. Definitions files list them as the parameter `limits` of the component `vhost-limits`. */
export const vhostLimits: Kind = {
  name: 'limits',
  plural: 'vhost_limits',
  category: 'parameters',
  identity: ['vhost'],
  access: 'administrator',
  title: () => '',
  schema: parameterSchema,
  includes: ({component}) => component === 'vhost-limits',
  normalize: ({vhost, value}) => ({vhost: vhost ?? '', limits: toMap(value)}),
  toDefinition: ({vhost = '', limits = {}}) => ({vhost, component: 'vhost-limits', name: 'limits', value: limits}),
  list: async (client, vhosts) => (await limits.listForVhosts(client, vhosts)).filter(hasLimits),
  listAll: async (client) => (await limits.listForVhosts(client)).filter(hasLimits),
  findBlocker: (item) => describeUnknownLimit(item.limits, ['max-connections', 'max-queues']),
  create: (client, {vhost, limits: desired}) => limits.setForVhost(client, String(vhost), toMap(desired)),
  update: (client, {vhost, limits: desired}) => limits.setForVhost(client, String(vhost), toMap(desired)),
  remove: (client, {vhost}) => limits.clearForVhost(client, String(vhost)),
}

/**
 * Returns the live limits with only the increases from `desired` applied, or `undefined` if no limit is raised. A
 * missing or negative limit means unlimited.
 */
export function mergeRaisedLimits(desired: JsonObject, live: JsonObject): JsonObject | undefined {
  const [to, from] = [toMap(desired.limits), toMap(live.limits)]
  const toUpperBound = (limit: Json | undefined) =>
    limit === undefined || Number(limit) < 0 ? Number.POSITIVE_INFINITY : Number(limit)
  const raisedNames = Object.keys(from).filter((name) => toUpperBound(to[name]) > toUpperBound(from[name]))
  if (raisedNames.length === 0) return undefined
  const unchangedEntries = Object.entries(from).filter(([name]) => !raisedNames.includes(name))
  const raisedEntries = raisedNames.flatMap((name) => (to[name] === undefined ? [] : [[name, to[name]] as const]))
  return {vhost: desired.vhost as Json, limits: Object.fromEntries([...unchangedEntries, ...raisedEntries])}
}
