import {createHash} from 'node:crypto'
import type {BindingIdentity} from '../../client/api/bindings/index.js'
import type {JsonObject} from '../../lib/json.js'
import type {PendingRequest} from '../state/orphaned_queue.js'

/**
 * The properties of a queue or an exchange in RabbitMQ's definitions format. The type of a queue is one of its
 * arguments.
 */
export type ResourceDefinition = {
  durable: boolean
  auto_delete: boolean
  arguments: JsonObject
  /** The exchange type. A queue has neither this field nor `internal`. */
  type?: string
  internal?: boolean
}

/**
 * A queue or an exchange that must be replaced because the broker cannot change it in place. Items are stored in the
 * journal, so the field names are a persistent format.
 */
export type ReplacementItem = {
  kind: 'queue' | 'exchange'
  vhost: string
  name: string
  from: ResourceDefinition
  to: ResourceDefinition
  /**
   * Whether the user accepts that this replacement may lose messages, for example because the new queue has a lower
   * `max-length`, or because the exchange has publishers.
   */
  allowsLoss?: boolean
  /**
   * Whether to delete the queue with its messages if it is unavailable (for example, its node is down) when it is to be
   * replaced. Set only if it was unavailable during planning, and the user accepted the loss.
   */
  discardsIfUnavailable?: boolean
  /** The bindings of an unavailable queue that is deleted with its messages, kept until the new queue has them. */
  bindings?: BindingIdentity[]
  /**
   * A declaration or deletion of this queue, or of its temporary queue, that may be in progress. It is recorded before
   * the request is sent, because an interrupted request can leave the queue broken. No message is moved into
   * `pending.queue` while this is set, so a recovery can safely delete it.
   */
  pending?: PendingRequest
}

export type ItemRef = Pick<ReplacementItem, 'kind' | 'vhost' | 'name'>

/**
 * Returns the name of the temporary queue or exchange that holds the messages, bindings and permissions of `name` while that
 * is replaced. The name is deterministic, so that a command that resumes the replacement can find the object.
 */
export const temporaryObjectName = ({kind, name}: Pick<ReplacementItem, 'kind' | 'name'>): string =>
  `rmqctl-${kind}-${createHash('sha256').update(name).digest('hex').slice(0, 16)}`

/**
 * The result of aborting one replacement. It is `changed` if a queue had vanished (see `wasDeletedByOthers`), or
 * the queue or exchange matches neither its old nor its new definition.
 */
export type AbortOutcome = 'rolled back' | 'replaced' | 'changed'
