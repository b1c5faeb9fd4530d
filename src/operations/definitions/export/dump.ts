import {assertAllBindingsListed} from '../../../client/api/unavailable_queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import {isObject, type Json, type JsonObject} from '../../../lib/json.js'
import {redactSecrets, userinfoSecretName} from '../../../lib/redact.js'
import {groupByCategory} from '../apply/undo.js'
import {binding, byKindAndName, exchange, kinds, queue, user, vhost} from '../kinds/index.js'
import {type DefinitionItem, isDefaultValue, isInVhost, type Kind, toDefinition} from '../kinds/kind.js'
import {mayContainSecrets} from '../load/secrets.js'
import {fetchLiveState, type LiveState, listVhostNames} from '../plan/live_state.js'
import {escapeReferences, InterpolatedString} from './serialize.js'

export interface DumpResult {
  definitions: JsonObject
  /** Queues and exchanges that were omitted because they are auto-delete or expire. */
  omitted: DefinitionItem[]
}

/**
 * Reads the broker's definitions as a starting point for a definitions file: without built-in objects and default
 * values, and with references in place of secrets.
 *
 * @param onlyVhost the only virtual host to dump; its items then omit `vhost`
 */
export async function dump(client: HttpClient, onlyVhost?: string): Promise<DumpResult> {
  const vhosts = onlyVhost === undefined ? await listVhostNames(client) : [onlyVhost]
  const live = await fetchLiveState(client, kinds, vhosts)
  await assertAllBindingsListed(client, vhosts)
  const references = new ReferenceFactory()
  const liveItems = live
    .list()
    .filter(({kind}) => onlyVhost === undefined || isInVhost(kind))
    .sort(byKindAndName)
  const items = liveItems
    .filter(({kind, item}) => isUserDefined(kind, item, live))
    .map(({kind, item}) => {
      const liveVhost = onlyVhost === undefined ? live.find(vhost, {name: item.vhost as Json}) : undefined
      const {vhost: vhostName, ...fields} = withoutDefaults(kind, toEditableItem(kind, item, references, liveVhost))
      const isVhostOmitted = vhostName === undefined || onlyVhost !== undefined
      return [kind.category, isVhostOmitted ? fields : {...fields, vhost: vhostName}] as const
    })
  return {
    definitions: {...(onlyVhost !== undefined && {rmqctl: {vhost: onlyVhost}}), ...groupByCategory(items)},
    omitted: liveItems.filter(
      ({kind, item}) => (kind === queue || kind === exchange) && isSelfDeleting(item) && !kind.isBuiltIn?.(item),
    ),
  }
}

/**
 * Whether a queue or an exchange is auto-delete or expires. Exclusive queues do not count: they end with their
 * connection anyway.
 */
const isSelfDeleting = ({auto_delete, exclusive, arguments: args}: JsonObject) =>
  exclusive !== true && (auto_delete === true || (isObject(args) && 'x-expires' in args))

/** Whether an object was defined by a user, as opposed to RabbitMQ, a plugin or a client that redeclares it. */
function isUserDefined(kind: Kind, item: JsonObject, live: LiveState): boolean {
  if (kind.isBuiltIn?.(item)) return false
  if (kind === queue) return !queue.isExemptFromPrune?.(item)
  if (kind === exchange) return item.auto_delete !== true && !('x-internal-purpose' in (item.arguments as JsonObject))
  if (kind !== binding) return true
  const {vhost: vhostName, source, destination, destination_type: type} = item as Record<string, string>
  const isEndUserDefined = (endKind: Kind, name = '') => {
    // Every virtual host has the built-in exchanges, but a queue such as `amq.gen-…` exists only on this broker.
    if (endKind === exchange && exchange.isBuiltIn?.({name})) return true
    const endItem = live.find(endKind, {vhost: vhostName ?? '', name})
    return endItem !== undefined && isUserDefined(endKind, endItem, live)
  }
  return isEndUserDefined(exchange, source) && isEndUserDefined(type === 'queue' ? queue : exchange, destination)
}

/**
 * Converts an item to the form in which a user would write it.
 *
 * @param liveVhost the item's virtual host, if it is part of the dump
 */
function toEditableItem(kind: Kind, item: JsonObject, references: ReferenceFactory, liveVhost?: JsonObject) {
  if (kind === user) {
    const {password_hash: hash, hashing_algorithm: _, ...fields} = item
    return hash === '' ? fields : {...fields, password: references.create(`${item.name}_password`) as unknown as Json}
  }
  if (kind === queue) {
    // RabbitMQ's import reads the type only from the arguments.
    const {type, ...fields} = toDefinition(kind, item)
    return type === 'classic' && liveVhost?.default_queue_type === 'classic'
      ? {...fields, arguments: item.arguments as Json}
      : fields
  }
  const definition = toDefinition(kind, item)
  return mayContainSecrets(kind.category)
    ? (references.replaceSecrets(definition, String(item.name)) as JsonObject)
    : definition
}

/** Removes optional fields that have their default value, and puts the name first. */
function withoutDefaults(kind: Kind, item: JsonObject): JsonObject {
  const isNeeded = ([name, value]: readonly [string, Json]) =>
    (kind.schema.required as string[]).includes(name) || !isDefaultValue(kind, name, value)
  return Object.fromEntries(
    Object.entries(item.name === undefined ? item : {name: item.name, ...item}).filter(isNeeded),
  )
}

/** Creates references to descriptively named environment variables, one per secret. */
class ReferenceFactory {
  readonly #usedNames = new Set<string>()

  create(purpose: string): InterpolatedString {
    const name = purpose.toUpperCase().replace(/[^A-Z0-9]+/g, '_')
    let variableName = name
    for (let suffix = 2; this.#usedNames.has(variableName); suffix++) variableName = `${name}_${suffix}`
    this.#usedNames.add(variableName)
    return new InterpolatedString(`\${env:${variableName}}`)
  }

  /** Replaces the secrets in a value, such as passwords in URIs, with references. */
  replaceSecrets(value: Json, purpose: string, name = ''): Json {
    if (typeof value === 'string') {
      const text = redactSecrets(escapeReferences(value), name, (secretName, secret) => {
        if (secretName !== userinfoSecretName)
          return this.create(purpose.endsWith(secretName) ? purpose : `${purpose}_${secretName}`).text
        const [user = '', ...password] = secret.split(':')
        return password.length === 0 ? user : `${user}:${this.create(`${purpose}_password`).text}`
      })
      return text === escapeReferences(value) ? value : (new InterpolatedString(text) as unknown as Json)
    }
    if (Array.isArray(value)) return value.map((item) => this.replaceSecrets(item, purpose, name))
    if (!isObject(value)) return value
    return Object.fromEntries(
      Object.entries(value).map(([field, item]) => [
        field,
        // The name of a parameter says what its `value` is.
        field === 'value'
          ? this.replaceSecrets(item, purpose, purpose)
          : this.replaceSecrets(item, `${purpose}_${field}`, field),
      ]),
    )
  }
}
