import {open, rm} from 'node:fs/promises'
import type {ReceivedMessage} from '../../client/api/messages.js'
import {validateList, validateObject} from '../../client/http/validate.js'
import type {JsonObject} from '../../lib/json.js'
import {pluralize} from '../../lib/text.js'
import {RecoveryBuffer} from '../../operations/messages/backup/recovery_buffer.js'
import type {Context} from '../../output/context.js'
import {flushDurably} from '../../output/delivery.js'
import {readBytes} from '../../output/input_streams.js'
import type {Io} from '../../output/io.js'
import type {Broker} from './broker.js'
import {Failure, Refusal} from './failures.js'
import {expectFormat, formatList} from './formats.js'
import * as objects from './objects.js'
import {fillIn, parseWords} from './words.js'

/** Publishes a message. Without a `payload`, it is read from stdin. */
export async function publishMessage(broker: Broker, words: readonly string[]): Promise<void> {
  const body = await parseWords(words, objects.publish, broker.settings)
  const path = fillIn(objects.publish.path, body)
  const message =
    'payload' in body ? body : {...body, payload: await readBase64(broker.context.io), payload_encoding: 'base64'}
  const {value, source} = await broker.send(path, (client) => client.postAndRead(path, message))
  const {routed} = validateObject<{routed: boolean}>(value, {routed: 'boolean'}, source)
  broker.say(routed ? 'Message published' : 'Message published but NOT routed')
}

const readBase64 = async (io: Io) => (await readBytes(io, '-')).toString('base64')

/** Older releases, such as 4.0, fail at other words with an error of the server. */
const ackModes = ['ack_requeue_true', 'ack_requeue_false', 'reject_requeue_true', 'reject_requeue_false']

/** Prints messages, or writes the payload of one to a file. */
export async function getMessages(broker: Broker, words: readonly string[]): Promise<void> {
  const {settings, context} = broker
  const format = expectFormat(settings.format)
  const body = await parseWords(words, objects.get, settings)
  const path = fillIn(objects.get.path, body)
  const {payload_file: file, ackmode, count} = body
  if (!ackModes.includes(String(ackmode)))
    throw new Failure(`Invalid ackmode value: ${ackmode}. Valid values are: ${ackModes.join(', ')}`)
  if (file && count !== '1') throw new Refusal('Cannot get multiple messages using payload_file')
  const get = async () => {
    const {value, source} = await broker.send(path, (client) => client.postAndRead(path, body))
    return validateList<JsonObject>(value, {}, source)
  }
  const output = async (request: Get) => {
    const messages = file ? await writePayload(String(file), request) : await request()
    const columns = file ? ['routing_key', 'exchange', 'message_count', 'payload_bytes', 'redelivered'] : []
    context.io.print(await formatList(messages, format, {...settings, columns}))
  }
  if (String(ackmode).endsWith('_requeue_true')) await output(get)
  else await withRecoveryFile(context, String(body.queue), get, output)
}

type Get = () => Promise<JsonObject[]>

/**
 * Saves removed messages to a file if their output fails or is interrupted. They are not read before they are removed,
 * as by `get_messages`: scripts that share a queue rely on the single request to get each message once.
 */
async function withRecoveryFile(
  context: Context,
  queue: string,
  get: Get,
  output: (get: Get) => Promise<void>,
): Promise<void> {
  let removal: Promise<JsonObject[]> | undefined
  let saving: Promise<void> | undefined
  const save = () => (saving ??= saveRemoved(context.io, queue, removal))
  const release = context.shutdown.addHook(save)
  try {
    await output(() => (removal = get()))
    await flushDurably(context)
  } catch (error) {
    await save()
    throw error
  } finally {
    // Otherwise the program would end before an interruption has saved the messages.
    await saving
    release()
  }
}

async function saveRemoved(io: Io, queue: string, removal: Promise<JsonObject[]> | undefined): Promise<void> {
  const messages = (await removal?.catch(() => undefined)) ?? []
  const removed = new RecoveryBuffer()
  removed.add(messages.map((message) => ({...message, queue}) as unknown as ReceivedMessage))
  const saved = await removed.writeToFile()
  if (!saved) return
  const {count, file, lines} = saved
  const copy =
    file === undefined
      ? `No copy can be saved, so here it is:\n${lines}`
      : `A copy is in ${file}, which rmqctl publish_message --from restores.`
  io.error(`The output may lack ${pluralize(count, 'message')} removed from '${queue}'. ${copy}`)
}

/** Opens the file first, so that no message is taken from its queue that then cannot be written. */
async function writePayload(path: string, get: Get): Promise<JsonObject[]> {
  const fail = ({code}: NodeJS.ErrnoException) => {
    throw new Failure(`The file ${path} cannot be written (${code}).`)
  }
  const file = await open(path, 'a').catch(fail)
  let isWritten = false
  try {
    const messages = await get()
    const [message] = messages
    if (!message) throw new Failure('The queue is empty: no file was written.')
    const {payload, payload_encoding: encoding} = message
    await file.truncate().catch(fail)
    await file.writeFile(Buffer.from(String(payload), encoding === 'base64' ? 'base64' : 'utf8')).catch(fail)
    await file.sync().catch(fail)
    isWritten = true
    return messages
  } finally {
    const {size} = await file.stat()
    await file.close()
    if (!isWritten && size === 0) await rm(path, {force: true})
  }
}
