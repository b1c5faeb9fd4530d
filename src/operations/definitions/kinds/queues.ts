import {QueueNotFound} from '../../../client/api/broker_errors.js'
import {foreignArguments, listRefusedArguments} from '../../../client/api/queue_arguments.js'
import * as queues from '../../../client/api/queues.js'
import type {JsonObject} from '../../../lib/json.js'
import {type FindableKind, listEach} from './kind.js'
import {defined, toMap} from './values.js'

const members = ['name', 'type', 'durable', 'auto_delete', 'exclusive', 'arguments']

/** Names of durable queues that plugins declare, such as the subscription of an MQTT client that is away. */
const ofPlugins = /^(?:mqtt-subscription-|mqtt-will-|stomp-subscription-|sharding: |federation: )/

export const isOfPlugin = (name: string): boolean => ofPlugins.test(name)

/** The broker cannot change a queue, save by policies. A file that names no type takes any. */
export const queue: FindableKind = {
  name: 'queue',
  plural: 'queues',
  category: 'queues',
  identity: ['vhost', 'name'],
  access: 'management',
  detail: ({type}) => String(type ?? ''),
  schema: {
    type: 'object',
    required: ['name'],
    additionalProperties: false,
    properties: {
      vhost: {$ref: '#/definitions/vhost'},
      name: {type: 'string', minLength: 1},
      type: {type: 'string', description: 'classic, quorum or stream; by default that of the virtual host'},
      durable: {type: 'boolean', default: true},
      auto_delete: {type: 'boolean', default: false, description: 'Delete it when its last consumer is gone'},
      arguments: {
        $ref: '#/definitions/queue_arguments',
        description: 'Such as x-dead-letter-exchange; a policy can be changed later',
      },
    },
  },
  contradiction({type, durable, auto_delete, arguments: more}, isExported) {
    const {'x-queue-type': named = type, ...rest} = toMap(more)
    if (type !== undefined && type !== named) return `type is ${type}, but x-queue-type is ${named}`
    if (isExported) return undefined
    const refused = Object.keys(rest).filter((name) => foreignArguments[String(named)]?.includes(name))
    if (refused.length > 0) return `a ${named} queue cannot have ${refused.join(', ')}`
    if (named !== 'quorum' && named !== 'stream') return undefined
    if (durable === false) return `a ${named} queue is always durable`
    return auto_delete === true ? `a ${named} queue cannot be auto-delete` : undefined
  },
  normalise({vhost, name, type, durable = true, auto_delete = false, exclusive, arguments: more}) {
    const {'x-queue-type': named, ...rest} = toMap(more)
    return defined({
      vhost: vhost ?? '',
      name: name ?? '',
      type: named ?? type,
      durable,
      auto_delete,
      arguments: rest,
      // Only the broker says this, of queues that end with their connection.
      exclusive: exclusive === true ? true : undefined,
    })
  },
  /** RabbitMQ's import reads the type from the arguments, and ignores `type`. */
  definition: ({exclusive: _, type, arguments: more, ...item}) => ({
    ...item,
    ...(type !== undefined && {type}),
    arguments: {...toMap(more), ...(type !== undefined && {'x-queue-type': type})},
  }),
  list: (client, vhosts) =>
    listEach(vhosts, async (vhost) => {
      const all = await queues.list(client, vhost, members)
      return all.map((each) => queue.normalise({...(each as unknown as JsonObject), vhost}))
    }),
  async find(client, {vhost, name}) {
    try {
      const found = await queues.get(client, String(vhost), String(name), members)
      return queue.normalise({...(found as unknown as JsonObject), vhost: vhost ?? ''})
    } catch (error) {
      if (error instanceof QueueNotFound) return undefined
      throw error
    }
  },
  isBuiltIn: ({name}) => String(name).startsWith('amq.'),
  isSpared: ({name, exclusive, auto_delete, arguments: more}) =>
    exclusive === true ||
    auto_delete === true ||
    'x-expires' in toMap(more) ||
    'x-internal-purpose' in toMap(more) ||
    isOfPlugin(String(name)),
  objection({type, arguments: own}, live, release) {
    if (live?.auto_delete === true)
      return 'an auto-delete queue ends with its last consumer and cannot be replaced: let its clients declare it again'
    const refused = listRefusedArguments(String(type), toMap(own), release)
    return refused.length > 0 ? `RabbitMQ ${release} refuses ${refused.join(', ')}` : undefined
  },
  isImported: true,
  create(client, item) {
    const {durable, auto_delete, arguments: more} = (queue.definition as (item: JsonObject) => JsonObject)(item)
    return queues.declare(client, String(item.vhost), String(item.name), {
      durable,
      auto_delete,
      arguments: more,
    } as never)
  },
  remove: (client, {vhost, name}, isLossAllowed) =>
    queues.remove(client, String(vhost), String(name), isLossAllowed ? [] : ['if-empty', 'if-unused']),
}
