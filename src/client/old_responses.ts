import {countsFromStatistics} from '../model/queue.ts'
import {exchangeFlags} from '../model/topology.ts'

type Fields = Record<string | symbol, unknown>

/** `isRequested` tells whether the request's `columns` include a field. Without `columns`, it returns false. */
type Normalizer = (object: Fields, isRequested: (field: string) => boolean) => Fields

/** Before 3.8, all queues are classic, whatever their arguments say, and have no state until they have statistics. */
const normalizeOldQueue: Normalizer = (queue, isRequested) => {
  // 3.10.8 reports `live`, the name that the metadata store has for `running`.
  if (queue.state === 'live') queue.state = 'running'
  if (queue.type !== undefined || !isRequested('type')) return queue
  return {
    ...(isRequested('state') && {state: 'running'}),
    ...queue,
    type: 'classic',
    [countsFromStatistics]: 'always',
  }
}

/** Before 3.8, all consumers are active. */
const normalizeConsumer: Normalizer = (consumer, isRequested) => {
  // Copies of 100,000 consumers would take 30 MB more.
  if ('active' in consumer || 'activity_status' in consumer) return consumer
  return {
    ...(isRequested('active') && {active: true}),
    ...(isRequested('activity_status') && {activity_status: 'up'}),
    ...consumer,
  }
}

/** 3.6 reports a single memory total and a single log file. */
const normalizeNode: Normalizer = ({log_file: logFile, ...node}) => {
  const memory = node.memory as Fields | undefined
  const strategy = String(node.mem_calculation_strategy ?? 'unknown')
  return {
    ...node,
    ...(typeof memory?.total === 'number' && {memory: {...memory, strategy, total: {[strategy]: memory.total}}}),
    ...(logFile !== undefined && {log_files: [logFile]}),
  }
}

/** 3.6 omits the product name and version. */
const normalizeOverview: Normalizer = (overview, isRequested) => ({
  ...(isRequested('product_name') && {product_name: 'RabbitMQ'}),
  ...(isRequested('product_version') && {product_version: overview.rabbitmq_version}),
  ...overview,
})

/**
 * An import stores any value as a flag, such as `"false"`, and 3.10 stores `undefined` for a missing one. The broker acts only
 * on `true`.
 */
const normalizeExchange: Normalizer = (exchange) => {
  for (const flag of exchangeFlags) if (flag in exchange) exchange[flag] = exchange[flag] === true
  return exchange
}

const normalizers: readonly [RegExp, Normalizer][] = [
  [/^\/queues(\/[^/]+){0,2}$/, normalizeOldQueue],
  [/^\/exchanges(\/[^/]+){0,2}$/, normalizeExchange],
  [/^\/consumers/, normalizeConsumer],
  [/^\/nodes\//, normalizeNode],
  [/^\/overview$/, normalizeOverview],
]

/**
 * Converts the response of an old RabbitMQ version to the present shape. Other responses are returned unchanged.
 *
 * @param path relative to `/api`, without the query
 * @param columns the query parameter. A field that old versions lack is added only if it is named here.
 */
export function normalizeResponse(path: string, columns: string | undefined, body: unknown): unknown {
  const normalize = normalizers.find(([pattern]) => pattern.test(path))?.[1]
  if (!normalize) return body
  const fields = columns?.split(',')
  const isRequested = (field: string) => fields?.includes(field) ?? false
  const normalizeItem = (item: unknown) => (isResponseObject(item) ? normalize(item, isRequested) : item)
  const isList = /^\/(queues|exchanges|consumers)(\/[^/]+)?$/.test(path)
  if (!isList) return normalizeItem(body)
  if (Array.isArray(body)) return body.map(normalizeItem)
  return isResponseObject(body) && Array.isArray(body.items) ? {...body, items: body.items.map(normalizeItem)} : body
}

/** Whether a value in a response is an object. The broker serialises an empty object as `[]`. */
export const isResponseObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && (!Array.isArray(value) || value.length === 0)
