import {open, rm} from 'node:fs/promises'
import {countCutOff, describeCutOff, fetchWithinLimit} from '../../client/api/messages/fetch_limits.ts'
import {type ReceivedMessage, UnreadableMessages} from '../../client/api/messages/index.ts'
import {assertSupported} from '../../client/api/versions.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {path} from '../../client/http/path.ts'
import {validateList, validateObject} from '../../client/http/validate.ts'
import {HttpError, ToolError} from '../../lib/errors.ts'
import type {JsonObject} from '../../lib/json.ts'
import {pluralize} from '../../lib/text.ts'
import type {Queue} from '../../model/queue.ts'
import {RecoveryBuffer} from '../../operations/messages/backup/recovery_buffer.ts'
import {toRiskyPlan} from '../../operations/messages/move/delivery_limit.ts'
import {plainPeek, planPeek, withPeeks} from '../../operations/messages/peek.ts'
import type {ResourceRef} from '../../operations/state/counts.ts'
import type {Context} from '../../output/context.ts'
import {flushDurably} from '../../output/delivery.ts'
import {readBytes} from '../../output/input.ts'
import type {Io} from '../../output/io.ts'
import {reportPeek} from '../views/messages.ts'
import {expandPathTemplate, parseArgs} from './args.ts'
import {AdminCommandError, AdminUsageError, throwFileError} from './errors.ts'
import {formatAdminList, validateFormat} from './formats.ts'
import * as objects from './resources.ts'
import type {AdminSession} from './session.ts'

/** Publishes a message. Without a `payload` argument, the payload is read from stdin. */
export async function publishMessage(session: AdminSession, args: readonly string[]): Promise<void> {
  const body = await parseArgs(args, objects.publishSyntax, session.settings)
  const path = expandPathTemplate(objects.publishSyntax.path, body)
  const message =
    'payload' in body ? body : {...body, payload: await readBase64(session.context.io), payload_encoding: 'base64'}
  const {value, source} = await session.send(path, (client) => client.postAndRead(path, message))
  const {routed} = validateObject<{routed: boolean}>(value, {routed: 'boolean'}, source)
  session.log(routed ? 'Message published' : 'Message published but NOT routed')
}

const readBase64 = async (io: Io) => (await readBytes(io, '-')).toString('base64')

/** The valid values of `ackmode`. Older versions, such as 4.0, respond to other values with a server error. */
const ackModes = ['ack_requeue_true', 'ack_requeue_false', 'reject_requeue_true', 'reject_requeue_false']

/** Prints messages, or writes the payload of one to a file. */
export async function getMessages(session: AdminSession, args: readonly string[]): Promise<void> {
  const {settings, context} = session
  const format = validateFormat(settings.format)
  const body = await parseArgs(args, objects.getSyntax, settings)
  const path = expandPathTemplate(objects.getSyntax.path, body)
  const {payload_file: file, ackmode, count} = body
  const queue = String(body.queue)
  if (!ackModes.includes(String(ackmode)))
    throw new AdminCommandError(`Invalid ackmode value: ${ackmode}. Valid values are: ${ackModes.join(', ')}`)
  if (file && count !== '1') throw new AdminUsageError('Cannot get multiple messages using payload_file')
  const isRequeued = String(ackmode).endsWith('_requeue_true')
  const ackMode = isRequeued ? 'keep' : ackmode === 'ack_requeue_false' ? 'remove' : 'reject'
  const explain = (error: unknown) => Promise.reject(UnreadableMessages.from(error, queue, Number(count), ackMode))
  let droppedLines: string | undefined
  let cutOffCount = 0
  const removed: JsonObject[] = []
  const fetchBatch = async (client: HttpClient) => {
    // 3.6 reads `requeue`, and later versions `ackmode`. The broker judges a count that is not an integer.
    const post = (size: number) =>
      client.postAndRead(path, {...body, ...(size < Number(count) && {count: size}), requeue: isRequeued})
    const wanted = Number(count) - removed.length
    const {value, source} = await fetchWithinLimit(client, wanted, post).catch(explain)
    const fetched = validateList<JsonObject>(value, {}, source)
    if (!isRequeued) for (const message of fetched) removed.push(message)
    cutOffCount = await countCutOff(client, fetched, wanted)
    return fetched
  }
  const removeAll = async (client: HttpClient) => {
    do await fetchBatch(client)
    while (cutOffCount > 0)
    return removed
  }
  const fetchMessages = async () => {
    return session.send(path, async (client) => {
      if (ackMode === 'reject') await assertSupported(client, ['messageRejection'])
      // LavinMQ must be recognised before it has removed anything.
      if (!isRequeued) return client.getServingNode().then(() => removeAll(client))
      const request = () => fetchBatch(client)
      const {plan, messages} = await peekRegardless(client, context, {vhost: String(body.vhost), name: queue}, request)
      // A rejection counts as a delivery on every version.
      const uncounted = ackmode === 'reject_requeue_true' ? 0 : plan.uncounted
      droppedLines = await reportPeek(context.io, queue, {...plan, uncounted}, withQueue(messages, queue))
      if (droppedLines) context.io.errorVerbatim(droppedLines)
      return messages
    })
  }
  const printMessages = async (request: FetchMessages) => {
    const messages = file ? await writePayload(String(file), request) : await request()
    const columns = file ? ['routing_key', 'exchange', 'message_count', 'payload_bytes', 'redelivered'] : []
    context.io.print(formatAdminList(messages, format, {...settings, columns}))
  }
  if (isRequeued) await printMessages(fetchMessages)
  else await withRecoveryFile(context, {queue, removed}, fetchMessages, printMessages)
  if (droppedLines) throw new AdminCommandError(`Not all messages have returned to '${queue}'.`)
  if (cutOffCount > 0) throw new AdminCommandError(`The list is incomplete: ${describeCutOff(cutOffCount, queue)}.`)
}

