import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {connect} from 'node:net'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import amqp from 'amqplib'
import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'
import {HttpClient} from '../../../src/client/http/client.ts'
import {consumeConcurrently} from '../../../src/lib/parallel.ts'
import {inspectRun} from '../../../src/operations/replace/recovery.ts'
import {ReplacementRun} from '../../../src/operations/replace/run.ts'
import {removeOrphanedQueue} from '../../../src/operations/state/orphaned_queue.ts'
import {callApi} from '../../helpers/broker/api.ts'
import type {Broker, Cluster} from '../../helpers/broker/index.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {readConfirmation} from '../../helpers/live/interruptions.ts'
import {findPid} from '../../helpers/live/nodes.ts'
import {drainQueue, fillQueueByExchange} from '../../helpers/live/queue_messages.ts'
import {RandomKiller} from '../../helpers/live/random_kills.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {waitForConsumers} from '../../helpers/live/statistics.ts'
import {asRmqctl, runRmqctlInNewProcess, spawnRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'
import {createSettings} from '../../helpers/settings.ts'
import {omitLasting} from './lasting_exchanges.ts'
import {expectNoLoss, Worker} from './worker.ts'

const directory = mkdtempSync(join(tmpdir(), 'replacing-'))
let cluster: Cluster
let broker: Broker
beforeAll(async () => {
  cluster = await startNodes(1)
  broker = cluster.nodes[0]
})
afterAll(async () => {
  await cluster?.stop()
  rmSync(directory, {recursive: true})
})

const e = encodeURIComponent
const [count, kills] = process.env.RMQCTL_TEST_FULL ? [1000, 20] : [300, 3]
/** Replacing the ten queues and two exchanges takes more changes than this. */
const minChanges = 240
const numbers = Array.from({length: count}, (_, at) => `${at}`)

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)

const queues = {
  plain: {},
  'ä/b "c"': {},
  quorum: {'x-queue-type': 'quorum'},
  'quorum 2': {'x-queue-type': 'quorum', 'x-delivery-limit': 3},
  letters: {'x-dead-letter-exchange': 'events', 'x-dead-letter-routing-key': 'dead'},
  priorities: {'x-max-priority': 5},
  lazy: {'x-queue-mode': 'lazy'},
  last: {},
  old: {'x-queue-type': 'classic'},
  empty: {},
} as const

const names = Object.keys(queues)
const full = names.filter((name) => name !== 'empty')

/** Ten queues that are bound in all ways, with messages, a policy that would empty any other queue, and a shovel. */
async function build(vhost: string) {
  const v = e(vhost)
  await createVhost(broker, vhost)
  await send('PUT', '/users/clerk', {password: 's3cret', tags: 'management'})
  await send('PUT', `/permissions/${v}/clerk`, {configure: '', write: '.*', read: ''})
  await send('PUT', `/exchanges/${v}/events`, {type: 'topic', durable: true})
  await send('PUT', `/exchanges/${v}/matched`, {type: 'headers', durable: true})
  await send('PUT', `/exchanges/${v}/passing`, {type: 'fanout', durable: true, auto_delete: true})
  await send('PUT', `/topic-permissions/${v}/clerk`, {exchange: 'events', write: '^own\\.', read: ''})
  for (const [name, queueArguments] of Object.entries(queues)) {
    await send('PUT', `/queues/${v}/${e(name)}`, {durable: true, arguments: queueArguments})
    await send('POST', `/bindings/${v}/e/events/q/${e(name)}`, {routing_key: `own.${name}.#`})
    await send('POST', `/bindings/${v}/e/matched/q/${e(name)}`, {arguments: {'x-match': 'any', a: 1, b: name}})
  }
  // The broker deletes an auto-delete exchange with its last binding.
  await send('POST', `/bindings/${v}/e/passing/q/last`, {})
  await send('POST', `/bindings/${v}/e/events/e/matched`, {routing_key: 'x.*'})
  await send('POST', `/bindings/${v}/e/events/e/events`, {routing_key: 'self'})
  const definition = (length: number) => ({'apply-to': 'queues', definition: {'max-length': length}})
  await send('PUT', `/policies/${v}/own`, {pattern: `^(${names.join('|')})$`, priority: 5, ...definition(100_000)})
  await send('PUT', `/policies/${v}/others`, {pattern: '.*', priority: 1, ...definition(1)})
  for (const name of full) await fillQueueByExchange(broker, vhost, name, count)
  await send('PUT', `/parameters/shovel/${v}/incoming`, defineShovel(vhost))
}

