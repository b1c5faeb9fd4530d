// @versions 4.3

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {promisify} from 'node:util'
import amqp from 'amqplib'
import {afterAll, describe, expect, it} from 'vitest'
import {consumeConcurrently} from '../../../src/lib/parallel.ts'
import {callApi} from '../../helpers/broker/api.ts'
import {applySuggestion} from '../../helpers/live/doctor.ts'
import {FaultProxy, isLeaseRenewal, isWriteRequest} from '../../helpers/live/fault_proxy.ts'
import {drainQueue, fillQueueByExchange} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl, spawnRmqctl} from '../../helpers/live/tools.ts'
import {omitLasting} from './lasting_exchanges.ts'

const directory = mkdtempSync(join(tmpdir(), 'interrupted-'))
afterAll(async () => {
  rmSync(directory, {recursive: true})
  await callApi(broker, 'DELETE', '/vhosts/shop')
})

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const argv = ['convert_queues', '-p', 'shop']
const convert = () => runRmqctl(broker, argv, asRmqctl)
const numbers = Array.from({length: 50}, (_, at) => `${at}`)

/** All objects of a virtual host by their names, except those that a conversion adds, its bindings and its journals. */
async function readState(vhost = 'shop') {
  const journals: {value: {vhost?: string}}[] = await send('GET', '/global-parameters')
  return Promise.all([
    ...['queues', 'exchanges', 'policies', 'parameters/shovel'].map(async (path) => {
      const objects: {name: string}[] = await send('GET', `/${path}/${vhost}?columns=name&disable_stats=true`)
      return omitLasting(objects).filter(({name}) => name !== 'default-quorum')
    }),
    send('GET', `/bindings/${vhost}`).then(omitLasting),
    journals.filter(({value}) => value.vhost === vhost),
  ])
}

/** The statistics may still show a publisher, which would have to be blocked. */
const waitForNoClients = (vhost = 'shop') =>
  expect
    .poll(() => send('GET', `/vhosts/${vhost}/channels`), {timeout: 30_000, interval: 250})
    .not.toContainEqual(expect.objectContaining({user: broker.username}))

/** Makes one classic queue with messages and a binding. */
async function build(queueArguments = {}) {
  await createVhost(broker, 'shop')
  await send('PUT', '/queues/shop/jobs', {durable: true, arguments: queueArguments})
  await send('POST', '/bindings/shop/e/amq.topic/q/jobs', {routing_key: 'job.#'})
  await fillQueueByExchange(broker, 'shop', 'jobs', numbers.length)
  await waitForNoClients()
  return readState()
}

/** Publishes through the binding. @returns how many messages the broker has accepted */
async function publishLate(count: number, vhost = 'shop') {
  const connection = await amqp.connect(`${broker.amqpUrl}/${vhost}`)
  const channel = await connection.createConfirmChannel()
  const publish = promisify(channel.publish.bind(channel))
  let accepted = 0
  for (let index = 0; index < count; index++)
    await publish('amq.topic', 'job.late', Buffer.from('late'), {persistent: true}).then(
      () => accepted++,
      () => {},
    )
  await connection.close()
  await waitForNoClients(vhost)
  return accepted
}

async function listLeases(vhost = 'shop') {
  const all: {name: string}[] = await send('GET', `/queues/${vhost}?columns=name&disable_stats=true`)
  return all.filter(({name}) => name.startsWith('rmqctl-replacing-'))
}

/** Saves the seconds after which the broker would do the same. */
async function endLeases(vhost = 'shop') {
  for (const {name} of await listLeases(vhost)) await callApi(broker, 'DELETE', `/queues/${vhost}/${name}`)
}

/**
 * Returns a function that names each write of a run in a way that is the same in all runs, although the requests for
 * different queues come in any order: `PUT /api/global-parameters/rmqctl-replacing #3`.
 */
