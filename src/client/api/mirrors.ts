import {setTimeout} from 'node:timers/promises'

import {HttpError, ToolError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import * as overview from './overview.js'
import type {Queue} from './queue.js'

/** Lists the mirrored queues of which a mirror lacks messages. That is only in the statistics. */
export async function listUnsynchronised(client: HttpClient): Promise<Queue[]> {
  const all = await client.list<Queue>(
    '/queues',
    {columns: 'vhost,name,slave_nodes,synchronised_slave_nodes'},
    {vhost: 'string', name: 'string'},
  )
  return all.filter(({slave_nodes: mirrors = [], synchronised_slave_nodes: complete = []}) =>
    mirrors.some((node) => !complete.includes(node)),
  )
}

const pollMs = 250
/** The state comes from statistics that are usually renewed every 5 seconds, so the queue may seem idle for a while. */
const patienceMs = 10_000

/**
 * Synchronises the mirrors of a queue and waits until they are done, as rabbitmqctl does. The API answers at once, even
 * if it cannot synchronise the queue.
 *
 * @throws ToolError (69) with the text of 3.10.8 if there is nothing to synchronise, or if somebody stops it
 */
export async function synchronise(client: HttpClient, vhost: string, name: string): Promise<void> {
  const queue = await findQueue(client, vhost, name)
  if (!queue.slave_nodes) throw originalError('not_mirrored')
  await startAction(client, vhost, name, 'sync')
  await waitUntilSynchronised(client, vhost, name)
}

/**
 * Stops the synchronisation of a queue.
 *
 * @returns whether the queue was synchronising, according to the statistics
 * @throws ToolError (69) for a queue that cannot have mirrors
 */
export async function cancel(client: HttpClient, vhost: string, name: string): Promise<boolean> {
  const {slave_nodes, state} = await findQueue(client, vhost, name)
  if (!slave_nodes) return false
  await startAction(client, vhost, name, 'cancel_sync')
  return state === 'syncing'
}

/** @throws ToolError (69) for releases that cannot mirror queues */
export async function expectMirrors(client: HttpClient): Promise<void> {
  const {rabbitmq_version: release} = await overview.get(client)
  if (Number.parseInt(release, 10) < 4) return
  throw new ToolError(
    `RabbitMQ ${release} cannot mirror classic queues (3.13 was the last release that could): use quorum queues instead.`,
    'unavailable',
  )
}

const startAction = (client: HttpClient, vhost: string, name: string, action: 'sync' | 'cancel_sync') =>
  client.post(path`/queues/${vhost}/${name}/actions`, {action})

/** Waits until all mirrors are synchronised. A state other than `syncing` may be outdated. */
async function waitUntilSynchronised(client: HttpClient, vhost: string, name: string): Promise<void> {
  for (let seen = Date.now(); ; await setTimeout(pollMs)) {
    const {state, slave_nodes = [], synchronised_slave_nodes: done = []} = await findQueue(client, vhost, name)
    if (slave_nodes.every((node) => done.includes(node))) return
    if (state === 'syncing') seen = Date.now()
    else if (Date.now() - seen > patienceMs)
      throw new ToolError(
        `the broker stopped before the mirrors of queue '${name}' were synchronised: try again.`,
        'unavailable',
      )
  }
}

async function findQueue(client: HttpClient, vhost: string, name: string): Promise<Queue> {
  const queue = await get(client, vhost, name)
  if (queue?.slave_nodes) return queue
  await expectMirrors(client)
  if (!queue) throw originalError('not_found')
  if (queue.type !== 'classic') throw originalError(`${queue.type}_queue_not_supported`)
  return queue
}

async function get(client: HttpClient, vhost: string, name: string): Promise<Queue | undefined> {
  const columns = 'type,state,slave_nodes,synchronised_slave_nodes'
  try {
    return await client.get<Queue>(path`/queues/${vhost}/${name}`, {columns})
  } catch (error) {
    if (HttpError.is(error, 404)) return undefined
    throw error
  }
}

const originalError = (reason: string) => new ToolError(reason, 'unavailable', {layout: 'block'})