function defineShovel(vhost: string) {
  const uri = `amqp:///${e(vhost)}`
  const value = {'src-uri': uri, 'src-queue': 'empty', 'dest-uri': uri, 'dest-queue': 'plain'}
  return {component: 'shovel', name: 'incoming', value}
}

/** Everything but the queues themselves. */
async function fetchRelatedObjects(vhost: string) {
  const v = e(vhost)
  const [bindings, exchanges, grants, shovels, policies, parameters] = await Promise.all([
    send('GET', `/bindings/${v}`),
    send('GET', `/exchanges/${v}?columns=name,type,auto_delete`),
    send('GET', `/vhosts/${v}/topic-permissions`),
    send('GET', `/parameters/shovel/${v}`),
    send('GET', `/policies/${v}`),
    send('GET', '/global-parameters'),
  ])
  const sorted = (items: object[]) => items.map((item) => JSON.stringify(item)).sort()
  return {
    bindings: sorted(omitLasting(bindings)),
    exchanges: sorted(omitLasting(exchanges)),
    grants: sorted(grants),
    shovels: sorted(shovels),
    policies: sorted(policies),
    parameters: sorted(parameters),
  }
}

function writeFile(vhost: string) {
  const file = join(directory, 'queues.json')
  const items = names.map((name) => {
    const {'x-queue-type': type, ...queueArguments} = queues[name as keyof typeof queues] as Record<string, unknown>
    return {name, ...(type !== undefined && {type}), arguments: {...queueArguments, 'x-max-length': 50_000}}
  })
  const extra = {arguments: {'alternate-exchange': 'amq.fanout'}}
  const exchanges = [
    {name: 'events', type: 'topic', ...extra},
    {name: 'matched', type: 'headers', ...extra},
  ]
  writeFileSync(file, JSON.stringify({rmqctl: {vhost}, exchanges, queues: items, parameters: [defineShovel(vhost)]}))
  return file
}

async function expectIntact(vhost: string, before: Awaited<ReturnType<typeof fetchRelatedObjects>>) {
  expect(await fetchRelatedObjects(vhost)).toEqual(before)
  const found = await send('GET', `/queues/${e(vhost)}?columns=name,type,arguments`)
  expect(found.map(({name}: {name: string}) => name).sort()).toEqual([...names].sort())
  for (const {name, type, arguments: queueArguments} of found) {
    expect([name, queueArguments['x-max-length']]).toEqual([name, 50_000])
    expect([name, type]).toEqual([
      name,
      (queues as Record<string, Record<string, unknown>>)[name]?.['x-queue-type'] ?? 'classic',
    ])
  }
  const counts: Record<string, number> = {}
  for (const name of full) {
    const all = await drainQueue(broker, vhost, name)
    expect([name, numbers.filter((each) => !all.includes(each))]).toEqual([name, []])
    counts[name] = all.length - count
  }
  return counts
}

const none = Object.fromEntries(full.map((name) => [name, 0]))

