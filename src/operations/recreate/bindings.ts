import * as bindings from '../../client/api/bindings.js'
import type {HttpClient} from '../../client/http/client.js'
import {isTemporary} from '../messages/move/temporary.js'

/** One end of bindings. */
export interface End {
  vhost: string
  name: string
  kind: 'queue' | 'exchange'
}

/** A binding, and the same one for another object. */
interface Copy {
  old: bindings.Identity
  new: bindings.Identity
}

/** Makes the bindings that an object needs to take the place of another one, without those of temporary exchanges. */
export async function bindingsFor(client: HttpClient, from: End, to: string): Promise<Copy[]> {
  const all = (await bindings.listAt(client, from)).filter(({source}) => source === from.name || !isTemporary(source))
  return all.map((old) => {
    const isSource = from.kind === 'exchange' && old.source === from.name
    const isDestination = old.destination_type === from.kind && old.destination === from.name
    return {old, new: {...old, ...(isSource && {source: to}), ...(isDestination && {destination: to})}}
  })
}

/** Binds an object in the same way as another one. An exchange also gets the bindings of which it is the source. */
export async function copyBindings(client: HttpClient, from: End, to: string): Promise<void> {
  for (const {new: copy} of await bindingsFor(client, from, to)) await bindings.create(client, copy)
}

/**
 * Binds another queue in place of one. At any time at least one of them has each binding, so that no message is dropped. What is
 * published while both have it comes to both.
 */
export async function passBindings(client: HttpClient, from: End, to: string): Promise<void> {
  for (const {old, new: copy} of await bindingsFor(client, from, to)) {
    await bindings.create(client, copy)
    await bindings.remove(client, old)
  }
}