/** If the policy that raises the delivery limit cannot be set, this peeks anyway, as rabbitmqadmin v1 does. */
async function peekRegardless(client: HttpClient, context: Context, queueRef: ResourceRef, request: FetchMessages) {
  let plan = plainPeek
  let isSent = false
  const send = () => {
    isSent = true
    return request()
  }
  try {
    const queue = await client.get<Queue>(path`/queues/${queueRef.vhost}/${queueRef.name}`, {columns: 'type,arguments'})
    plan = await planPeek(client, {...queue, ...queueRef})
    return {plan, messages: await withPeeks(client, context, plan, (peek) => peek(send))}
  } catch (error) {
    const isRefusal =
      error instanceof HttpError || (error instanceof ToolError && ['dataError', 'noPermission'].includes(error.exit))
    if (isSent || !isRefusal) throw error
    if (plan.temporaryPolicy) plan = {...plan, ...toRiskyPlan(queueRef, 'which could not be raised')}
    return {plan, messages: await request()}
  }
}

const withQueue = (messages: readonly JsonObject[], queue: string) =>
  messages.map((message) => ({...message, queue}) as ReceivedMessage)

type FetchMessages = () => Promise<JsonObject[]>

interface Removal {
  queue: string
  /** Grows with each reply, so that a request that fails does not lose the messages of the earlier ones. */
  removed: readonly JsonObject[]
}

/**
 * Saves the removed messages to a recovery file if printing fails or is interrupted. Unlike `get_messages`, this reads
 * and removes them in one request, so that two scripts that share a queue never get the same message.
 */
async function withRecoveryFile(
  context: Context,
  removal: Removal,
  fetchMessages: FetchMessages,
  printMessages: (fetchMessages: FetchMessages) => Promise<void>,
): Promise<void> {
  let removalRequest: Promise<JsonObject[]> | undefined
  let pendingSave: Promise<void> | undefined
  const save = () => (pendingSave ??= saveRemovedMessages(context.io, removal, removalRequest))
  const removeHook = context.shutdown.addHook(save)
  try {
    await printMessages(() => (removalRequest = fetchMessages()))
    await flushDurably(context)
  } catch (error) {
    await save()
    throw error
  } finally {
    // Otherwise the process could exit before the shutdown hook has saved the messages.
    await pendingSave
    removeHook()
  }
}

async function saveRemovedMessages(
  io: Io,
  {queue, removed}: Removal,
  removalRequest?: Promise<unknown>,
): Promise<void> {
  await removalRequest?.catch(() => undefined)
  const recoveryBuffer = new RecoveryBuffer()
  recoveryBuffer.add(withQueue(removed, queue))
  const saved = await recoveryBuffer.writeToFile()
  if (!saved) return
  const {count, file, lines} = saved
  const recoveryNote =
    file === undefined
      ? `A recovery file could not be written, so the messages follow:\n${lines}`
      : `A copy is in ${file}, which rmqctl publish_message --from restores.`
  io.alert(`The output may be missing ${pluralize(count, 'message')} removed from '${queue}'. ${recoveryNote}`)
}

/** The file is opened first, so that an unwritable path fails before the message leaves its queue. */
async function writePayload(path: string, fetchMessages: FetchMessages): Promise<JsonObject[]> {
  const throwWriteError = throwFileError(path, 'written')
  const newFile = await open(path, 'ax').catch(() => undefined)
  const file = newFile ?? (await open(path, 'a').catch(throwWriteError))
  let isWritten = false
  try {
    const messages = await fetchMessages()
    const [message] = messages
    if (!message) throw new AdminCommandError('The queue is empty: no file was written.')
    const {payload, payload_encoding: encoding} = message
    // A device or a pipe, such as /dev/null, can be neither truncated nor synced.
    const isRegularFile = (await file.stat()).isFile()
    if (isRegularFile) await file.truncate().catch(throwWriteError)
    await file.writeFile(Buffer.from(String(payload), encoding === 'base64' ? 'base64' : 'utf8')).catch(throwWriteError)
    if (isRegularFile) await file.sync().catch(throwWriteError)
    isWritten = true
    return messages
  } finally {
    const {size} = await file.stat()
    await file.close()
    if (newFile && !isWritten && size === 0) await rm(path, {force: true})
  }
}
