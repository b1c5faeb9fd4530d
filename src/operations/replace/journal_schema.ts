import {isAddressable} from '../../client/http/path.ts'
import {isObject, type Json, type JsonObject} from '../../lib/json.ts'
import {isRmqctlObject, temporaryObjectName} from '../temporary.ts'

type Value = Json | undefined

/** Whether a name is valid for a journal, and so is safe to print in a suggested command. */
export const isJournalName = (name: string): boolean => /^[\w-]{1,64}$/.test(name)

/** Whether an object has only `fields`. In others, another rmqctl version may have recorded unfinished work. */
export const hasOnlyFields = (object: object, fields: readonly string[]): boolean =>
  Object.keys(object).every((field) => fields.includes(field))

const journalFields = ['vhost', 'items', 'blockedUsers', 'defaultType', 'hasStoppedShovels', 'owner']
const itemFields = [
  'kind',
  'vhost',
  'name',
  'from',
  'to',
  'allowsLoss',
  'discardsIfUnavailable',
  'hadAmqp10Clients',
  'bindings',
  'topicPermissions',
  'pending',
]

/**
 * Whether a value has exactly the shape of a `Journal`. A queue's bindings and pending request must concern only that
 * queue or its temporary queue, so that a forged journal cannot affect other queues.
 */
export function isJournal(value: JsonObject): boolean {
  const {vhost, items, blockedUsers, defaultType = 'classic'} = value
  return (
    hasOnlyFields(value, journalFields) &&
    isName(vhost) &&
    isListOf(items, (item) => item.vhost === vhost && hasOnlyFields(item, itemFields) && isItem(item)) &&
    isListOf(blockedUsers, isBlockedUser) &&
    isName(defaultType)
  )
}

function isBlockedUser(entry: JsonObject): boolean {
  const {user, limit = null} = entry
  return hasOnlyFields(entry, ['user', 'limit']) && isName(user) && (limit === null || isInteger(limit))
}

const isTopicPermission = ({user, write, read, ...otherFields}: JsonObject): boolean =>
  isName(user) && typeof write === 'string' && typeof read === 'string' && Object.keys(otherFields).length === 0

function isItem({kind, vhost, name, from, to, bindings = [], topicPermissions = [], pending}: JsonObject): boolean {
  if ((kind !== 'queue' && kind !== 'exchange') || !isName(name) || isRmqctlObject(name)) return false
  // The broker would strip the newlines and act on another object.
  if (/[\r\n]/.test(name)) return false
  const isOwnBinding = (binding: JsonObject) =>
    binding.vhost === vhost &&
    binding.destination === name &&
    binding.destination_type === 'queue' &&
    isName(binding.source) &&
    typeof binding.routing_key === 'string' &&
    isObject(binding.arguments)
  const isOwnRequest = ({action, queue}: JsonObject) =>
    (action === 'create' || action === 'delete') && (queue === name || queue === temporaryObjectName({kind, name}))
  return (
    isDefinition(from) &&
    isDefinition(to) &&
    isListOf(bindings, isOwnBinding) &&
    isListOf(topicPermissions, (grant) => kind === 'exchange' && isTopicPermission(grant)) &&
    (pending === undefined ||
      (isObject(pending) && hasOnlyFields(pending, ['action', 'queue']) && isOwnRequest(pending)))
  )
}

/**
 * The value becomes the body of a declaration, in which a forged field such as `vhost` could address another object.
 */
function isDefinition(value: Value): boolean {
  if (!isObject(value)) return false
  const {durable, auto_delete, internal = false, type = '', arguments: args, ...otherFields} = value
  return (
    isObject(args) &&
    [durable, auto_delete, internal].every((flag) => typeof flag === 'boolean') &&
    [type, args['x-queue-type'] ?? ''].every((text) => typeof text === 'string') &&
    Object.keys(otherFields).length === 0
  )
}

/** Whether a value can be a segment of a request's path. */
export const isName = (value: Value): value is string =>
  typeof value === 'string' && isAddressable(value) && Buffer.byteLength(value) <= 1024

const isInteger = (value: Value) => typeof value === 'bigint' || Number.isInteger(value)

const isListOf = (value: Value, isValid: (element: JsonObject) => boolean): boolean =>
  Array.isArray(value) && value.every((element) => isObject(element) && isValid(element))