describe('apply --replace', {timeout: 600_000}, () => {
  it('keeps messages, bindings, topic permissions and shovels', async () => {
    const vhost = 'all at once'
    await build(vhost)
    const before = await fetchRelatedObjects(vhost)
    const outcome = await runRmqctlInNewProcess(
      broker,
      ['apply', '--replace', '--allow-data-loss', writeFile(vhost)],
      asRmqctl,
    )
    expect([outcome.exitCode, outcome.stderr]).toEqual([0, ''])
    expect(await expectIntact(vhost, before)).toEqual(none)
  })

  it('loses nothing if it is killed repeatedly', async ({annotate}) => {
    const vhost = 'killed'
    await build(vhost)
    const before = await fetchRelatedObjects(vhost)
    const file = writeFile(vhost)
    const killer = new RandomKiller()
    const watched = await killer.proxy(broker)
    for (let kill = 0; kill < kills; kill++) {
      const child = spawnRmqctl(watched, ['apply', '--replace', '--allow-data-loss', file], asRmqctl)
      const {moment, stderr} = await killer.kill(child, minChanges / kills)
      expect(moment, stderr).toBeDefined()
      await annotate(`killed ${moment}`)
    }
    const outcome = await runRmqctlInNewProcess(broker, ['apply', '--replace', '--allow-data-loss', file], asRmqctl)
    expect(outcome.exitCode, outcome.stderr).toBe(0)
    // A message that was published while two queues had the binding is there twice, and here nobody publishes.
    expect(await expectIntact(vhost, before)).toEqual(none)
  })

  // After a crash, older versions leave shovels that hold messages and do nothing. rmqctl waits for each, which takes minutes.
  it.runIf(inject('version') === '4.3')('loses nothing if the broker is killed', async () => {
    const vhost = 'broker killed'
    await build(vhost)
    const before = await fetchRelatedObjects(vhost)
    const file = writeFile(vhost)
    const listTemporaryObjects = async () => {
      const all: {name: string}[] = await send('GET', `/queues/${e(vhost)}?columns=name&disable_stats=true`)
      return all.filter(({name}) => name.startsWith('rmqctl-queue-'))
    }
    const listMoves = async () => {
      const all: {name: string}[] = await send('GET', `/parameters/shovel/${e(vhost)}`)
      return all.filter(({name}) => name.startsWith('rmqctl-move-'))
    }
    for (const listWork of [listTemporaryObjects, listMoves]) {
      const pid = await findPid(broker)
      const run = runRmqctlInNewProcess(broker, ['apply', '--replace', '--allow-data-loss', file], asRmqctl)
      await expect.poll(listWork, {timeout: 120_000, interval: 20}).not.toEqual([])
      process.kill(pid, 'SIGKILL')
      // In a move, the first run would wait for the restart and could finish, which leaves the second nothing to do.
      if (listWork === listTemporaryObjects) await run
      await cluster.restart(broker)
      await run
    }
    const outcome = await runRmqctlInNewProcess(broker, ['apply', '--replace', '--allow-data-loss', file], asRmqctl)
    expect(outcome.exitCode, outcome.stderr).toBe(0)
    // RabbitMQ may deliver messages twice after a crash.
    await expectIntact(vhost, before)
  })

  it('refuses to replace an exchange that has a publisher, or with a binding that it cannot copy', async () => {
    await createVhost(broker, 'risky')
    for (const name of ['busy', 'matched'])
      await send('PUT', `/exchanges/risky/${name}`, {type: 'headers', durable: true})
    await send('PUT', '/queues/risky/q', {durable: true, arguments: {}})
    const connection = await amqp.connect(`${broker.amqpUrl}/risky`)
    const channel = await connection.createChannel()
    await channel.bindQueue('q', 'matched', '', {'x-match': 'all', any: null})
    channel.publish('busy', '', Buffer.from('x'))
    await channel.checkQueue('q')
    const isCounted = async () => (await send('GET', '/exchanges/risky/busy')).message_stats?.publish_in
    await expect.poll(isCounted, {timeout: 20_000}).toBe(1)
    await connection.close()
    for (const [name, risk] of [
      ['busy', 'has had publishers in the last ten minutes, and may lose the messages'],
      ['matched', "cannot be restored: the argument 'any' is null"],
    ]) {
      const file = join(directory, 'risky.json')
      const exchanges = [{name, type: 'headers', arguments: {'alternate-exchange': 'amq.fanout'}}]
      writeFileSync(file, JSON.stringify({rmqctl: {vhost: 'risky'}, exchanges}))
      const {exitCode, stdout} = await runRmqctlInNewProcess(broker, ['apply', '--replace', file], asRmqctl)
      expect({exitCode, stdout}).toEqual({exitCode: 2, stdout: expect.stringContaining(`${risk}`)})
    }
  })

  it('touches no other object if a name cannot be addressed', async () => {
    const vhost = 'line feeds'
    const v = e(vhost)
    await createVhost(broker, vhost)
    const named = ['a\nb', 'ab', '..'].map((name) => ({vhost, name, type: 'topic', durable: true, auto_delete: false}))
    await send('POST', '/definitions', {exchanges: named.map((each) => ({...each, internal: false, arguments: {}}))})
    await send('PUT', `/queues/${v}/q`, {durable: true, arguments: {}})
    await send('POST', `/bindings/${v}/e/ab/q/q`, {routing_key: 'x'})
    const before = await fetchRelatedObjects(vhost)
    const file = join(directory, 'names.json')
    const exchanges = ['a\nb', '..'].map((name) => ({name, type: 'topic', arguments: {'alternate-exchange': 'ab'}}))
    writeFileSync(file, JSON.stringify({rmqctl: {vhost}, exchanges}))
    expect((await runRmqctlInNewProcess(broker, ['apply', '--replace', file], asRmqctl)).exitCode).not.toBe(0)
    expect((await runRmqctlInNewProcess(broker, ['delete_exchange', '-p', vhost, 'a\nb'], asRmqctl)).exitCode).toBe(65)
    expect((await runRmqctlInNewProcess(broker, ['delete_binding', '-p', vhost, 'a\nb', 'q'], asRmqctl)).exitCode).toBe(
      65,
    )
    expect(await fetchRelatedObjects(vhost)).toEqual(before)
  })

  it('deletes queues that the broker has only partly declared, and no others', async () => {
    await createVhost(broker, 'halves')
    const body = JSON.stringify({durable: true, arguments: {'x-queue-type': 'quorum'}})
    const login = Buffer.from(`${broker.username}:${broker.password}`).toString('base64')
    const halves = Array.from({length: 20}, (_, at) => `half ${at}`)
    // The statistics keep the numbers of the queues that had these names before.
    for (const name of halves) await send('PUT', `/queues/halves/${e(name)}`, {durable: true})
    await expect
      .poll(() => send('GET', '/queues/halves?columns=messages'), {timeout: 30_000, interval: 500})
      .toEqual(halves.map(() => ({messages: 0})))
    for (const [at, name] of halves.entries()) {
      await send('DELETE', `/queues/halves/${e(name)}`)
      const socket = connect(broker.managementPort, '127.0.0.1')
      const head = ['host: x', `authorization: Basic ${login}`, `content-length: ${Buffer.byteLength(body)}`]
      socket.write([`PUT /api/queues/halves/${e(name)} HTTP/1.1`, ...head, '', body].join('\r\n'))
      await sleep(at)
      socket.destroy()
    }
    const young = ['young', 'full']
    for (const name of young) await send('PUT', `/queues/halves/${name}`, JSON.parse(body))
    await fillQueueByExchange(broker, 'halves', 'full', 3)
    const client = HttpClient.connect(createSettings(broker.url, {password: broker.password}))
    await consumeConcurrently([...young, ...halves], (queue) =>
      removeOrphanedQueue(client, 'halves', {action: 'create', queue}),
    )
    await client.close()
    // rmqctl has read the first message, which 3.13 requeues at the tail of a queue without a delivery limit.
    const isRotated = isVersionAtLeast('3.13') && !isVersionAtLeast('4.0')
    expect(await drainQueue(broker, 'halves', 'full')).toEqual(isRotated ? ['1', '2', '0'] : ['0', '1', '2'])
    // All remaining queues respond.
    const left: {name: string}[] = await send('GET', '/queues/halves?columns=name')
    expect(left.map(({name}) => name)).toEqual(expect.arrayContaining(young))
    expect(left.length).toBeLessThan(halves.length)
    for (const {name} of left) expect(await drainQueue(broker, 'halves', name)).toEqual([])
  })

  it('lets only one of two runs recover an interrupted run', async () => {
    const journal = {vhost: '/', items: [], blockedUsers: []}
    await send('PUT', '/global-parameters/rmqctl-replacing-0-00000000', {value: journal})
    let finished = 0
    const finish = async () => {
      finished++
      await sleep(1000)
    }
    const clients = [1, 2].map(() => HttpClient.connect(createSettings(broker.url, {password: broker.password})))
    const stored = {name: 'rmqctl-replacing-0-00000000', journal}
    const run = await inspectRun(clients[0] as HttpClient, stored, {includes: () => true, includesVhost: () => true})
    await Promise.all(clients.map((client) => ReplacementRun.recover(client, run, finish)))
    await Promise.all(clients.map((client) => client.close()))
    expect(finished).toBe(1)
    expect(await send('GET', '/queues/%2F?columns=name')).toEqual([])
  })

  it('keeps what another client has changed since a run was interrupted', async () => {
    const vhost = 'since'
    const v = e(vhost)
    await createVhost(broker, vhost)
    await send('PUT', '/users/patient', {password: 's3cret', tags: ''})
    await send('PUT', `/queues/${v}/q`, {durable: true, arguments: {'x-max-length': 9}})
    const definition = (length: number) => ({
      durable: true,
      auto_delete: false,
      arguments: {'x-queue-type': 'classic', 'x-max-length': length},
    })
    const journal = {
      vhost,
      items: [{kind: 'queue', vhost, name: 'q', from: definition(5), to: definition(9)}],
      blockedUsers: [{user: 'patient', limit: 7}],
    }
    await send('PUT', '/global-parameters/rmqctl-replacing-0-00000000', {value: journal})
    await send('PUT', '/user-limits/patient/max-connections', {value: 3})
    const file = join(directory, 'since.json')
    writeFileSync(file, JSON.stringify({rmqctl: {vhost}, queues: [{name: 'q', arguments: {'x-max-length': 9}}]}))
    const apply = (...args: string[]) => runRmqctlInNewProcess(broker, ['apply', file, ...args], asRmqctl)
    expect(await apply(...readConfirmation(await apply()))).toMatchObject({exitCode: 0})
    expect((await send('GET', '/user-limits/patient'))[0].value).toEqual({'max-connections': 3})
    expect(JSON.stringify(await send('GET', '/global-parameters'))).not.toContain('rmqctl-replacing-0-')
  })

  it('blocks clients that would lose messages, and unblocks them afterwards', async () => {
    const vhost = 'in use'
    const v = e(vhost)
    await send('PUT', '/users/worker', {password: 's3cret', tags: ''})
    await send('PUT', '/user-limits/worker/max-connections', {value: 7})
    await createVhost(broker, vhost, ['guest', 'worker'])
    await send('PUT', `/queues/${v}/jobs`, {durable: true, arguments: {}})
    const client = new Worker(broker.amqpPort, vhost)
    await client.start()
    await waitForConsumers(broker, vhost, ['jobs'])
    const file = join(directory, 'jobs.json')
    writeFileSync(
      file,
      JSON.stringify({rmqctl: {vhost}, queues: [{name: 'jobs', arguments: {'x-max-length': 99_999}}]}),
    )
    const refused = await runRmqctlInNewProcess(broker, ['apply', '--replace', file], asRmqctl)
    // Advice follows once the statistics have the worker's publishes.
    expect([refused.exitCode, refused.stderr]).toEqual([
      2,
      expect.stringMatching(
        /^Error: nothing was changed: the plan needs --disconnect\.\n(The default exchange .*\n)?$/,
      ),
    ])
    const done = await runRmqctlInNewProcess(broker, ['apply', '--replace', '--disconnect', file], asRmqctl)
    expect([done.exitCode, done.stderr]).toEqual([0, ''])
    const targetCount = client.confirmed.length + 100
    await expect.poll(() => client.confirmed.length, {timeout: 60_000}).toBeGreaterThan(targetCount)
    await client.stop()
    expect((await send('GET', '/user-limits/worker'))[0].value).toEqual({'max-connections': 7})
    expect(client.reconnects).toBeGreaterThan(0)
    await expectNoLoss(broker, vhost, client)
  })

  it('disconnects a user only if its exclusive queues are empty', async ({onTestFinished}) => {
    const vhost = 'exclusive'
    await send('PUT', '/users/subscriber', {password: 's3cret', tags: ''})
    await createVhost(broker, vhost, ['guest', 'subscriber'])
    await send('PUT', `/queues/${vhost}/jobs`, {durable: true, arguments: {}})
    const connection = await amqp.connect(`amqp://subscriber:s3cret@127.0.0.1:${broker.amqpPort}/${vhost}`)
    connection.on('error', () => {})
    onTestFinished(() => connection.close().catch(() => {}))
    const channel = await connection.createConfirmChannel()
    await channel.assertQueue('events', {exclusive: true})
    const received: amqp.ConsumeMessage[] = []
    for (const name of ['jobs', 'events']) await channel.consume(name, (message) => message && received.push(message))
    for (const id of ['1', '2', '3']) channel.sendToQueue('events', Buffer.from(id))
    await channel.waitForConfirms()
    await waitForConsumers(broker, vhost, ['jobs', 'events'])
    const file = join(directory, 'exclusive.json')
    writeFileSync(file, JSON.stringify({rmqctl: {vhost}, queues: [{name: 'jobs', arguments: {'x-max-length': 99}}]}))
    const replace = () => runRmqctlInNewProcess(broker, ['apply', '--replace', '--disconnect', file], asRmqctl)

    expect(await replace()).toMatchObject({exitCode: 2, stdout: expect.stringContaining('subscription "events"')})
    expect(received).toHaveLength(3)
    channel.ackAll()
    // The queue handles this after the acknowledgements.
    await channel.checkQueue('events')
    expect(await replace()).toMatchObject({exitCode: 0})
  })
})

