import * as policies from '../../../client/api/policies.js'
import {isAtLeast} from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {type Kind, listEach} from './kind.js'
import {policyMembers} from './known_settings.js'
import {parameterSchema} from './parameters.js'
import {toMap} from './values.js'

const normalise = ({vhost, name, pattern, 'apply-to': applyTo = 'all', definition, priority = 0}: JsonObject) =>
  ({vhost, name, pattern, 'apply-to': applyTo, definition: toMap(definition), priority}) as JsonObject

/** Begins the names of policies that exist only while others change. */
export const standInPrefix = 'rmqctl-stand-in-'

/** What policies and operator policies share. */
function common(kind: policies.Kind) {
  const set = (client: HttpClient, {vhost, name, ...policy}: JsonObject) =>
    policies.set(client, kind, String(vhost), String(name), policy as unknown as policies.Policy)
  return {
    identity: ['vhost', 'name'],
    async list(client: HttpClient, vhosts: readonly string[]) {
      const all = await listEach(vhosts, (vhost) => policies.listInVhost(client, kind, vhost))
      return all.map((each) => normalise(each as unknown as JsonObject))
    },
    objection({definition}: JsonObject, _live: unknown, release: string) {
      const mirroring = Object.keys(toMap(definition)).filter((key) => key.startsWith('ha-'))
      if (mirroring.length === 0 || !isAtLeast(release, '4.0')) return undefined
      return `RabbitMQ ${release} has no mirrored queues and refuses ${mirroring.join(', ')}`
    },
    isLeftover: ({name}: JsonObject) => String(name).startsWith(standInPrefix),
    create: set,
    update: set,
    remove: (client: HttpClient, {vhost, name}: JsonObject) =>
      policies.clear(client, kind, String(vhost), String(name)),
  }
}

export const policy: Kind = {
  ...common('policies'),
  name: 'policy',
  plural: 'policies',
  category: 'policies',
  access: 'policymaker',
  schema: {
    type: 'object',
    required: ['name', 'pattern', 'definition'],
    additionalProperties: false,
    properties: {vhost: {$ref: '#/definitions/vhost'}, name: {type: 'string', minLength: 1}, ...policyMembers},
  },
  normalise,
}

/** A file lists an operator policy as a parameter of the component `operator_policy`. */
export const operatorPolicy: Kind = {
  ...common('operator-policies'),
  name: 'operator policy',
  plural: 'operator_policies',
  category: 'parameters',
  access: 'administrator',
  schema: parameterSchema,
  includes: ({component}) => component === 'operator_policy',
  normalise: ({value, ...item}) => normalise({...item, ...toMap(value)}),
  definition: ({vhost, name, ...value}) => ({vhost, component: 'operator_policy', name, value}) as JsonObject,
}
