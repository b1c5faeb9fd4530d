import type {HttpClient} from '../../client/http/client.ts'
import {ToolError} from '../../lib/errors.ts'
import {pluralize} from '../../lib/text.ts'
import type {Doubts, RequeueResult} from '../../operations/messages/move/requeue.ts'
import {maxSampleSize} from '../../operations/messages/move/sample.ts'
import type {MoveSource} from '../../operations/messages/move/source.ts'
import {describeDeliveries} from '../../operations/messages/move/staged_route.ts'
import type {ResourceRef} from '../../operations/state/counts.ts'
import {fromJson} from '../../output/columns.ts'

/**
 * Formats how many messages have returned to each origin, and how many remain in `source`.
 *
 * @param isLimited whether messages were left out, because of `--count` or because they were not ready
 */
export function formatRequeueResult(source: ResourceRef, {result, requeued}: RequeueResult, isLimited: boolean) {
  const remaining = result.returned + (result.isStarved ? result.rejected : Math.max(0, result.total - result.moved))
  const subject = isLimited
    ? `${remaining} of the ${pluralize(result.moved + remaining, 'message')} processed`
    : pluralize(remaining, 'message')
  return {
    lines: [...describeDeliveries(requeued, 'requeued'), `${subject} remained in '${source.name}'`],
    object: fromJson({queues: Object.fromEntries(requeued), remaining}),
    rows: [...requeued, [source.name, remaining] as const].map(([queue, count]) => [
      ['queue', queue] as const,
      ['messages', count] as const,
    ]),
  }
}

/** Lists the origins that the user must confirm, below a line with the reason. */
export function describeDoubts(source: string, {untrusted, rekeyed}: Doubts): string[] {
  const toSection = (reason: string, queues: string[]) =>
    queues.length > 0 ? [reason, ...queues.toSorted().map((name) => `  ${name}`)] : []
  return [
    ...toSection(
      `Headers, which a publisher can forge, name queues that do not dead-letter to '${source}':`,
      untrusted,
    ),
    ...toSection(
      'These queues have replaced the routing keys of their dead letters. rmqctl can restore a key only if all had the same, which is not certain:',
      rekeyed,
    ),
  ]
}

/**
 * Creates the error (3) for messages whose origin is unusable or unconfirmed. In the second case, the exit code is 2 if
 * no message was moved or republished to the source.
 */
export function createRemainderError(
  client: HttpClient,
  {vhost, name, type}: MoveSource,
  {result, unmatched, unconfirmed}: RequeueResult,
): ToolError {
  const subject = pluralize(unmatched, 'message has', 'messages have')
  const {untrusted, rekeyed} = unconfirmed
  if (untrusted.length + rekeyed.length === 0) {
    const command = client.formatCommand(['move_messages', '-p', vhost, name, 'QUEUE'])
    const message = `${subject} no header that names a usable queue of origin in this vhost. To choose a destination, run: rmqctl ${command}`
    return new ToolError(message, 'partial')
  }
  const notes = describeDoubts(name, unconfirmed)
  if (rekeyed.length > 0)
    notes.push(
      `If they had one key, requeue up to ${maxSampleSize({type})} at a time with --count, or use move_messages --routing-key. To requeue them with the replaced key, add --yes.`,
    )
  if (untrusted.length > 0) notes.push('To requeue to these and any others that are named, add --yes.')
  const [refusal, lack] =
    untrusted.length > 0
      ? ['the queues of origin were not confirmed', 'no confirmed queue of origin']
      : ['the original routing keys are unknown', 'an unknown original routing key']
  return result.moved + result.returned === 0
    ? new ToolError(`nothing was moved: ${refusal}.`, 'differs', {notes})
    : new ToolError(`${subject} ${lack}.`, 'partial', {notes})
}
