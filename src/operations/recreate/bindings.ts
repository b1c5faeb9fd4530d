import * as bindings from '../../client/api/bindings/index.js'
import type {HttpClient} from '../../client/http/client.js'
import {toCanonicalJson} from '../../lib/json.js'
import type {Binding} from '../../model/topology.js'
import {isTemporary} from '../temporary.js'
import type {ItemRef} from './item.js'

/**
 * Fetches the bindings of `from` and pairs each with the equivalent binding for `to`. Bindings from other temporary
 * exchanges are skipped.
 */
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

/** Copies the bindings of `from` to `to`. For an exchange, that includes the bindings of which it is the source. */
export async function copyBindings(client: HttpClient, from: ItemRef, to: string): Promise<void> {
  for (const {new: copy} of await listBindingCopies(client, from, to)) await bindings.create(client, copy)
}

/** Like `copyBindings`, but sends no request for a binding that `to` already has. */
export async function copyMissingBindings(client: HttpClient, from: ItemRef, to: string): Promise<void> {
  const toKey = ({source, destination, destination_type: type, routing_key: key, arguments: args}: Binding) =>
    toCanonicalJson([source, destination, type, key, args])
  const existing = new Set((await bindings.listAttached(client, {...from, name: to})).map(toKey))
  for (const {new: copy} of await listBindingCopies(client, from, to))
    if (!existing.has(toKey(copy))) await bindings.create(client, copy)
}

/**
 * Moves the bindings of one queue to another. Each binding is created before the old one is deleted, so no message is
 * dropped. A message that is published while both exist is routed to both queues.
 */
export async function moveBindings(client: HttpClient, from: ItemRef, to: string): Promise<void> {
  for (const {old, new: copy} of await listBindingCopies(client, from, to)) {
    await bindings.create(client, copy)
    await bindings.remove(client, old)
  }
}
