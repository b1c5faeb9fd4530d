import amqp, {type ChannelModel, type ConfirmChannel} from 'amqplib'
import {afterAll, beforeAll, beforeEach, describe, expect, inject, it, onTestFinished, vi} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {compareChanges, compareOutcomes, invalidJsonDifference, type ParityCase} from '../helpers/live/compare.ts'
import {emptyVhost} from '../helpers/live/empty_vhost.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, exportWithRabbitmqctl, recordDifference, runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const isOld = inject('version') === '3.10.8'

const vhost = 'tpc a/b "c"'
const segment = encodeURIComponent(vhost)
const inVhost = ['-p', vhost]
const specialName = 'it\'s ä/b "c" (x)[y]\\E*+?{1}^$|#%2F'
const json = ['--formatter', 'json']

let connection: ChannelModel
let channel: ConfirmChannel

async function connect() {
  connection = await amqp.connect(`${broker.amqpUrl}/${segment}`)
  channel = await connection.createConfirmChannel()
  await channel.prefetch(2)
}

beforeAll(async () => {
  await createVhost(broker, vhost)
  await connect()
})
afterAll(async () => {
  await connection?.close()
  await callApi(broker, 'DELETE', `/vhosts/${segment}`)
})

const policy = {
  pattern: '^old',
  definition: {'max-length': 1, overflow: 'drop-head'},
  priority: 2,
  'apply-to': 'queues',
}

async function preparePolicies() {
  await emptyVhost(broker, vhost)
  await callApi(broker, 'PUT', `/policies/${segment}/old`, policy)
  await callApi(broker, 'PUT', `/policies/${segment}/${encodeURIComponent(specialName)}`, policy)
}

/** Queues of all types: empty, with four messages, with two of four unacknowledged, and with only a consumer. */
const readyCounts: Record<string, number | 'there'> = {
  [specialName]: 4,
  exclusive: 0,
  'classic empty': 0,
  'classic full': 4,
  'classic busy': 2,
  'classic used': 0,
  'quorum empty': 0,
  'quorum full': 4,
  'quorum busy': 2,
  'quorum used': 0,
  'stream empty': 'there',
  'stream full': 'there',
}

async function createQueue(name: string) {
  const [type] = name.match(/^(quorum|stream)/) ?? []
  await channel.assertQueue(name, {exclusive: name === 'exclusive', arguments: type ? {'x-queue-type': type} : {}})
  if (name === specialName || /full|busy/.test(name))
    for (let i = 0; i < 4; i++) channel.sendToQueue(name, Buffer.from('x'))
  await channel.waitForConfirms()
  if (/busy|used/.test(name)) await channel.consume(name, () => {})
}

/** Creates the queues that are missing or were purged, and waits until they show their messages. */
async function prepareQueues() {
  const found = await queues()
  for (const [name, count] of Object.entries(readyCounts)) {
    if (found[name] === count) continue
    if (name in found) await channel.deleteQueue(name)
    await createQueue(name)
  }
  await vi.waitFor(async () => expect(await queues()).toEqual(readyCounts), {timeout: 60_000})
}

const byText = (a: unknown, b: unknown) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)

async function policies() {
  const {policies} = await exportWithRabbitmqctl(broker)
  return policies.filter((each: {vhost: string}) => each.vhost === vhost).sort(byText)
}

/** Reads ready and unacknowledged messages from the broker itself. */
async function queues() {
  const {body} = await callApi(broker, 'GET', `/queues/${segment}?disable_stats=true`)
  const counts: typeof readyCounts = {}
  for (const {name} of body as {name: string}[])
    counts[name] = name.startsWith('stream') ? 'there' : (await channel.checkQueue(name)).messageCount
  return counts
}

