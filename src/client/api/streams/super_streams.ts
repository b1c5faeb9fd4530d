import {HttpError, ToolError} from '../../../lib/errors.ts'
import {mapConcurrently, prefetch} from '../../../lib/parallel.ts'
import {supports} from '../../../model/capabilities.ts'
import {listQueueFeatures} from '../../../model/required_features.ts'
import type {Binding, Exchange} from '../../../model/topology.ts'
import {ignoreNotFound, SuperStreamRefused} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {checkDeletionOutcome} from '../queues/index.ts'
import {assertNoNewline} from '../session/index.ts'
import {assertSupported} from '../versions.ts'
import * as vhosts from '../vhosts/index.ts'
import {type StreamOptions, toStreamArguments} from './arguments.ts'

export interface Partition {
  name: string
  binding_key: string
}

/**
 * Builds one partition of a super stream per binding key, named `{name}-{key}` as by the stream plugin.
 *
 * @param useLegacyQuotes whether errors quote their detail like the CLI tools before 3.12
 * @throws SuperStreamRefused (70) for an invalid name or a duplicate key
 */
export function buildPartitions(name: string, keys: readonly string[], useLegacyQuotes: boolean): Partition[] {
  const validationError = (reason: string) => new SuperStreamRefused('validation_failed', reason, useLegacyQuotes)
  if (name === '' || name.startsWith('amq.')) throw validationError(`${name} is not a correct name for a super stream`)
  if (new Set(keys).size < keys.length) throw validationError(`Duplicate partition names found ${keys.join()}`)
  return keys.map((key) => ({name: `${name}-${key}`, binding_key: key}))
}

const partitionOrderArgument = 'x-stream-partition-order'

/**
 * Declares a super stream as the stream plugin does: `PUT /api/exchanges/{vhost}/{name}`, then
 * `PUT /api/queues/{vhost}/{partition}` and `POST /api/bindings/{vhost}/e/{name}/q/{partition}` for each partition. The
 * API has a single endpoint for this only from 4.1.1 on. If a request fails, the objects already created are deleted.
 *
 * @throws SuperStreamRefused (70) if one of the names is taken
 * @throws VhostNotFound (65)
 */
export async function create(
  client: HttpClient,
  vhost: string,
  name: string,
  partitions: Partition[],
  options: StreamOptions,
): Promise<void> {
  for (const objectName of [name, ...partitions.map((partition) => partition.name)]) assertNoNewline(objectName)
  const {rabbitmq_version: version} = await client.getServingNode()
  const useLegacyQuotes = !supports(version, 'cliSigils')
  const args = toStreamArguments(options, version)
  await assertSupported(client, listQueueFeatures(args))
  const exchangePath = path`/exchanges/${vhost}/${name}`
  const streamPaths = partitions.map((partition) => path`/queues/${vhost}/${partition.name}`)
  const alreadyExistsError = (description: string) =>
    new SuperStreamRefused('reference_already_exists', `there is already ${description}`, useLegacyQuotes)
  // The check of the exchange passes for an unknown virtual host, because the exchange does not exist either.
  const vhostCheck = prefetch(vhosts.assertExists(client, vhost))
  const streamsExist = prefetch(mapConcurrently(streamPaths, (stream) => objectExists(client, stream)))
  if (await objectExists(client, exchangePath)) throw alreadyExistsError(`an exchange named ${name}`)
  await vhostCheck
  const taken = partitions[(await streamsExist).indexOf(true)]
  if (taken) throw alreadyExistsError(`a queue named ${taken.name}`)
  const createdPaths: string[] = []
  const declare = async (objectPath: string, body: object) => {
    const outcomeIfLost = async () => ((await objectExists(client, objectPath)) ? 'done' : 'undone')
    if ((await client.put(objectPath, body, {outcomeIfLost})) === 201) createdPaths.unshift(objectPath)
  }
  try {
    await declare(exchangePath, {type: 'direct', durable: true, arguments: {'x-super-stream': true}})
    // Concurrent declarations would not see each other when the broker checks `max-queues` and balances the leaders.
    for (const stream of streamPaths) await declare(stream, {durable: true, arguments: args})
    await mapConcurrently(partitions.entries(), async ([i, {name: stream, binding_key}]) => {
      const binding = {routing_key: binding_key, arguments: {[partitionOrderArgument]: i}}
      await client.post(path`/bindings/${vhost}/e/${name}/q/${stream}`, binding, {outcomeIfLost: 'undone'})
    })
  } catch (error) {
    await deleteCreated(client, createdPaths, error)
    throw error
  }
}

async function deleteCreated(client: HttpClient, createdPaths: string[], cause: unknown): Promise<void> {
  const failures: string[] = []
  for (const objectPath of createdPaths) await client.delete(objectPath).catch(() => failures.push(objectPath))
  if (failures.length === 0) return
  const {message, exit} = cause as ToolError
  throw new ToolError(
    `${message} These objects were created and could not be rolled back: ${failures.join(', ')}.`,
    exit ?? 'software',
    {cause},
  )
}

const objectExists = async (client: HttpClient, objectPath: string): Promise<boolean> =>
  (await ignoreNotFound(client.get(objectPath, {columns: 'name'}))) !== undefined

/**
 * Deletes a super stream: `DELETE /api/exchanges/{vhost}/{name}`, then `DELETE /api/queues/{vhost}/{partition}`.
 *
 * @returns false if there is no such super stream; an ordinary exchange of that name is not deleted
 * @throws ToolError (3) if some streams could not be deleted
 */
export async function remove(client: HttpClient, vhost: string, name: string): Promise<boolean> {
  assertNoNewline(name)
  const exchangePath = path`/exchanges/${vhost}/${name}`
  const exchange = await ignoreNotFound(client.get<Pick<Exchange, 'arguments'>>(exchangePath, {columns: 'arguments'}))
  if (exchange?.arguments['x-super-stream'] !== true) return false
  const bindings = await client.list<Binding>(`${exchangePath}/bindings/source`, {}, {destination: 'string'})
  const queues = bindings.flatMap((binding) => (binding.destination_type === 'queue' ? [binding.destination] : []))
  await client.delete(exchangePath)
  const failures: string[] = []
  await mapConcurrently(new Set(queues), async (queue) => {
    const streamPath = path`/queues/${vhost}/${queue}`
    try {
      const {type} = await client.get<{type: string}>(streamPath, {columns: 'type'})
      if (type !== 'stream') return
      assertNoNewline(queue)
      await client.delete(streamPath, {outcomeIfLost: () => checkDeletionOutcome(client, vhost, queue)})
    } catch (error) {
      if (!HttpError.is(error, 404)) failures.push(`'${queue}' (${(error as Error).message})`)
    }
  })
  if (failures.length === 0) return true
  throw new ToolError(
    `the exchange of the super stream was deleted, but these streams were not: ${failures.sort().join('; ')}`,
    'partial',
  )
}