describe('convert_queues', {timeout: 120_000}, () => {
  it('unblocks clients if their virtual host is deleted midway', async () => {
    await send('PUT', '/users/worker', {password: 's3cret', tags: ''})
    await send('PUT', '/user-limits/worker/max-connections', {value: 7})
    await createVhost(broker, 'short', ['guest', 'worker'])
    await send('PUT', '/queues/short/jobs', {durable: true, arguments: {}})
    await fillQueueByExchange(broker, 'short', 'jobs', 20_000)
    const client = new Worker(broker.amqpPort, 'short')
    await client.start()
    await waitForConsumers(broker, 'short', ['jobs'])
    const convert = () =>
      runRmqctlInNewProcess(broker, ['convert_queues', '-p', 'short', '--disconnect', '--ignore-clients'], asRmqctl)
    const first = convert()
    const limit = async () => (await send('GET', '/user-limits/worker'))[0].value['max-connections']
    await expect.poll(limit, {interval: 20}).toBe(0)
    const stopped = client.stop()
    await send('DELETE', '/vhosts/short')
    await first
    expect(await convert()).toMatchObject({exitCode: 65, stderr: expect.stringContaining("'short' does not exist")})
    expect(await limit()).toBe(7)
    expect(JSON.stringify(await send('GET', '/global-parameters'))).not.toContain('rmqctl-')
    await stopped
  })
})

