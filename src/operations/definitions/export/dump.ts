import {createHash, randomUUID} from 'node:crypto'
import {assertAllBindingsListed} from '../../../client/api/queues/unavailable.ts'
import {nodeSupports} from '../../../client/api/versions.ts'
import {VhostNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {type Json, type JsonObject, omitFields} from '../../../lib/json.ts'
import {redactSecrets, userinfoSecretName} from '../../../lib/redact.ts'
import {listJournalsIn, unblockUsers} from '../../exports/journals.ts'
import {fetchJournalParameters, isVerified} from '../../replace/journal.ts'
import {groupByCategory} from '../apply/undo.ts'
import {binding, exchange, kinds, queue, sortByKindAndName, topicPermission, user, vhost} from '../kinds/index.ts'
import {type DefinitionItem, isDefaultValue, isInVhost, itemKeyOf, type Kind, toDefinition} from '../kinds/kind.ts'
import {mapScalars, toMap} from '../kinds/values.ts'
import {mayContainSecrets} from '../load/secrets.ts'
import {listDependencies} from '../plan/dependencies.ts'
import {fetchLiveState} from '../plan/live_state.ts'
import {listReadableKinds} from '../plan/readable_kinds.ts'
import {escapeReferences, InterpolatedString, type Template} from './serialize.ts'

export interface DumpResult {
  definitions: Template
  /** The object types that the current user cannot read. The dump has no list for them, so `--prune` skips them. */
  unreadable: Kind[]
  /** The names of the environment variables that the dump refers to in place of secrets in parameters. */
  variables: string[]
  /** The definitions that show an unfinished replacement, for `assertNoReplacement`. */
  unfiltered: JsonObject
}

/**
 * Reads the broker's definitions as a starting point for a definitions file: without built-in and temporary objects,
 * default values and the passwords of users, and with `${env:NAME}` references in place of other secrets. Every dumped
 * object type has a list, even if it is empty.
 *
 * @param onlyVhost the only virtual host to dump, without cluster-wide objects or `vhost` fields
 * @throws VhostNotFound (65), and the errors of `listReadableKinds`
 */
export async function dump(client: HttpClient, onlyVhost?: string): Promise<DumpResult> {
  const readableKinds = await listReadableKinds(client, onlyVhost)
  const scopeKinds = kinds.filter((kind) => onlyVhost === undefined || isInVhost(kind))
  const selectedKinds = scopeKinds.filter((kind) => readableKinds.includes(kind))
  const [live, hasTopicPermissions, journals] = await Promise.all([
    fetchLiveState(client, {vhosts: onlyVhost === undefined ? undefined : [onlyVhost], kinds: selectedKinds}),
    nodeSupports(client, 'topicPermissions'),
    fetchJournalParameters(client),
  ])
  const allItems = live.list()
  const vhosts = allItems.filter(({kind}) => kind === vhost).map(({item}) => String(item.name))
  if (onlyVhost !== undefined && vhosts.length === 0) throw new VhostNotFound(onlyVhost)
  await assertAllBindingsListed(client, vhosts)
  const dumpedKinds = selectedKinds.filter((kind) => kind !== topicPermission || hasTopicPermissions)
  const references = new ReferenceFactory()
  const selectedItems = selectUserDefined(allItems.filter(({kind}) => dumpedKinds.includes(kind)))
  const items = sortByKindAndName(selectedItems).map(({kind, item}) => {
    const liveVhost = onlyVhost === undefined ? live.find(vhost, {name: item.vhost as Json}) : undefined
    const {vhost: vhostName, ...fields} = withoutDefaults(kind, toEditableItem(kind, item, references, liveVhost))
    const isVhostOmitted = vhostName === undefined || onlyVhost !== undefined
    return [kind.category, isVhostOmitted ? fields : {...fields, vhost: vhostName}] as const
  })
  const hasInvalidArguments = selectedItems.some(
    ({kind, item}) => item.name === '' || kind.listArgumentProblems?.(item).length,
  )
  const verified = []
  for (const stored of listJournalsIn({global_parameters: journals}))
    if (stored.journal.blockedUsers.length > 0 && (await isVerified(client, stored))) verified.push(stored)
  const listItems = (kind: Kind) => allItems.filter((each) => each.kind === kind).map(({item}) => item)
  return {
    definitions: {
      rmqctl: {
        ...(onlyVhost === undefined ? {covers_vhosts: true} : {vhost: onlyVhost}),
        ...(hasInvalidArguments && {allow_invalid_arguments: true}),
      },
      ...unblockUsers(groupByCategory(items, dumpedKinds) as JsonObject, verified),
    },
    unreadable: scopeKinds.filter((kind) => !readableKinds.includes(kind)),
    variables: references.variables,
    unfiltered: {
      queues: listItems(queue),
      exchanges: listItems(exchange),
      bindings: live.internalBindings,
      global_parameters: journals,
    },
  }
}

/** Selects the objects that belong in a dump: those that are not temporary, and that neither RabbitMQ nor a plugin has created. */
function selectUserDefined(allItems: readonly DefinitionItem[]): DefinitionItem[] {
  const candidates = allItems.filter(({kind, item}) => {
    if (kind.isBuiltIn?.(item) || kind.isLeftover?.(item)) return false
    return kind === queue
      ? !queue.isExemptFromPrune?.(item)
      : kind !== exchange || !('x-internal-purpose' in toMap(item.arguments))
  })
  const toKey = ({kind, item}: DefinitionItem) => itemKeyOf(kind, item)
  const listEnds = ({kind, item}: DefinitionItem) =>
    listDependencies(kind, item).slice(1) as [DefinitionItem, DefinitionItem]
  const bindings = candidates.filter(({kind}) => kind === binding)
  const objects = candidates.filter(({kind}) => kind !== binding)
  const autoDeleteKeys = new Set(objects.filter(({item}) => item.auto_delete === true).map(toKey))
  const lastingKeys = new Set(objects.filter(({item}) => item.auto_delete !== true).map(toKey))
  // Every virtual host has the built-in exchanges, but a queue such as `amq.gen-…` exists only on this broker.
  const isLasting = (end: DefinitionItem) =>
    lastingKeys.has(toKey(end)) || (end.kind === exchange && exchange.isBuiltIn?.(end.item))
  // An auto-delete exchange lasts as long as any destination of its bindings, which may be another such exchange.
  const autoDeleteRoutes = bindings.map(listEnds).filter(([source]) => autoDeleteKeys.has(toKey(source)))
  for (let knownCount = -1; knownCount < lastingKeys.size;) {
    knownCount = lastingKeys.size
    for (const [source, destination] of autoDeleteRoutes) if (isLasting(destination)) lastingKeys.add(toKey(source))
  }
  return [...objects.filter(isLasting), ...bindings.filter((each) => listEnds(each).every(isLasting))]
}

/** @param liveVhost the definition of the object's virtual host, if it is part of the dump */
function toEditableItem(kind: Kind, item: JsonObject, references: ReferenceFactory, liveVhost?: JsonObject) {
  // `apply` leaves an omitted password unchanged. A parameter, however, can only be written as a whole.
  if (kind === user)
    return omitFields(item, ['hashing_algorithm', ...(item.password_hash === '' ? [] : ['password_hash'])])
  if (kind === queue) {
    // RabbitMQ's import reads the type only from the arguments.
    const {type, ...fields} = toDefinition(kind, item)
    return type === 'classic' && liveVhost?.default_queue_type === 'classic'
      ? {...fields, arguments: item.arguments as Json}
      : fields
  }
  const definition = toDefinition(kind, item)
  return mayContainSecrets(kind.category)
    ? (references.replaceSecrets(definition, itemKeyOf(kind, item)) as Template)
    : definition
}

function withoutDefaults(kind: Kind, item: Template): Template {
  // Omitted tags, limits and passwords are unmanaged, not empty.
  const keptFields = [...(kind.schema.required as string[]), 'tags', 'limits', 'password_hash']
  const isNeeded = ([name, value]: readonly [string, Template[string]]) =>
    keptFields.includes(name) || !isDefaultValue(kind, name, value as Json)
  return Object.fromEntries(
    Object.entries(item.name === undefined ? item : {name: item.name, ...item}).filter(isNeeded),
  )
}

/**
 * Each variable name is unique to the object and field of its secret, and is the same in every dump. Otherwise, a user
 * could name a shovel so that it shares a variable with someone else's, and receive that password.
 */
class ReferenceFactory {
  readonly variables: string[] = []

  replaceSecrets(definition: JsonObject, key: string) {
    const delimiter = randomUUID()
    return mapScalars(definition, (value, path) => {
      if (typeof value !== 'string') return value
      // The name of a parameter says what its `value` is.
      const fields = path.filter((segment) => typeof segment === 'string' && segment !== 'value')
      const purpose = [definition.name, ...fields].join('_')
      const references: string[] = []
      const addReference = (name: string) => {
        const position = JSON.stringify([key, path, references.length])
        const count = references.push(this.#create(purpose.endsWith(name) ? purpose : `${purpose}_${name}`, position))
        return `${delimiter}${count - 1}${delimiter}`
      }
      const field = path.findLast((segment) => typeof segment === 'string')
      const text = redactSecrets(value, field === 'value' ? purpose : field, (secretName, secret) => {
        if (secretName !== userinfoSecretName) return addReference(secretName)
        const [user = '', ...password] = secret.split(':')
        return password.length === 0 ? user : `${user}:${addReference('password')}`
      })
      if (text === value) return value
      // Escaping comes last, because redaction decodes nested JSON, in which `\u0024{` becomes `${`.
      const parts = text
        .split(delimiter)
        .map((part, index) => (index % 2 ? references[Number(part)] : escapeReferences(part)))
      return new InterpolatedString(parts.join(''))
    })
  }

  /** @param purpose the readable part of the name: `east_uri_password` gives `DEFINITIONS_EAST_URI_PASSWORD_…` */
  #create(purpose: string, position: string): string {
    const hash = createHash('sha256').update(position).digest('hex').slice(0, 16)
    const name = `DEFINITIONS_${purpose}_${hash}`.toUpperCase().replace(/[^A-Z0-9]+/g, '_')
    this.variables.push(name)
    return `\${env:${name}}`
  }
}