const set = (definition: string, ...extra: string[]) => ['set_policy', ...inVhost, 'p', '^x', definition, ...extra]
const one = '{"max-length":5}'
const policyCases: ParityCase[] = [
  {args: set(one)},
  {args: set(one, '-q')},
  {args: set(one, ...json)},
  {args: set(one, '--dry-run')},
  {args: set(one, '--formatter', 'csv')},
  {args: set(one, '--priority', '7', '--apply-to', 'queues')},
  {args: set('{"alternate-exchange":"ä"}', '--priority=-3', '--apply-to=exchanges')},
  {args: set(one, '--priority', '99999999999999999999')},
  {args: set(one, '--priority=+7')},
  {args: set(' {"overflow" : "reject-publish",\n "max-length": 9007199254740993 } ')},
  {args: set('{"max-length":123456789012345678901234567890}')},
  // If a key is there twice, later versions use the first one.
  ...(isOld ? [{args: set('{"max-length":1,"max-length":2}')}] : []),
  {args: set('{"dead-letter-exchange":"ä \\u00e9 \\n \\"","dead-letter-routing-key":""}')},
  {args: set('{"federation-upstream-set":"all"}', '--apply-to', 'all')},
  {args: ['set_policy', ...inVhost, 'old', '^new', '{"expires":1000}']},
  {args: ['set_policy', ...inVhost, specialName, '^ä\t"\\d"', one, '--priority', '-1']},
  {args: ['set_policy', `--vhost=${vhost}`, '--', '-p', '-x', one]},
  ...['classic_queues', 'quorum_queues', 'streams'].map((target) => ({
    args: set(one, '--apply-to', target),
    differs: {
      reason: 'rmqctl names the version that added the feature',
      on: '3.10.8' as const,
      exitCode: 69,
      stderr: /added in 3\.12/,
    },
  })),
  ...['bogus', ''].map((target) => ({args: set(one, '--apply-to', target)})),
  {args: set('{}')},
  {args: set('{"max-length":5.0}')},
  {args: set('{"max-length":-1}')},
  {args: set('{"max-length":"a"}')},
  {args: set('{"max-length":null}')},
  {args: set('{"max-length":[1,{"a":1.5}]}')},
  {args: set('{"bogus":1,"<&>":"x"}')},
  {args: ['set_policy', ...inVhost, 'p', '[', one]},
  {args: ['set_policy', ...inVhost, 'p', '(ä', one]},
  {args: set('{bad'), differs: invalidJsonDifference},
  {args: set(''), differs: invalidJsonDifference},
  {args: set('{"a":1}{', ...json), differs: invalidJsonDifference},
  {args: set('{ä日 "b"\n'), differs: invalidJsonDifference},
  {args: set(`{"${'x'.repeat(90)}"`), differs: invalidJsonDifference},
  {args: ['set_policy', '-p', 'tpc none', 'p', '^x', one]},
  {args: ['set_policy', '-p', 'tpc none', 'p', '^x', '{bad'], differs: invalidJsonDifference},
  {
    args: ['set_policy', '-p', 'tpc none', 'p', '[', one],
    differs: {reason: 'the API checks the virtual host first', exitCode: 65, stderr: /'tpc none' does not exist/},
  },
  {args: ['clear_policy', ...inVhost, 'old']},
  {args: ['clear_policy', ...inVhost, specialName, ...json]},
  {args: ['clear_policy', ...inVhost, 'old', '-s']},
  {args: ['clear_policy', ...inVhost, 'none']},
  {args: ['clear_policy', ...inVhost, 'none', ...json]},
  {args: ['clear_policy', '-p', 'tpc none', 'old']},
]

describe('side by side: policies', () => {
  afterAll(() => emptyVhost(broker, vhost))
  compareChanges(broker, {prepare: preparePolicies, state: policies}, policyCases)
})

const refusedOnQuorum = {
  args: ['delete_queue', ...inVhost, 'quorum full', '-e'],
  differs: {
    reason: '3.10.8 prints the error on stdout and exits with 0',
    on: '3.10.8' as const,
    exitCode: 69,
    stdout: `Deleting queue 'quorum full' on vhost '${vhost}' if queue is empty ...\n`,
    stderr: /not_implemented.* are not supported by quorum queues/,
  },
}