function createWriteNamer(vhost: string): (request: string) => string | undefined {
  const seen: string[] = []
  return (request) => {
    if (!isWriteRequest(request)) return undefined
    const name = request.replace(`/${vhost}`, '').replace(/(policies\/rmqctl-queue|rmqctl-(replacing|move))-.*/, '$1')
    seen.push(name)
    return `${name} #${seen.filter((each) => each === name).length}`
  }
}

/**
 * Converts a group that has a queue with messages, an empty one with a binding and an empty one without. If a write
 * matches, kills rmqctl after it, publishes through the bindings, and runs the command again.
 */
async function convertGroup(vhost: string, isTarget: (write: string) => boolean): Promise<void> {
  const args = ['convert_queues', '-p', vhost]
  const names = ['idle', 'jobs', 'unbound']
  await createVhost(broker, vhost)
  for (const name of names) await send('PUT', `/queues/${vhost}/${name}`, {durable: true})
  for (const name of ['idle', 'jobs'])
    await send('POST', `/bindings/${vhost}/e/amq.topic/q/${name}`, {routing_key: 'job.#'})
  await fillQueueByExchange(broker, vhost, 'jobs', numbers.length)
  await waitForNoClients(vhost)
  const before = await readState(vhost)
  const [wire, toName] = [new FaultProxy(), createWriteNamer(vhost)]
  const child = spawnRmqctl(await wire.proxy(broker), args, asRmqctl)
  const {request, outcome} = await wire.signalOnRequest(child, 'SIGKILL', (each) => {
    const write = toName(each)
    return write !== undefined && isTarget(write)
  })
  await outcome
  await publishLate(1, vhost)
  await endLeases(vhost)
  const {exitCode, stdout, stderr} = await (request ? runRmqctl(broker, args, asRmqctl) : outcome)
  expect(exitCode, `${request}: ${stderr}${stdout}`).toBe(0)
  expect(await readState(vhost), request).toEqual(before)
  for (const name of names) expect((await send('GET', `/queues/${vhost}/${name}`)).type, request).toBe('quorum')
  // Only what is published while two queues have the binding is duplicated.
  expect((await drainQueue(broker, vhost, 'jobs')).join(), request).toMatch(new RegExp(`^${numbers}(,late){1,2}$`))
  expect((await drainQueue(broker, vhost, 'idle')).join(), request).toMatch(/^late(,late)?$/)
  await send('DELETE', `/vhosts/${vhost}`)
}

describe('convert_queues', {timeout: 1_200_000}, () => {
  it('loses nothing and leaves nothing behind, at whichever request it is killed', async () => {
    const writes: string[] = []
    await convertGroup('whole', (write) => writes.push(write) === 0)
    expect(writes.length).toBeGreaterThan(30)
    const killedAt: string[] = []
    await consumeConcurrently([...writes.entries()], ([index, target]) =>
      convertGroup(`killed-${index}`, (write) => write === target && killedAt.push(write) > 0),
    )
    expect(killedAt.toSorted()).toEqual(writes.toSorted())
    expect(JSON.stringify(await send('GET', '/users?columns=name'))).not.toContain('rmqctl-')
  })

  for (const [when, createMatcher] of [
    [
      'is about to move the messages',
      () => (request: string) => request.startsWith('PUT /api/policies/shop/rmqctl-queue-'),
    ],
    [
      'renews its lease',
      (seen = 0) =>
        (request: string) =>
          isLeaseRenewal(request) && ++seen === 2,
    ],
  ] as const)
    it(`changes nothing more if it was suspended when it ${when}, and another run has done the work`, async () => {
      const before = await build()
      const wire = new FaultProxy()
      const child = spawnRmqctl(await wire.proxy(broker), argv, asRmqctl)
      const {outcome} = await wire.signalOnRequest(child, 'SIGSTOP', createMatcher())
      expect(await convert()).toMatchObject({exitCode: 0})
      child.kill('SIGCONT')
      const {stdout, stderr} = await outcome
      await endLeases()
      expect(await readState()).toEqual(before)
      expect(await drainQueue(broker, 'shop', 'jobs')).toEqual(numbers)
      expect(stdout + stderr).toContain('another run may have taken over')
    })

  it('is found by doctor while it is suspended, and resumes if no other run has taken over', async () => {
    const before = await build()
    const wire = new FaultProxy()
    const child = spawnRmqctl(await wire.proxy(broker), argv, asRmqctl)
    const {outcome} = await wire.signalOnRequest(child, 'SIGSTOP', (request) =>
      request.startsWith('DELETE /api/queues/shop/jobs'),
    )
    await expect.poll(() => listLeases(), {interval: 500}).toEqual([])
    expect(await runRmqctl(broker, ['doctor'], asRmqctl)).toMatchObject({
      exitCode: 69,
      stdout: expect.stringMatching(/^stuck +vhost "shop" is partially changed, .* replacing "jobs"/m),
    })
    child.kill('SIGCONT')
    expect(await outcome).toMatchObject({exitCode: 0})
    expect(await readState()).toEqual(before)
    expect(await drainQueue(broker, 'shop', 'jobs')).toEqual(numbers)
  })
})

