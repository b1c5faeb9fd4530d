// Up to 3.13, the API reports the string `undefined` as the default queue type of a virtual host that has none. If a
// tool writes that back, the broker stores it as `x-queue-type` of every new queue. From 4.1.8 and 4.2.3 on, clients get
// 406 when they redeclare such a queue.
import {isObject, type Json, type JsonObject, omitFields} from '../lib/json.ts'

/** Whether the arguments of a queue have `x-queue-type: "undefined"`. */
export const hasUndefinedQueueType = (args: Json | undefined): boolean =>
  isObject(args) && args['x-queue-type'] === 'undefined'

/**
 * Whether the default queue type of a virtual host is the literal string `undefined`. The top-level field also shows
 * that if no type is set, so this reads `metadata`. RabbitMQ 4.0 does so there too, which can cause a false positive.
 */
export const hasUndefinedDefaultType = ({metadata}: {metadata?: unknown}): boolean =>
  isObject(metadata) && metadata.default_queue_type === 'undefined'

/** Removes `type` and `x-queue-type` from a queue's definition if they are the string `undefined`, which means no type. */
export const withoutUndefinedQueueType = (queue: JsonObject): JsonObject =>
  omitUndefinedIn(omitIfUndefined(queue, 'type'), 'arguments', 'x-queue-type')

/** Removes `default_queue_type` from the definition of a virtual host if it is the string `undefined`. */
export const withoutUndefinedDefaultType = (vhost: JsonObject): JsonObject =>
  omitUndefinedIn(omitIfUndefined(vhost, 'default_queue_type'), 'metadata', 'default_queue_type')

const omitIfUndefined = (fields: JsonObject, name: string) =>
  fields[name] === 'undefined' ? omitFields(fields, [name]) : fields

function omitUndefinedIn(item: JsonObject, parent: string, name: string): JsonObject {
  const fields = item[parent]
  return isObject(fields) ? {...item, [parent]: omitIfUndefined(fields, name)} : item
}
