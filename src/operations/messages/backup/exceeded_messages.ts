import * as messages from '../../../client/api/messages/index.ts'
import {findRestoreBlocker, getProperties, omitUnpublishable} from '../../../client/api/messages/losses.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {groupBy} from '../../../lib/collections.ts'
import {ToolError} from '../../../lib/errors.ts'
import {omitFields} from '../../../lib/json.ts'
import {formatList, pluralize, toClause} from '../../../lib/text.ts'
import type {Queue} from '../../../model/queue.ts'
import type {Io} from '../../../output/io.ts'
import {fetchDeadLetterQueues} from '../move/delivery_limit.ts'
import type {PeekPlan} from '../peek.ts'
import {RecoveryBuffer} from './recovery_buffer.ts'
import {MessageRestorer} from './restore.ts'

const returned = 'published back, at the tail'

/**
 * Publishes the messages that a peek has pushed over the delivery limit back to their queue, unless they were
 * dead-lettered, and says what has become of them. Those that have not returned exactly go to a recovery file.
 *
 * @returns how many have not returned exactly
 */
export async function returnExceeded(
  client: HttpClient,
  io: Io,
  {queue, plan}: {queue: Queue; plan: PeekPlan},
  exceeded: readonly messages.ReceivedMessage[],
): Promise<number> {
  // The plan omits a dead-letter queue whose room would have taken seconds to measure.
  const measure = () => fetchDeadLetterQueues(client, queue, {mayWait: true}).catch(() => [])
  const targets = plan.deadLetterQueues.length > 0 ? plan.deadLetterQueues : await measure()
  const deadLettered = targets.length > 0 && `dead-lettered to ${formatList(targets.map((name) => `'${name}'`))}`
  const restorer = new MessageRestorer(client, queue.vhost, true, false)
  const outcomes = new Map<messages.ReceivedMessage, string>()
  for (const message of exceeded)
    outcomes.set(message, deadLettered || (await publishBack(client, restorer, queue, message).catch(describeFailure)))
  for (const [outcome, group] of groupBy(exceeded, (message) => outcomes.get(message))) {
    const subject = `${pluralize(group.length, 'message')} ${plan.uncounted > 0 ? 'probably ' : ''}exceeded`
    const verb = group.length === 1 ? 'was' : 'were'
    io.alert(`${subject} the delivery limit of '${queue.name}', and ${verb} ${outcome}.`)
  }
  const inexact = exceeded.filter((message) => outcomes.get(message) !== returned)
  // Dead letters are saved too, because their routing keys were only inferred.
  await saveCopies(io, inexact)
  return inexact.length
}

/** Returns the error (3) for the messages that `returnExceeded` has reported as not returned exactly. */
export const createLossError = (name: string, count: number): ToolError =>
  new ToolError(`${pluralize(count, 'message has', 'messages have')} not returned to '${name}' unchanged.`, 'partial')

/** @returns the outcome, in words that follow "was" */
async function publishBack(
  client: HttpClient,
  restorer: MessageRestorer,
  {vhost, name}: Queue,
  received: messages.ReceivedMessage,
): Promise<string> {
  const {exchange, routing_key, payload, payload_encoding} = received
  const properties = getProperties(received)
  const headers = omitUnpublishable(messages.omitDeliveryCounts(properties.headers))
  const message = {exchange, routing_key, payload, payload_encoding, properties: {...properties, headers}}
  let difference = await findRestoreBlocker(client, received)
  try {
    await restorer.publish(name, message)
  } catch (error) {
    // Unlike a lasting exchange, the default one needs no configure permission. It would send copies to the queues in CC.
    const withoutCopies = {...properties, headers: omitFields(headers, ['CC', 'BCC'])}
    const direct = {...message, exchange: '', routing_key: name, properties: withoutCopies}
    if (!(await messages.publish(client, vhost, direct))) throw error
    difference = `it went through the default exchange with the routing key '${name}'`
  }
  return difference ? `${returned}, but not exactly: ${difference}` : returned
}

const describeFailure = (error: Error): string => `not published back: ${toClause(error.message)}`

async function saveCopies(io: Io, copies: readonly messages.ReceivedMessage[]): Promise<void> {
  const recoveryBuffer = new RecoveryBuffer()
  recoveryBuffer.add(copies)
  const saved = await recoveryBuffer.writeToFile()
  if (!saved) return
  if (saved.file) return io.alert(`A copy is in ${saved.file}, in the format of publish_message --from.`)
  io.alert('A recovery file could not be written, so the messages follow:')
  io.errorVerbatim(saved.lines)
}