describe('messages that arrive between two runs', () => {
  /** Kills a command when the temporary queue has the binding. */
  async function interrupt(args: string[]) {
    const wire = new FaultProxy()
    const child = spawnRmqctl(await wire.proxy(broker), args, asRmqctl)
    const {request, outcome} = await wire.signalOnRequest(child, 'SIGKILL', (each) =>
      each.startsWith('DELETE /api/bindings/'),
    )
    expect(request, (await outcome).stderr).toBeDefined()
    await endLeases()
  }

  it('prevent the replacement of a queue by one that lacks the capacity for them', async () => {
    const before = await build()
    const file = join(directory, 'short.json')
    writeFileSync(file, JSON.stringify({queues: [{vhost: 'shop', name: 'jobs', arguments: {'x-max-length': 55}}]}))
    await interrupt(['apply', '--replace', file])
    await publishLate(10)
    expect(await runRmqctl(broker, ['apply', '--replace', file], asRmqctl)).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining("the new 'jobs' keeps at most 55 messages and would drop 5 of 60"),
    })
    expect(await readState()).toEqual(before)
    expect(await drainQueue(broker, 'shop', 'jobs')).toEqual([...numbers, ...Array(10).fill('late')])
  })

  it('are named by doctor if the new queue refuses them', async () => {
    await build()
    const file = join(directory, 'refusing.json')
    const queueArguments = {'x-max-length': 55, 'x-overflow': 'reject-publish'}
    writeFileSync(file, JSON.stringify({queues: [{vhost: 'shop', name: 'jobs', arguments: queueArguments}]}))
    await interrupt(['apply', '--replace', file])
    await publishLate(10)
    expect((await runRmqctl(broker, ['apply', '--replace', file], asRmqctl)).stderr).toContain('5 are still in')
    const examine = async () => (await runRmqctl(broker, ['doctor'], asRmqctl)).stdout
    await expect
      .poll(examine, {timeout: 30_000, interval: 1000})
      .toMatch(/^stuck +queue "jobs" .* still holds 5 messages/m)
    const first = await drainQueue(broker, 'shop', 'jobs')
    await applySuggestion(broker, 'messages-in-temporary-queue')
    expect([...first, ...(await drainQueue(broker, 'shop', 'jobs'))]).toEqual([...numbers, ...Array(10).fill('late')])
  })

  it('displace no others if the queue would have refused them', async () => {
    await build({'x-overflow': 'reject-publish'})
    await send('PUT', '/operator-policies/shop/short', {pattern: '.*', definition: {'max-length': 55}})
    await interrupt(argv)
    const accepted = await publishLate(20)
    expect(accepted).toBeLessThan(20)
    await send('DELETE', '/operator-policies/shop/short')
    expect(await convert()).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, 'shop', 'jobs')).toEqual([...numbers, ...Array(accepted).fill('late')])
  })
})
