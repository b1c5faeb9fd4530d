import {findVhostExport} from '../../../client/api/definitions/export.ts'
import * as deletionMarks from '../../../client/api/exchanges/deletion_marks.ts'
import * as parameters from '../../../client/api/parameters.ts'
import * as session from '../../../client/api/session/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {listUris} from '../../../lib/amqp_uri.ts'
import {mapValues} from '../../../lib/collections.ts'
import {ignoreError, TooLarge} from '../../../lib/errors.ts'
import {isObject, type Json, type JsonObject} from '../../../lib/json.ts'
import {supports} from '../../../model/capabilities.ts'
import {describeMisleadingUri} from '../../state/link_uris.ts'
import {itemSchema, type Kind} from './kind.ts'
import {components, findIntendedName, settingsByComponent} from './known_settings.ts'
import {validate} from './validation.ts'
import {toMap} from './values.ts'

const valueSchemaForComponent = (component: string, value: JsonObject) => ({
  if: {properties: {component: {not: {const: component}}}},
  else: {properties: {value}},
})

export const parameterSchema = {
  ...itemSchema(['component', 'name', 'value'], {
    vhost: {$ref: '#/definitions/vhost'},
    component: {
      type: 'string',
      description: 'shovel, federation-upstream, federation-upstream-set, operator_policy or vhost-limits',
    },
    name: {type: 'string', minLength: 1},
    value: {description: 'Depends on the component'},
  }),
  allOf: [
    valueSchemaForComponent('operator_policy', {$ref: '#/definitions/operator_policy'}),
    valueSchemaForComponent('vhost-limits', {$ref: '#/definitions/limits'}),
  ],
}

/** The runtime parameter components that `apply` treats as object types of their own, and not as parameters. */
const excludedComponents = new Set(['operator_policy', 'vhost-limits'])

/** The broker stores policies as runtime parameters, but a definitions file lists them under `policies`. */
const isPolicy = ({component}: JsonObject) => component === 'policy'

/** Runtime parameters: shovels, federation upstreams and the components of other plugins. */
export const parameter: Kind = {
  name: 'parameter',
  plural: 'parameters',
  category: 'parameters',
  identity: ['vhost', 'component', 'name'],
  access: 'policymaker',
  title: ({component, name}) => `${component} ${name}`,
  schema: parameterSchema,
  includes: ({component}) => !excludedComponents.has(String(component)),
  findFieldConflict: (item) => {
    if (isPolicy(item)) return 'a policy belongs under policies'
    const intended = findIntendedName(String(item.component), components)
    return intended && `there is no component ${item.component}: write ${intended}`
  },
  normalize: ({vhost, component, name, value = {}}) =>
    ({vhost, component, name, value: unwrapSingleUris(value)}) as JsonObject,
  async list(client, vhosts) {
    const liveParameters = await parameters.list(client, vhosts)
    return toLiveItems(liveParameters.filter((item) => vhosts.includes(item.vhost)))
  },
  async find(client, item) {
    const liveParameter = await parameters.find(client, item as parameters.Parameter)
    return liveParameter && parameter.normalize(liveParameter)
  },
  isBuiltIn: ({component, value}) =>
    component === deletionMarks.component || (component === 'shovel' && isSelfDeletingShovel(value)),
  isExemptFromPrune: isInternalShovel,
  findBlocker: (item, _live, version) => describeMisleadingUri(item) ?? describeRejectedLink(item, version),
  findRemovalBlocker: (live) =>
    isInternalShovel(live) ? 'the shovel is protected: delete it with delete_shovel --force' : undefined,
  isImportable: true,
  create: set,
  update: set,
  remove: (client, item) => parameters.clear(client, item as parameters.Parameter),
}

/** Whether a shovel belongs to a plugin, so that rabbitmqctl deletes it only with `--force`. */
export function isInternalShovel({component, value}: JsonObject): boolean {
  return component === 'shovel' && toMap(value).internal === true
}

/** Returns why the broker would reject a shovel or a federation upstream, as a clause, or `undefined`. */
function describeRejectedLink({component, value}: JsonObject, version: string): string | undefined {
  if (component === 'federation-upstream-set')
    return Array.isArray(value) && value.every((member) => typeof toMap(member).upstream === 'string')
      ? undefined
      : 'its value must be a list, such as [{upstream: NAME}]'
  const schema = settingsByComponent.get(String(component))
  if (!schema) return undefined
  const settings = toMap(value)
  const [violation] = validate(schema, settings)
  if (violation) return `${violation.path.join('.') || 'its value'} ${violation.message}`
  const invalid = listUris(settings).find(({uri}) => !/^amqps?:\/\//i.test(uri))
  if (invalid) return `${invalid.field} must start with amqp:// or amqps://`
  return component === 'shovel'
    ? (describeShovelEnd(settings, 'src', version) ?? describeShovelEnd(settings, 'dest', version))
    : undefined
}

function describeShovelEnd(settings: JsonObject, end: 'src' | 'dest', version: string): string | undefined {
  const has = (name: string) => `${end}-${name}` in settings
  if (settings[`${end}-protocol`] === 'local' && !supports(version, 'localShovelProtocol'))
    return `RabbitMQ ${version} has no local shovels: use amqp091`
  if (settings[`${end}-protocol`] === 'amqp10') return has('address') ? undefined : `AMQP 1.0 needs ${end}-address`
  if (has('queue') && has('exchange')) return `it has both ${end}-queue and ${end}-exchange`
  return end === 'dest' || has('queue') || has('exchange') ? undefined : 'it needs src-queue or src-exchange'
}

const toLiveItems = (liveParameters: readonly JsonObject[]) =>
  liveParameters
    .filter((item) => parameter.includes?.(item) && !isPolicy(item))
    .map((item) => parameter.normalize(item))

/**
 * Fetches the runtime parameters of one virtual host from its definitions export, because no other endpoint lists all
 * components for a single virtual host. The export takes longer the more queues the virtual host has.
 *
 * @returns `undefined` if the user is not an administrator, or the export is unavailable, too large or has no `parameters`
 */
export async function findExportedParameters(client: HttpClient, vhost: string): Promise<JsonObject[] | undefined> {
  if (!session.isAdministrator(await session.whoami(client))) return undefined
  const exported = await findVhostExport(client, vhost, ['parameters']).catch(ignoreError(TooLarge))
  return exported?.parameters && toLiveItems(exported.parameters.map((item) => ({...item, vhost})))
}

/** A shovel that deletes itself is a one-off task, not desired state. */
const isSelfDeletingShovel = (shovel: Json | undefined) =>
  isObject(shovel) &&
  [shovel['src-delete-after'], shovel['delete-after'], shovel['src-delete-after-duration']].some(
    (limit) => limit === 'queue-length' || typeof limit === 'number' || typeof limit === 'bigint',
  )

function set(client: HttpClient, item: JsonObject): Promise<void> {
  return parameters.set(client, item as parameters.Parameter)
}

/** A list of a single URI is equivalent to that URI. */
function unwrapSingleUris(value: Json): Json {
  if (!isObject(value)) return value
  return mapValues(value, (field, name) =>
    /uri$/.test(name) && Array.isArray(field) && field.length === 1 ? field[0] : field,
  )
}
