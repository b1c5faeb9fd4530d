import {createHash} from 'node:crypto'
import type {Identity} from '../../client/api/bindings.js'

import type {JsonObject} from '../../lib/json.js'

/** What a queue or an exchange is like, as RabbitMQ's definitions have it. The type of a queue is an argument. */
export type Definition = {
  durable: boolean
  auto_delete: boolean
  arguments: JsonObject
  /** Only of an exchange. */
  type?: string
  internal?: boolean
}

/** A queue or an exchange to be replaced, because the broker cannot change it in place. */
export interface Item {
  kind: 'queue' | 'exchange'
  vhost: string
  name: string
  from: Definition
  to: Definition
  /** Whether the new queue may drop messages that the old one kept. */
  allowsLoss?: boolean
  /** Whether the queue is deleted with its messages if it is still unavailable. The plan has said so, and the user has allowed it. */
  discardsIfUnavailable?: boolean
  /** The bindings of a queue that was discarded, until the new one has them. */
  bindings?: Identity[]
  /** The last request that may have been cut off. rmqctl has put no messages into its queue since. */
  pending?: Pending
}

export interface Pending {
  action: 'create' | 'delete'
  queue: string
}

/**
 * The name of the object that holds what belongs to an item while it is away: messages, bindings, permissions. It follows
 * from the item, so that another run finds it.
 */
export const holderOf = ({kind, name}: Pick<Item, 'kind' | 'name'>): string =>
  `rmqctl-${kind}-${createHash('sha256').update(name).digest('hex').slice(0, 16)}`
