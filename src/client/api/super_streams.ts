import {HttpError, ToolError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {SuperStreamRefused} from './broker_errors.js'
import {findFateOfDeleted} from './queues.js'
import {expectOneLine} from './session.js'
import {type StreamOptions, streamArguments} from './stream_arguments.js'
import * as releases from './versions.js'
import * as vhosts from './vhosts.js'

export interface Partition {
  name: string
  binding_key: string
}

/**
 * Names one partition per key, by the rules of the stream plugin.
 *
 * @param isOld whether to quote errors as before 3.13
 * @throws SuperStreamRefused for an invalid name or a duplicate key
 */
export function namePartitions(name: string, keys: readonly string[], isOld: boolean): Partition[] {
  const refused = (reason: string) => new SuperStreamRefused('validation_failed', reason, isOld)
  if (name === '' || name.startsWith('amq.')) throw refused(`${name} is not a correct name for a super stream`)
  if (new Set(keys).size < keys.length) throw refused(`Duplicate partition names found ${keys.join()}`)
  return keys.map((key) => ({name: `${name}-${key}`, binding_key: key}))
}

const order = 'x-stream-partition-order'

/**
 * Declares an exchange, a stream for each partition and their bindings, as the stream plugin does. The API has a single
 * request for this only from 4.1.1 on. If a request fails, the objects created before are deleted again.
 *
 * @throws SuperStreamRefused if one of the names is taken
 */
export async function create(
  client: HttpClient,
  vhost: string,
  name: string,
  partitions: Partition[],
  options: StreamOptions,
): Promise<void> {
  for (const each of [name, ...partitions.map((partition) => partition.name)]) expectOneLine(each)
  const [isDecimal, isBalanced] = [await releases.isSince(client, '3.13'), await releases.isSince(client, '3.12')]
  const args = streamArguments(options, {isDecimal, isBalanced})
  const exchange = path`/exchanges/${vhost}/${name}`
  const streams = partitions.map((partition) => path`/queues/${vhost}/${partition.name}`)
  const taken = (what: string) =>
    new SuperStreamRefused('reference_already_exists', `there is already ${what}`, !isDecimal)
  await expectFree(client, exchange, taken(`an exchange named ${name}`))
  // Without the virtual host the exchange does not exist either, so `expectFree` does not notice.
  if (!(await vhosts.exists(client, vhost))) throw await vhosts.explainNotFound(client, vhost)
  for (const [i, stream] of streams.entries())
    await expectFree(client, stream, taken(`a queue named ${partitions[i]?.name}`))
  const made: string[] = []
  const declare = async (what: string, body: object) => {
    const ifLost = async () => ((await isThere(client, what)) ? 'done' : 'undone')
    if ((await client.put(what, body, {ifLost})) === 201) made.unshift(what)
  }
  try {
    await declare(exchange, {type: 'direct', durable: true, arguments: {'x-super-stream': true}})
    for (const stream of streams) await declare(stream, {durable: true, arguments: args})
    for (const [i, {name: stream, binding_key}] of partitions.entries())
      await client.post(
        path`/bindings/${vhost}/e/${name}/q/${stream}`,
        {
          routing_key: binding_key,
          arguments: {[order]: i},
        },
        {ifLost: 'undone'},
      )
  } catch (error) {
    await deleteCreated(client, made, error)
    throw error
  }
}

async function deleteCreated(client: HttpClient, made: string[], cause: unknown): Promise<void> {
  const left: string[] = []
  for (const what of made) await client.delete(what).catch(() => left.push(what))
  if (left.length === 0) return
  const {message, exit} = cause as ToolError
  throw new ToolError(
    `${message} These objects had been created and could not be deleted again: ${left.join(', ')}.`,
    exit ?? 'software',
    {
      cause,
    },
  )
}

async function expectFree(client: HttpClient, what: string, otherwise: SuperStreamRefused): Promise<void> {
  if (await isThere(client, what)) throw otherwise
}

async function isThere(client: HttpClient, what: string): Promise<boolean> {
  try {
    await client.get(what, {columns: 'name'})
    return true
  } catch (error) {
    if (HttpError.is(error, 404)) return false
    throw error
  }
}

/**
 * Deletes the exchange of a super stream and the streams that are bound to it.
 *
 * @returns false if there is no such super stream; any other exchange is left alone
 * @throws ToolError (3) if some streams could not be deleted
 */
export async function remove(client: HttpClient, vhost: string, name: string): Promise<boolean> {
  expectOneLine(name)
  const exchange = path`/exchanges/${vhost}/${name}`
  if (!(await isSuperStream(client, exchange))) return false
  const bindings = await client.list<{destination: string; destination_type: string}>(
    `${exchange}/bindings/source`,
    {},
    {destination: 'string'},
  )
  const queues = bindings.flatMap((each) => (each.destination_type === 'queue' ? [each.destination] : []))
  await client.delete(exchange)
  const left: string[] = []
  for (const queue of new Set(queues)) {
    const stream = path`/queues/${vhost}/${queue}`
    try {
      const {type} = await client.get<{type: string}>(stream, {columns: 'type'})
      if (type !== 'stream') continue
      expectOneLine(queue)
      await client.delete(stream, {ifLost: () => findFateOfDeleted(client, vhost, queue)})
    } catch (error) {
      if (!HttpError.is(error, 404)) left.push(`'${queue}' (${(error as Error).message})`)
    }
  }
  if (left.length === 0) return true
  throw new ToolError(
    `the exchange of the super stream was deleted, but these streams were not: ${left.join('; ')}`,
    'partial',
  )
}

async function isSuperStream(client: HttpClient, exchange: string): Promise<boolean> {
  try {
    const {arguments: args} = await client.get<{arguments: Record<string, unknown>}>(exchange, {columns: 'arguments'})
    return args['x-super-stream'] === true
  } catch (error) {
    if (HttpError.is(error, 404)) return false
    throw error
  }
}
