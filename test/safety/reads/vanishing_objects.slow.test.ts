// @versions 3.13.7 4.2.5

import amqp from 'amqplib'
import {afterAll, beforeAll, describe, expect, inject, it, onTestFinished, vi} from 'vitest'
import {type Case, cases} from '../../compatibility/cases.ts'
import {sharedVhost, startFixture} from '../../compatibility/fixture.ts'
import {type Command, listApiCommands, prepareCase} from '../../compatibility/prepare.ts'
import {callApi} from '../../helpers/broker/api.ts'
import type {CommandOutcome} from '../../helpers/broker/index.ts'
import {InterceptingProxy, type UpstreamResponse} from '../../helpers/intercepting_proxy.ts'
import {clusterPollOptions} from '../../helpers/live/nodes.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, evalErlang, runRmqctl} from '../../helpers/live/tools.ts'

vi.setConfig({testTimeout: 900_000, hookTimeout: 300_000})

const state = {name: 'healthy', version: inject('version')}
const fixture = await startFixture(state)
afterAll(fixture.stop)
const {broker} = fixture
const send = (method: string, path: string, body?: object) => sendRequest(broker, method, path, body)

/** The cases that read more than those of test/compatibility/. */
const widerCases: Record<string, Case[]> = {
  doctor: [{args: '-p {vhost}'}],
  dump: [{isGlobal: true}],
  export_definitions: [{args: '-', isGlobal: true}],
  list_channels: [{args: 'name connection user_provided_name message_stats.publish_details.rate'}],
  list_connections: [{args: 'name state channels user_provided_name'}],
  list_queues: [{args: 'name messages consumers leader effective_policy_definition'}],
}

function listCases({id, flags}: Command): Case[] {
  const own = [cases[id] ?? {}, widerCases[id] ?? []].flat().filter(({when}) => when?.(state) ?? true)
  if (!flags.vhost || !id.startsWith('list_')) return own
  return [...own, ...own.map(({args = ''}): Case => ({args: `${args} --all-vhosts`, isGlobal: true}))]
}

/** The steps of a migration need a second cluster, and `await` repeats another command until it passes. */
const readCommands = (await listApiCommands()).filter(({id, writes}) => !writes && !/^(migrate:|await$)/.test(id))

/** Yields the command lines of all commands that only read. The file of one is valid until the next. */
async function* generateCommandLines(vhost: string) {
  for (const command of readCommands)
    for (const testCase of listCases(command))
      yield (await prepareCase(fixture, command, testCase, {broker, vhost, state, lastNode: broker.node})).argv
}

/** Opens a connection that holds a message of a new queue, which is bound to its dead-letter exchange. */
async function addClient(vhost: string, queue: string, type = 'classic', deadLetterRoutingKey = queue) {
  const connection = await amqp.connect(`${broker.amqpUrl}/${vhost}`)
  connection.on('error', () => {})
  const channel = await connection.createConfirmChannel()
  const deadLetters = {deadLetterExchange: 'amq.topic', deadLetterRoutingKey}
  await channel.assertQueue(queue, {...deadLetters, arguments: {'x-queue-type': type}})
  await channel.bindQueue(queue, 'amq.topic', queue)
  channel.sendToQueue(queue, Buffer.from('1'))
  await channel.waitForConfirms()
  await channel.consume(queue, () => {})
  return connection
}

const isFailure = ({stderr}: CommandOutcome) =>
  /is a bug|is invalid|returned \d{3} for|permissions|no access/.test(stderr)

const countErrors = ({stderr}: CommandOutcome) => Number(/(\d+) errors? found/.exec(stderr)?.[1] ?? 0)

/** Whether an outcome is one that the command also has while nothing changes. */
const isAmong = (outcome: CommandOutcome, ...steady: CommandOutcome[]) =>
  steady.some(
    (each) =>
      each.exitCode === outcome.exitCode &&
      isFailure(each) === isFailure(outcome) &&
      /undefined|NaN/.test(each.stdout) >= /undefined|NaN/.test(outcome.stdout),
  )