const queueCases: ParityCase[] = [
  ...['classic full', 'classic empty', 'classic busy', 'quorum full', 'quorum busy', specialName].map((name) => ({
    args: ['purge_queue', ...inVhost, name],
  })),
  {args: ['purge_queue', ...inVhost, 'classic full', ...json]},
  {args: ['purge_queue', ...inVhost, 'classic full', '-q']},
  {args: ['purge_queue', ...inVhost, 'classic full', '--dry-run']},
  {args: ['purge_queue', ...inVhost, 'stream full']},
  {args: ['purge_queue', ...inVhost, 'none']},
  {args: ['purge_queue', ...inVhost, 'none', ...json]},
  {args: ['purge_queue', '-p', 'tpc none', 'classic full']},
  ...['classic full', 'classic empty', 'classic busy', 'classic used', 'stream full', specialName].map((name) => ({
    args: ['delete_queue', ...inVhost, name],
  })),
  {
    args: ['delete_queue', ...inVhost, 'quorum used'],
    differs: {
      reason: 'the count of a quorum queue may be stale',
      stdout: `Deleting queue 'quorum used' on vhost '${vhost}' ...\nQueue was successfully deleted\n`,
    },
  },
  {args: ['delete_queue', ...inVhost, 'classic full', '-q']},
  {args: ['delete_queue', ...inVhost, 'classic full', '-s']},
  {args: ['delete_queue', ...inVhost, 'classic full', ...json]},
  {args: ['delete_queue', ...inVhost, 'classic full', '--formatter', 'erlang']},
  {args: ['delete_queue', ...inVhost, 'classic full', '--dry-run', '-eu']},
  {args: ['delete_queue', ...inVhost, 'classic empty', '-e', '-u']},
  {args: ['delete_queue', ...inVhost, 'classic used', '--if-empty']},
  {args: ['delete_queue', ...inVhost, 'classic full', '--if-unused']},
  {args: ['delete_queue', ...inVhost, 'classic full', '--if-unused', '--if-empty=false']},
  {args: ['delete_queue', ...inVhost, 'classic full', '--if-empty']},
  {args: ['delete_queue', ...inVhost, 'classic full', '-eu', ...json]},
  {args: ['delete_queue', ...inVhost, 'classic busy', '-eu']},
  ...(isOld ? [{args: ['delete_queue', ...inVhost, specialName, '-e']}] : []),
  {args: ['delete_queue', ...inVhost, 'classic used', '-u']},
  refusedOnQuorum,
  ...(isOld
    ? []
    : [
        {args: ['delete_queue', ...inVhost, 'quorum empty', '-e']},
        {args: ['delete_queue', ...inVhost, 'quorum used', '-u']},
      ]),
  {args: ['delete_queue', ...inVhost, 'none']},
  {args: ['delete_queue', ...inVhost, 'none', ...json]},
  {args: ['delete_queue', ...inVhost, 'none', '-e']},
  {args: ['delete_queue', '-p', 'tpc none', 'classic full']},
]

describe('side by side: queues', () => compareChanges(broker, {prepare: prepareQueues, state: queues}, queueCases))

describe('known differences', () => {
  beforeEach(prepareQueues)

  it('a queue that is exclusive to another connection cannot be reached', async () => {
    recordDifference('the API cannot access exclusive queues')
    for (const command of ['purge_queue', 'delete_queue']) {
      const {exitCode, stderr} = await runRmqctl(broker, [command, ...inVhost, 'exclusive'])
      expect(exitCode).toBe(65)
      expect(stderr).toMatch(/cannot obtain exclusive access/)
    }
    expect((await runRabbitmqctl(broker, ['purge_queue', ...inVhost, 'exclusive'])).exitCode).toBe(0)
  })
})

describe('an administrator without permissions in the virtual host', () => {
  it.each(['purge_queue', 'delete_queue'])('can run %s under the name rmqctl, as with rabbitmqctl', async (command) => {
    const path = `/permissions/${segment}/guest`
    onTestFinished(async () => {
      await sendRequest(broker, 'PUT', path, {configure: '.*', write: '.*', read: '.*'})
      await connect()
    })
    const args = [command, ...inVhost, 'classic full']
    await prepareQueues()
    const {stdout} = await runRabbitmqctl(broker, args)
    await prepareQueues()
    // From 4.3.9 and 4.4.2 on, the broker would close it.
    await connection.close()
    await callApi(broker, 'DELETE', path)
    expect(await runRmqctl(broker, args, asRmqctl)).toMatchObject({exitCode: 0, stdout})
    expect(await callApi(broker, 'GET', path)).toMatchObject({status: 404})
  })
})

/** Invalid command lines, of which only the error is compared. */
const wrong = [
  ['set_policy', 'a', 'b'],
  ...['abc', '1.5', '', '1_000', '1e3'].map((priority) => ['set_policy', 'p', 'x', one, `--priority=${priority}`]),
  ['set_policy', 'p', 'x', one, '--apply-to'],
  ['purge_queue', 'a', '--if-empty'],
]
/** The usage line is that of the newest version. */
const invalidWithLatestUsage = [
  ['delete_queue', ''],
  ['delete_queue', 'a', '-x'],
  ['delete_queue', 'a', '--if-empty=maybe'],
]

describe('side by side: usage errors of policies and queues', () =>
  compareOutcomes(
    broker,
    [...wrong, ...(isVersionAtLeast('4.3') ? invalidWithLatestUsage : [])].map((args) => ({args})),
  ))
