import * as policies from '../../../client/api/policies/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {Float} from '../../../lib/float.ts'
import type {JsonObject} from '../../../lib/json.ts'
import type {Policy} from '../../../model/policy.ts'
import {temporaryPolicyPrefix} from '../../temporary.ts'
import {itemSchema, type Kind, listAcrossVhosts} from './kind.ts'
import {findIntendedName, policyFields, policySettings} from './known_settings.ts'
import {parameterSchema} from './parameters.ts'
import {describeRejectedPolicy} from './policy_rules.ts'
import {toMap} from './values.ts'

function normalize({vhost, name, pattern, 'apply-to': applyTo = 'all', definition, priority = 0}: JsonObject) {
  // The broker keeps a priority of `1.0`, which a file may not have.
  const number = priority instanceof Float ? priority.value : priority
  return {vhost, name, pattern, 'apply-to': applyTo, definition: toMap(definition), priority: number} as JsonObject
}

function createPolicyOperations(kind: policies.PolicyKind) {
  const set = (client: HttpClient, {vhost, name, ...policy}: JsonObject) =>
    policies.set(client, kind, String(vhost), String(name), policy as Policy)
  return {
    identity: ['vhost', 'name'],
    async list(client: HttpClient, vhosts: readonly string[]) {
      const livePolicies = await listAcrossVhosts(vhosts, (vhost) => policies.listInVhost(client, kind, vhost))
      return livePolicies.map((livePolicy) => normalize(livePolicy))
    },
    listAll: async (client: HttpClient) => (await policies.list(client, kind)).map((each) => normalize(each)),
    findBlocker: ({definition}: JsonObject, _live: unknown, version: string) =>
      describeRejectedPolicy(kind, toMap(definition), version),
    isLeftover: ({name}: JsonObject) => String(name).startsWith(temporaryPolicyPrefix),
    create: set,
    update: set,
    remove: (client: HttpClient, {vhost, name}: JsonObject) =>
      policies.clear(client, kind, String(vhost), String(name)),
  }
}

export const policy: Kind = {
  ...createPolicyOperations('policies'),
  name: 'policy',
  plural: 'policies',
  category: 'policies',
  access: 'policymaker',
  schema: itemSchema(['name', 'pattern', 'definition'], {
    vhost: {$ref: '#/definitions/vhost'},
    name: {type: 'string', minLength: 1},
    ...policyFields,
  }),
  normalize,
}

/** Describes a field of an operator policy that is misspelt or belongs in its definition. The schema allows any field there. */
function describeMistakenField({value}: JsonObject): string | undefined {
  for (const name of Object.keys(toMap(value))) {
    const intended = findIntendedName(name, Object.keys(policyFields))
    if (intended) return `value.${name} (did you mean ${intended}?) is unknown`
    if (Object.hasOwn(policySettings, name)) return `value.${name} must be nested under definition`
  }
  return undefined
}

/** Definitions files list operator policies as parameters of the component `operator_policy`. */
export const operatorPolicy: Kind = {
  ...createPolicyOperations('operator-policies'),
  name: 'operator policy',
  plural: 'operator_policies',
  category: 'parameters',
  access: 'administrator',
  schema: parameterSchema,
  includes: ({component}) => component === 'operator_policy',
  findFieldConflict: describeMistakenField,
  normalize: ({vhost, name, value}) => normalize({...toMap(value), vhost, name} as JsonObject),
  toDefinition: ({vhost, name, ...value}) => ({vhost, component: 'operator_policy', name, value}) as JsonObject,
}
