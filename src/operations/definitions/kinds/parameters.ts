import * as deletionMarks from '../../../client/api/deletion_marks.js'
import * as parameters from '../../../client/api/parameters.js'
import type {HttpClient} from '../../../client/http/client.js'
import {isObject, type Json, type JsonObject} from '../../../lib/json.js'
import type {Kind} from './kind.js'

const withValue = (component: string, value: JsonObject) => ({
  if: {properties: {component: {not: {const: component}}}},
  else: {properties: {value}},
})

export const parameterSchema = {
  type: 'object',
  required: ['component', 'name', 'value'],
  additionalProperties: false,
  properties: {
    vhost: {$ref: '#/definitions/vhost'},
    component: {
      type: 'string',
      description: 'shovel, federation-upstream, federation-upstream-set, operator_policy or vhost-limits',
    },
    name: {type: 'string', minLength: 1},
    value: {description: 'Depends on the component'},
  },
  allOf: [
    withValue('operator_policy', {$ref: '#/definitions/operator_policy'}),
    withValue('vhost-limits', {$ref: '#/definitions/limits'}),
  ],
}

/** Components with a kind of their own. */
const elsewhere = new Set(['operator_policy', 'vhost-limits', 'policy'])

/** Shovels, upstreams of federation and what plugins add. */
export const parameter: Kind = {
  name: 'parameter',
  plural: 'parameters',
  category: 'parameters',
  identity: ['vhost', 'component', 'name'],
  access: 'policymaker',
  title: ({component, name}) => `${component} ${name}`,
  schema: parameterSchema,
  includes: ({component}) => !elsewhere.has(String(component)),
  normalise: ({vhost, component, name, value}) =>
    ({vhost, component, name, value: withSingleUris(value ?? {})}) as JsonObject,
  async list(client, vhosts) {
    const all = (await parameters.list(client)) as unknown as JsonObject[]
    return all
      .filter((each) => vhosts.includes(String(each.vhost)) && !elsewhere.has(String(each.component)))
      .map((each) => parameter.normalise(each))
  },
  isBuiltIn: ({component, value}) => component === deletionMarks.component || (component === 'shovel' && isJob(value)),
  isImported: true,
  create: set,
  update: set,
  remove: (client, item) => parameters.clear(client, item as unknown as parameters.Parameter),
}

/** A shovel that moves what is there and then ends is a job, not a state. */
const isJob = (shovel: Json | undefined) => isObject(shovel) && (shovel['src-delete-after'] ?? 'never') !== 'never'

function set(client: HttpClient, item: JsonObject): Promise<void> {
  return parameters.set(client, item as unknown as parameters.Parameter)
}

/** A list with a single URI means the same as that URI. */
function withSingleUris(value: Json): Json {
  if (!isObject(value)) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, member]) => [
      name,
      /uri$/.test(name) && Array.isArray(member) && member.length === 1 ? (member[0] as Json) : member,
    ]),
  )
}
