import * as bindings from '../../client/api/bindings/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {consumeConcurrently} from '../../lib/parallel.ts'
import {toBindingKey} from '../../model/routing.ts'
import {importTopicBindings} from '../state/topic_bindings.ts'
import {isTemporary} from '../temporary.ts'
import type {ItemRef} from './item.ts'

/** Pairs each binding of `from` with its equivalent for `to`, except those from other temporary exchanges. */
export async function listBindingCopies(client: HttpClient, from: ItemRef, to: string) {
  const liveBindings = (await bindings.listAttached(client, from)).filter(
    ({source}) => source === from.name || !isTemporary(source),
  )
  return liveBindings.map((old) => {
    const isSource = from.kind === 'exchange' && old.source === from.name
    const isDestination = old.destination_type === from.kind && old.destination === from.name
    return {old, new: {...old, ...(isSource && {source: to}), ...(isDestination && {destination: to})}}
  })
}

/**
 * Creates bindings of one virtual host. Topic bindings are imported first, because on Mnesia an interrupted
 * `POST /api/bindings` can leave one that is listed but routes nothing.
 */
export async function createBindings(client: HttpClient, created: readonly bindings.BindingIdentity[]): Promise<void> {
  await importTopicBindings(client, created)
  for (const binding of created) await bindings.create(client, binding)
}

/** Copies the bindings of `from` to `to`. For an exchange, that includes the bindings of which it is the source. */
export async function copyBindings(client: HttpClient, from: ItemRef, to: string): Promise<void> {
  await createBindings(client, toCopies(await listBindingCopies(client, from, to)))
}

/** Copies those bindings of the queue or exchange `from` that `to` does not have yet. */
export async function copyMissingBindings(client: HttpClient, from: ItemRef, to: string): Promise<void> {
  const existing = new Set((await bindings.listAttached(client, {...from, name: to})).map(toBindingKey))
  const copies = toCopies(await listBindingCopies(client, from, to))
  const missing = copies.filter((copy) => !existing.has(toBindingKey(copy)))
  await createBindings(client, missing)
}

/**
 * Moves the bindings of one queue to another. Each binding is created before the old one is deleted, so no message is
 * dropped. A message that is published while both exist is routed to both queues.
 *
 * @param sources the exchanges whose bindings to move; default: all
 * @param limit how many bindings to move at a time
 */
export async function moveBindings(
  client: HttpClient,
  from: ItemRef,
  to: string,
  {sources, limit = 1}: {sources?: readonly string[]; limit?: number} = {},
): Promise<void> {
  const pairs = (await listBindingCopies(client, from, to)).filter(({old}) => sources?.includes(old.source) ?? true)
  await importTopicBindings(client, toCopies(pairs))
  const move = async ({old, new: copy}: (typeof pairs)[number]) => {
    await bindings.create(client, copy)
    await bindings.removeListed(client, old)
  }
  await consumeConcurrently(pairs, move, () => true, limit)
}

const toCopies = (pairs: readonly {new: bindings.BindingIdentity}[]) => pairs.map((pair) => pair.new)
