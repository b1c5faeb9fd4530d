import type {BindingIdentity} from '../../client/api/bindings/index.ts'
import type {JsonObject} from '../../lib/json.ts'
import type {PendingRequest} from '../state/orphaned_queue.ts'

/** A queue or an exchange in RabbitMQ's definitions format. The type of a queue is one of its arguments. */
export type ResourceDefinition = {
  durable: boolean
  auto_delete: boolean
  arguments: JsonObject
  /** The exchange type. A queue has neither this field nor `internal`. */
  type?: string
  internal?: boolean
}

/** A queue or an exchange to replace. Items are stored in the journal, so the field names are a persistent format. */
export type ReplacementItem = {
  kind: 'queue' | 'exchange'
  vhost: string
  name: string
  from: ResourceDefinition
  to: ResourceDefinition
  /** Whether the user accepts the risks, such as a lower `max-length` or the publishers of an exchange. */
  allowsLoss?: boolean
  /**
   * Whether to delete the queue with its messages if it is unavailable when it is to be replaced. Set only if it was
   * unavailable during planning, and the user accepted the loss.
   */
  discardsIfUnavailable?: boolean
  /** Whether the plan saw AMQP 1.0 clients. While they are disconnected, nothing else shows that such messages may exist. */
  hadAmqp10Clients?: boolean
  /** The bindings of an unavailable queue that is deleted with its messages, kept until the new queue has them. */
  bindings?: BindingIdentity[]
  /** The topic permissions of an exchange, which Khepri deletes with it. */
  topicPermissions?: {user: string; write: string; read: string}[]
  /**
   * A declaration or deletion of this queue, or of its temporary queue, that may be in progress. It is recorded before
   * the request is sent, because an interrupted request can leave the queue broken. No message is moved into
   * `pending.queue` while this is set, so a recovery can safely delete it.
   */
  pending?: PendingRequest
}

export type ItemRef = Pick<ReplacementItem, 'kind' | 'vhost' | 'name'>

/** `changed` means that a queue had vanished, or that the object matches neither its old nor its new definition. */
export type AbortOutcome = 'rolled back' | 'replaced' | 'changed'
