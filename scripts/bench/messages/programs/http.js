// Does a job with the fewest requests to the management API, one at a time like rmqctl, and without any check.
import {fsyncSync, openSync, readFileSync, writeFileSync} from 'node:fs'
import {setTimeout as sleep} from 'node:timers/promises'
import {Client} from 'undici'

/** @type {import('../jobs.ts').Task & {job: import('../jobs.ts').JobName}} */
const task = JSON.parse(String(process.argv[2]))
const {vhost} = task
const isQuorum = task.queueType === 'quorum'
const client = new Client(task.url)
const headers = {authorization: task.authorization, 'content-type': 'application/json'}

/** @type {(method: string, path: string, body?: object) => Promise<string>} */
const send = async (method, path, body) => {
  const response = await client.request({method, path: `/api${path}`, headers, body: JSON.stringify(body) ?? null})
  const text = await response.body.text()
  if (response.statusCode >= 300) throw new Error(`${method} ${path}: ${response.statusCode} ${text}`)
  return text
}

/** Reads each chunk twice, because the API cannot acknowledge a message after it has been saved. */
async function backup() {
  const descriptor = openSync(task.file, 'wx')
  const count = Math.min(isQuorum ? 30 : 100, Math.floor(4_000_000 / task.payloadBytes))
  /** @param {string} ackmode */
  const get = (ackmode) => send('POST', `/queues/${vhost}/source/get`, {count, ackmode, encoding: 'auto'})
  for (let savedCount = 0; savedCount < task.messageCount; savedCount += count) {
    for (const message of JSON.parse(await get('ack_requeue_true')))
      writeFileSync(descriptor, `${JSON.stringify(message)}\n`)
    fsyncSync(descriptor)
    await get('ack_requeue_false')
  }
}

async function restore() {
  for (const line of readFileSync(task.file, 'utf8').trimEnd().split('\n')) {
    const {routing_key, properties, payload, payload_encoding} = JSON.parse(line)
    await send('POST', `/exchanges/${vhost}/amq.default/publish`, {routing_key, properties, payload, payload_encoding})
  }
}

/**
 * Runs one shovel until it has deleted itself.
 *
 * @param {Record<string, string>} destination
 */
async function runShovel(destination) {
  const uri = `amqp:///${vhost}`
  // With a higher prefetch count, a shovel out of a quorum queue can duplicate messages when it ends.
  const source = {'src-uri': uri, 'src-queue': 'source', 'src-prefetch-count': isQuorum ? 30 : 1000}
  const value = {
    ...source,
    'src-delete-after': task.messageCount,
    'dest-uri': uri,
    ...destination,
    'ack-mode': 'on-confirm',
  }
  await send('PUT', `/parameters/shovel/${vhost}/bare`, {value})
  while ((await send('GET', `/parameters/shovel/${vhost}`)) !== '[]') await sleep(20)
}

/** @type {(header: string, queuesByValue: Record<string, string>) => Promise<void>} */
const sortByHeader = async (header, queuesByValue) => {
  for (const [value, queue] of Object.entries(queuesByValue))
    await send('POST', `/bindings/${vhost}/e/amq.headers/q/${queue}`, {
      arguments: {'x-match': 'all-with-x', [header]: value},
    })
  await runShovel({'dest-exchange': 'amq.headers'})
}

const origins = Array.from({length: task.originCount}, (_, i) => `origin.${i}`)
const jobs = {
  backup,
  restore,
  move: () => runShovel({'dest-queue': 'target'}),
  filteredMove: () => sortByHeader('parity', {even: 'target', odd: 'source'}),
  requeue: () => sortByHeader('x-last-death-queue', Object.fromEntries(origins.map((name) => [name, name]))),
}
await jobs[task.job]()
await client.close()
