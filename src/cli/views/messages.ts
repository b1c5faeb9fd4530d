import type {ReceivedMessage, ShownMessage} from '../../client/api/messages/index.ts'
import {encodePayload} from '../../client/api/messages/index.ts'
import {getProperties} from '../../client/api/messages/losses.ts'
import type {Row} from '../../lib/erlang/term.ts'
import {maxOf} from '../../lib/numbers.ts'
import {pluralize} from '../../lib/text.ts'
import {RecoveryBuffer} from '../../operations/messages/backup/recovery_buffer.ts'
import {countRequeues, type PeekPlan, selectExceeded} from '../../operations/messages/peek.ts'
import {fromJson} from '../../output/columns.ts'
import type {Io} from '../../output/io.ts'
import {alignColumns} from '../../output/layout.ts'
import {joinLines} from '../../output/terminal.ts'
import {describeDeaths} from './dead_letter_headers.ts'

/** Converts a message to a table row, with the fields that the API returns. */
export function toMessageRow(message: ShownMessage): Row {
  const {exchange, routing_key, message_count, payload, payload_bytes, payload_encoding, ...otherFields} = message
  const offset = 'offset' in message && {offset: message.offset}
  const fields = {
    ...offset,
    exchange,
    routing_key,
    message_count,
    payload,
    payload_bytes,
    payload_encoding,
    ...otherFields,
  }
  return Object.entries(fields).map(([name, value]) => [name, fromJson(value)])
}

/** Formats a message in human-readable form: its exchange and routing key, its properties, and its payload. */
export function formatMessage(message: ShownMessage): string {
  const {routing_key: key, redelivered} = message
  const {headers = {}, ...otherProperties} = getProperties(message)
  const {rows: deaths, otherHeaders} = describeDeaths(headers)
  const lines = [
    'offset' in message ? ['offset', `${message.offset}`] : ['exchange', message.exchange || '(default)'],
    ['routing key', key],
    ...(redelivered ? [['redelivered', 'yes']] : []),
    ...Object.entries(otherProperties).map(([name, value]) => [name, formatPropertyValue(value)]),
    ...deaths,
    ...Object.entries(otherHeaders).map(([name, value]) => [`header ${name}`, formatPropertyValue(value)]),
    [
      'payload',
      pluralize(message.payload_bytes, 'byte') + (message.payload_encoding === 'base64' ? ', in Base64' : ''),
    ],
  ]
  return `${joinLines(alignColumns(lines))}${message.payload}\n`
}

const formatPropertyValue = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value))

/** Joins the raw payloads, each followed by the terminator. */
export const concatPayloads = (messages: readonly ShownMessage[], terminator: string): Buffer =>
  Buffer.concat(
    messages.flatMap(({payload, payload_encoding: encoding}) => [
      Buffer.from(payload, encoding === 'base64' ? 'base64' : 'utf8'),
      Buffer.from(terminator),
    ]),
  )

/** Shortens a payload to a number of bytes, as the broker does. */
export const truncatePayload = (message: ShownMessage, bytes: number): ShownMessage => ({
  ...message,
  ...encodePayload(concatPayloads([message], '').subarray(0, bytes)),
})

/** rmqctl warns if a peeked message has fewer requeues left than this. */
const fewRequeues = 6

/**
 * Warns if a peek has brought messages close to the delivery limit, and saves those past it to a recovery file. Call it
 * before printing the messages, because rmqctl may exit while it prints.
 *
 * @param peeked their payloads must not be truncated if they may exceed the limit, since they are saved
 * @returns the messages past the limit as JSON Lines; `undefined` if there are none, or if they are dead-lettered
 */
export async function reportPeek(
  io: Io,
  name: string,
  plan: PeekPlan,
  peeked: readonly ReceivedMessage[],
): Promise<string | undefined> {
  const isDeadLettered = plan.deadLetterQueues.length > 0
  const recoveryBuffer = new RecoveryBuffer()
  // Dead letters are saved too, because their routing keys were only inferred.
  recoveryBuffer.add(selectExceeded(plan, peeked))
  const saved = await recoveryBuffer.writeToFile()
  if (saved) {
    const outcome = `${plan.uncounted > 0 ? 'probably ' : ''}${isDeadLettered ? '' : 'dropped or '}dead-lettered`
    const copy = saved.file
      ? `A copy is in ${saved.file}, which rmqctl publish_message --from restores.`
      : 'A recovery file could not be written, so this output may be the only copy.'
    const warning = `Warning: '${name}' has ${outcome} ${pluralize(saved.count, 'message')} at its delivery limit. ${copy}`
    if (isDeadLettered) io.warn(warning)
    else io.alert(warning)
    return isDeadLettered ? undefined : saved.lines
  }
  warnOfRequeues(io, name, plan, peeked.slice(plan.uncounted))
  return undefined
}

/** Warns if the messages whose peek has `counted` are close to the delivery limit, or could be dropped there. */
export function warnOfRequeues(io: Io, name: string, plan: PeekPlan, counted: readonly ReceivedMessage[]): void {
  if (counted.length === 0) return
  const remaining = Math.max(0, plan.limit - maxOf(counted.map(countRequeues)) - 1)
  if (remaining < fewRequeues || (plan.risk && plan.deadLetterQueues.length === 0))
    io.warn(
      `Warning: each look counts toward the delivery limit, and a repeated one twice. After ${pluralize(remaining, 'more requeue')}, the broker may drop or dead-letter a message from '${name}'.`,
    )
}