describe('each read command ends as it does before or after, if between any two of its requests', () => {
  const vhost = 'fleeting'
  const queues = {orders: 'classic', busy: 'classic', replicated: 'quorum'}
  let connections: Awaited<ReturnType<typeof addClient>>[]
  const closeConnections = () => Promise.all(connections.map((connection) => connection.close().catch(() => {})))

  const proxy = new InterceptingProxy(broker.url)
  afterAll(proxy.close)
  type Responses = Map<string | undefined, UpstreamResponse>
  let session: {recorded: Responses; replayed: Responses}
  let url: string
  beforeAll(async () => {
    url = await proxy.http(async (request, response) => {
      const {recorded, replayed} = session
      const upstream = replayed.get(request.url) ?? (await proxy.forward(request))
      replayed.delete(request.url)
      recorded.set(request.url, upstream)
      // An old date would look like clock skew.
      const {date: _, ...headers} = upstream.headers
      response.writeHead(upstream.status, headers).end(upstream.body)
    })
  })

  /** @param replayed responses from before a change, each of which replaces that of the broker once */
  async function record(argv: string[], replayed: Responses = new Map()) {
    const recorded: Responses = new Map()
    session = {recorded, replayed}
    return {...(await runRmqctl({...broker, url}, argv, asRmqctl)), responses: [...recorded]}
  }

  const waitForChannels = (count: number) =>
    vi.waitFor(async () => {
      const channels = await send('GET', '/channels?columns=consumer_count')
      // The fixture has a consumer of its own.
      expect(channels).toEqual(Array(count + 1).fill({consumer_count: 1}))
    }, clusterPollOptions)

  async function populate() {
    await createVhost(broker, vhost)
    connections = await Promise.all(
      Object.entries(queues).map(([name, type]) => addClient(vhost, name, type, 'orders')),
    )
    await waitForChannels(connections.length)
    await vi.waitFor(async () => {
      const counts = await send('GET', `/queues/${vhost}?columns=consumers,messages`)
      expect(counts).toEqual(connections.map(() => ({consumers: 1, messages: 1})))
    }, clusterPollOptions)
  }

  const deleteVhost = () => callApi(broker, 'DELETE', `/vhosts/${vhost}`).then(() => waitForChannels(0))
  const deleteQueues = (...names: string[]) =>
    Promise.all(names.map((name) => send('DELETE', `/queues/${vhost}/${name}`)))
  afterAll(deleteVhost)

  it.each<[string, () => Promise<unknown>, () => Promise<unknown>]>([
    ['a dead-letter target is deleted', populate, () => deleteQueues('orders')],
    ['all queues are deleted', populate, () => deleteQueues(...Object.keys(queues))],
    ['connections are closed', populate, () => closeConnections().then(() => waitForChannels(0))],
    ['a virtual host is deleted', populate, deleteVhost],
    ['a virtual host with queues and connections appears', deleteVhost, populate],
  ])('%s', async (_, setUp, change) => {
    await setUp()
    const recordings = []
    for await (const argv of generateCommandLines(vhost)) recordings.push(await record(argv))
    expect(recordings.flatMap(({responses}) => responses)).not.toEqual([])
    await change()
    const failures: string[] = []
    for await (const argv of generateCommandLines(vhost)) {
      const before = recordings.shift() ?? expect.unreachable()
      const after = await record(argv)
      const current = new Map(after.responses)
      for (const [index, [path, {body}]] of before.responses.entries()) {
        // An unchanged response would repeat the previous run.
        if (current.get(path)?.body.equals(body)) continue
        const outcome = await record(argv, new Map(before.responses.slice(0, index + 1)))
        // A virtual host exists for a moment before anybody has permissions in it.
        const truthfulError = change === populate ? 'has no access to' : `Virtual host '${vhost}' does not exist`
        if (argv.includes(vhost) && outcome.stderr.includes(truthfulError)) continue
        // A new queue may be listed before its consumer.
        const isFalseAlarm =
          change !== populate && countErrors(outcome) > Math.max(countErrors(before), countErrors(after))
        if (isFalseAlarm || !isAmong(outcome, before, after))
          failures.push(`${argv.join(' ')}, after ${path?.split('?')[0]}: ${outcome.exitCode} ${outcome.stderr}`)
      }
    }
    expect(failures).toEqual([])
  })
})

it('each read command ends as usual while queues, connections and virtual hosts come and go', async () => {
  const steady = []
  for await (const argv of generateCommandLines(sharedVhost)) steady.push(await runRmqctl(broker, argv, asRmqctl))
  expect(steady.map(({exitCode}) => exitCode)).toContain(0)
  let isRunning = true
  const repeat = async (cycle: (name: string) => Promise<unknown>) => {
    for (let count = 0; isRunning; count++) await cycle(`churn${count}`)
  }
  const cycleQueue = (type: string) => async (name: string) => {
    await (await addClient(sharedVhost, `${name}-${type}`, type)).close()
    await send('DELETE', `/queues/${sharedVhost}/${name}-${type}`)
  }
  const cycleVhost = async (name: string) => {
    await createVhost(broker, name)
    await addClient(name, 'orders')
    await send('DELETE', `/vhosts/${name}`)
  }
  const churn = Promise.all([cycleQueue('classic'), cycleQueue('quorum'), cycleVhost].map(repeat))
  onTestFinished(async () => {
    isRunning = false
    await churn
  })
  const failures: string[] = []
  for await (const argv of generateCommandLines(sharedVhost)) {
    const expected = steady.shift() ?? expect.unreachable()
    for (let round = 0; round < 3; round++) {
      const outcome = await runRmqctl(broker, argv, asRmqctl)
      // The health checks of the broker fail for a quorum queue or a virtual host that is starting or stopping.
      if (/ check_| await_/.test(argv.join(' ')) && outcome.stderr.includes('churn') && !isFailure(outcome)) continue
      if (!isAmong(outcome, expected))
        failures.push(`${argv.join(' ')}: ${outcome.exitCode} ${outcome.stderr}${outcome.stdout}`)
    }
  }
  expect(failures).toEqual([])
})

it('doctor reports a suspended queue if another is deleted while it waits', async () => {
  await createVhost(broker, 'suspended')
  for (const name of ['stuck', 'obsolete']) await send('PUT', `/queues/suspended/${name}`, {durable: true})
  const lookUp = '{ok, Q} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"suspended">>, queue, <<"stuck">>))'
  await evalErlang(broker, `${lookUp}, sys:suspend(amqqueue:get_pid(Q))`)
  const proxy = new InterceptingProxy(broker.url)
  onTestFinished(async () => {
    await evalErlang(broker, `${lookUp}, sys:resume(amqqueue:get_pid(Q))`)
    await proxy.close()
  })
  const url = await proxy.http(async (request, response) => {
    if (request.url?.includes('/obsolete?')) await callApi(broker, 'DELETE', '/queues/suspended/obsolete')
    const {status, headers, body} = await proxy.forward(request)
    response.writeHead(status, headers).end(body)
  })
  const {exitCode, stdout} = await runRmqctl({...broker, url}, ['doctor', '-p', 'suspended'], asRmqctl)
  expect(exitCode).toBe(69)
  expect(stdout).toMatch(/"stuck" .*\[unresponsive-queue\]/)
  expect(stdout).not.toContain('obsolete')
})
