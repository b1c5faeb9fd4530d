import * as queues from '../../../client/api/queues/index.ts'
import {parseMaxAgeMs} from '../../../client/api/streams/arguments.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {ToolError} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import type {QueueDefinition} from '../../../model/behaviour/settings.ts'
import {supports} from '../../../model/capabilities.ts'
import {keyOf} from '../../../model/topology.ts'
import {withoutUndefinedQueueType} from '../../../model/undefined_queue_type.ts'
import {writeIfIdle} from '../../state/idle_queues.ts'
import {describeRejectedArguments, listQueueProblems} from './arguments.ts'
import {type FindableKind, itemSchema, listAcrossVhosts, toDefinition} from './kind.ts'
import {describeMistakenType} from './known_settings.ts'
import {toMap} from './values.ts'

const queueFields = ['name', 'type', 'durable', 'auto_delete', 'exclusive', 'arguments']

/** Whether a name is that of a durable queue that a plugin declares, such as the subscription of an offline MQTT client. */
const isPluginQueue = (name: string): boolean =>
  /^(?:mqtt-subscription-|mqtt-will-|stomp-subscription-|sharding: |federation: )/.test(name)

/**
 * Whether a plugin chooses the type of a queue. The STOMP plugin does not: like an application, it redeclares a durable
 * subscription with the default type of the virtual host (3.13.7 to 4.3.6).
 */
export const hasPluginType = (name: string): boolean => isPluginQueue(name) && !name.startsWith('stomp-')

/** Queues are immutable, except through policies. A definition without a type matches a queue of any type. */
export const queue: FindableKind = {
  name: 'queue',
  plural: 'queues',
  category: 'queues',
  identity: ['vhost', 'name'],
  access: 'management',
  detail: ({type}) => String(type ?? ''),
  schema: itemSchema(['name'], {
    vhost: {$ref: '#/definitions/vhost'},
    name: {type: 'string', minLength: 1},
    type: {
      type: 'string',
      description: 'classic, quorum or stream; defaults to the default queue type of the virtual host',
    },
    durable: {type: 'boolean', default: true},
    auto_delete: {type: 'boolean', default: false, description: 'Delete the queue when its last consumer unsubscribes'},
    arguments: {
      $ref: '#/definitions/queue_arguments',
      description: 'Such as x-dead-letter-exchange; a policy can be changed later',
    },
  }),
  findFieldConflict(item) {
    const {type, durable, auto_delete, arguments: args} = withoutUndefinedQueueType(item)
    const {'x-queue-type': declaredType = type} = toMap(args)
    if (type !== undefined && type !== declaredType) return `type is ${type}, but x-queue-type is ${declaredType}`
    if (declaredType !== 'quorum' && declaredType !== 'stream') return undefined
    if (durable === false) return `a ${declaredType} queue is always durable`
    return auto_delete === true ? `a ${declaredType} queue cannot be auto-delete` : undefined
  },
  listArgumentProblems: listQueueProblems,
  normalize({vhost, name, durable = true, auto_delete = false, exclusive, ...fields}) {
    const {type: typeField, arguments: args} = withoutUndefinedQueueType(fields)
    // `x-name-prefix` only affects a generated name, and a declaration drops it from 4.4 on.
    const {'x-queue-type': declaredType, 'x-name-prefix': _, ...otherArgs} = toMap(args)
    const type = declaredType ?? typeField
    return {
      vhost: vhost ?? '',
      name: name ?? '',
      ...(type !== undefined && {type}),
      durable,
      auto_delete,
      arguments: otherArgs,
      // Only the broker reports this field. An exclusive queue is deleted when its connection closes.
      ...(exclusive === true && {exclusive}),
    }
  },
  align(desired, live, versions = []) {
    const [age, liveAge] = [desired, live].map((item) => String(toMap(item.arguments)['x-max-age']))
    const ageMs = parseMaxAgeMs(String(age))
    const isSameAge = ageMs !== undefined && ageMs === parseMaxAgeMs(String(liveAge))
    if (!isSameAge || !supports(versions, 'equivalentMaxAges')) return desired
    return {...desired, arguments: {...toMap(desired.arguments), 'x-max-age': String(liveAge)}}
  },
  /** The type is also set as `x-queue-type`, because RabbitMQ's import ignores `type`. */
  toDefinition: ({exclusive: _, type, arguments: args, ...item}) => ({
    ...item,
    ...(type !== undefined && {type}),
    arguments: {...toMap(args), ...(type !== undefined && {'x-queue-type': type})},
  }),
  list: (client, vhosts) =>
    listAcrossVhosts(vhosts, async (vhost) => {
      const liveQueues = await queues.list(client, vhost, queueFields)
      return liveQueues.map((liveQueue) => toLiveItem(liveQueue, vhost))
    }),
  async find(client, {vhost, name}) {
    const liveQueue = await queues.find(client, String(vhost), String(name), queueFields)
    return liveQueue && toLiveItem(liveQueue, String(vhost))
  },
  isBuiltIn: ({name}) => String(name).startsWith('amq.'),
  isExemptFromPrune: ({name, exclusive, auto_delete, arguments: args}) =>
    exclusive === true ||
    auto_delete === true ||
    'x-expires' in toMap(args) ||
    'x-internal-purpose' in toMap(args) ||
    String(name).startsWith('amq.') ||
    isPluginQueue(String(name)),
  findBlocker(item, live, version) {
    if (live?.auto_delete === true)
      return 'an auto-delete queue is deleted with its last consumer and cannot be replaced: let its clients declare it again'
    if (live?.type === 'quorum' && toMap(live.arguments)['x-single-active-consumer'] === true)
      return 'a quorum queue with a single active consumer rejects basic.get, so it cannot be proven empty and replaced: use a policy instead'
    if (Buffer.byteLength(String(item.name)) > 255) return 'the name of a queue has at most 255 bytes'
    return describeMistakenType(item.type) ?? describeRejectedArguments(item, version)
  },
  isImportable: true,
  create(client, item) {
    const {durable, auto_delete, arguments: args} = toDefinition(queue, item)
    const declaration = {durable, auto_delete, arguments: args} as queues.QueueDeclaration
    return queues.declare(client, String(item.vhost), String(item.name), declaration)
  },
  async remove(client, item, isLossAllowed, idlePeriods) {
    const [vhost, name] = [String(item.vhost), String(item.name)]
    const remove = (sender: HttpClient) => queues.remove(sender, vhost, name, [])
    if (isLossAllowed) return remove(client)
    const period = idlePeriods.get(keyOf({vhost, name}))
    // The broker rejects if-empty and if-unused for a quorum queue, which needs an idle period instead.
    if (!period?.isEmpty) return queues.remove(client, vhost, name, ['if-empty', 'if-unused'])
    if (!(await writeIfIdle(client, period, remove)))
      throw new ToolError('it has come into use since the plan was made. Run the command again.', 'differs')
  },
}

/** Normalises a live queue. Its type comes from `type`, because RabbitMQ 3.6 stores but ignores `x-queue-type`. */
export const toLiveItem = (liveQueue: QueueDefinition, vhost: string): JsonObject => ({
  ...queue.normalize({...liveQueue, vhost}),
  type: liveQueue.type,
})

/** Casts a normalised queue, which must have a `type`, to a `QueueDefinition`. */
export const toQueueDefinition = (item: JsonObject): QueueDefinition => item as QueueDefinition