// Here, since it leaves a dead shovel in the status of 4.0.5.
describe('move_messages', {timeout: 120_000}, () => {
  it('loses nothing if the destination is deleted midway', async () => {
    const vhost = 'moving'
    const v = e(vhost)
    await createVhost(broker, vhost)
    for (const name of ['steady', 'leaving']) await send('PUT', `/queues/${v}/${name}`, {durable: true, arguments: {}})
    await fillQueueByExchange(broker, vhost, 'steady', 20_000)
    const consuming = await amqp.connect(`${broker.amqpUrl}/${v}`)
    const arrived: string[] = []
    await (await consuming.createChannel()).consume('leaving', (message) => arrived.push(`${message?.content}`), {
      noAck: true,
    })
    const moving = runRmqctlInNewProcess(broker, ['move_messages', '-p', vhost, 'steady', 'leaving'], asRmqctl)
    await expect.poll(() => arrived.length, {interval: 5}).toBeGreaterThanOrEqual(2000)
    const isGone = async () => (await callApi(broker, 'DELETE', `/queues/${v}/leaving?if-empty=true`)).status === 204
    while (!(await isGone()));
    const {exitCode, stderr} = await moving
    await consuming.close()
    const left = await drainQueue(broker, vhost, 'steady')
    const all = new Set([...arrived, ...left])
    expect({
      exitCode,
      stderr,
      left: left.length > 0,
      all: Array.from({length: 20_000}, (_, at) => `${at}`).filter((each) => !all.has(each)),
    }).toEqual({
      exitCode: 65,
      stderr: `Error: there is no queue 'leaving' in vhost '${vhost}'.\n`,
      left: true,
      all: [],
    })
  })
})
