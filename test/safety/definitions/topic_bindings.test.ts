// @versions 3.10.8 3.13.7 4.2.5

import {once} from 'node:events'
import {setTimeout as sleep} from 'node:timers/promises'
import {beforeAll, describe, expect, it, onTestFinished} from 'vitest'
import type {Broker} from '../../helpers/broker/index.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {findRunningPid} from '../../helpers/live/node_control.ts'
import {drainQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl, spawnRmqctl} from '../../helpers/live/tools.ts'
import {TcpProxy} from '../../helpers/tcp_proxy.ts'

/** Long enough for the broker to start on a request, or to notice that its connection is closed. */
const handlingTimeMs = 1500

let first: Broker
let second: Broker
beforeAll(async () => {
  const cluster = await startNodes(2)
  ;[first, second] = cluster.nodes as [Broker, Broker]
  return () => cluster.stop()
})

/** Freezes the other node when rmqctl first binds a queue to `amq.topic`, and kills rmqctl before the response. */
async function interruptBinding(args: string[]): Promise<void> {
  const proxy = new TcpProxy(first.managementPort)
  await proxy.open()
  onTestFinished(() => proxy.close())
  const pid = Number(findRunningPid(second))
  const frozen = new Promise<void>((resolve) => {
    proxy.onRequest = (request) => {
      if (!/^POST \/api\/(definitions|bindings\/\w+\/e\/amq\.topic)/.test(request)) return
      process.kill(pid, 'SIGSTOP')
      resolve()
    }
  })
  const child = spawnRmqctl({...first, url: proxy.url}, args, asRmqctl)
  expect(await Promise.race([frozen, once(child, 'exit')]), 'rmqctl has exited').toBeUndefined()
  await sleep(handlingTimeMs)
  child.kill('SIGKILL')
  proxy.close()
  await sleep(handlingTimeMs)
  process.kill(pid, 'SIGCONT')
}

async function expectRouted(vhost: string): Promise<void> {
  const message = {routing_key: 'paid', payload: 'later', payload_encoding: 'string', properties: {}}
  expect(await sendRequest(first, 'POST', `/exchanges/${vhost}/amq.topic/publish`, message)).toEqual({routed: true})
  expect(await drainQueue(first, vhost, 'orders')).toEqual(['later'])
}

it.each([
  ['resumed', []],
  ['aborted', ['--abort']],
])(
  'a topic binding still routes after a conversion that was killed while binding, and then %s',
  async (vhost, options) => {
    await createVhost(first, vhost)
    await sendRequest(first, 'PUT', `/queues/${vhost}/orders`, {durable: true})
    await sendRequest(first, 'POST', `/bindings/${vhost}/e/amq.topic/q/orders`, {routing_key: 'paid'})
    const command = ['convert_queues', '--vhost', vhost]
    await interruptBinding(command)

    expect(await runRmqctl(first, [...command, ...options], asRmqctl)).toMatchObject({exitCode: 0})
    await expectRouted(vhost)
  },
)

it('a topic binding routes after an apply that was killed while creating it, and then repeated', async () => {
  const vhost = 'applied'
  await createVhost(first, vhost)
  await sendRequest(first, 'PUT', `/queues/${vhost}/orders`, {durable: true})
  const bindings = [{vhost, source: 'amq.topic', destination: 'orders', routing_key: 'paid'}]
  const command = ['apply', writeDefinitionsFile(JSON.stringify({bindings}))]
  await interruptBinding(command)

  expect(await runRmqctl(first, command, asRmqctl)).toMatchObject({exitCode: 0})
  await expectRouted(vhost)
})

it('a topic binding still routes after a trace_tail of its key was killed while binding', async () => {
  const vhost = 'traced'
  await createVhost(first, vhost)
  await sendRequest(first, 'PUT', `/queues/${vhost}/orders`, {durable: true})
  await sendRequest(first, 'POST', `/bindings/${vhost}/e/amq.topic/q/orders`, {routing_key: 'paid'})
  await interruptBinding(['trace_tail', '--vhost', vhost, '--exchange', 'amq.topic:paid'])
  await sleep(handlingTimeMs)

  const queues: {name: string}[] = await sendRequest(first, 'GET', `/queues/${vhost}?columns=name&disable_stats=true`)
  const tap = queues.find(({name}) => name.startsWith('rmqctl-trace-'))
  // Otherwise it would expire after a minute.
  await sendRequest(first, 'DELETE', `/queues/${vhost}/${tap?.name}`)
  await expectRouted(vhost)
})

it('trace_tail refuses an administrator who may not read the exchange, although an import would not', async () => {
  const vhost = 'restricted'
  await createVhost(first, vhost)
  await sendRequest(first, 'PUT', `/permissions/${vhost}/guest`, {configure: '.*', write: '.*', read: '^rmqctl-'})
  const args = ['trace_tail', '--vhost', vhost, '--exchange', 'amq.topic:paid', '--timeout', '1']
  expect(await runRmqctl(first, args, asRmqctl)).toMatchObject({exitCode: 77})
  expect(await sendRequest(first, 'GET', `/bindings/${vhost}`)).toEqual([])
})

describe('after the response to a single binding was lost,', () => {
  const vhost = 'lost'
  const advice = `check that 'amq.topic' in vhost '${vhost}' routes the key`
  const tenant = {RMQCTL_USERNAME: 'tenant', RMQCTL_PASSWORD: 's3cret'}
  let hasKhepri: boolean
  beforeAll(async () => {
    const flags: {name: string; state: string}[] = await sendRequest(first, 'GET', '/feature-flags')
    hasKhepri = flags.some(({name, state}) => name === 'khepri_db' && state === 'enabled')
    await sendRequest(first, 'PUT', '/users/tenant', {password: tenant.RMQCTL_PASSWORD, tags: 'management'})
    await createVhost(first, vhost, ['guest', 'tenant'])
    await sendRequest(first, 'PUT', `/queues/${vhost}/orders`, {durable: true})
  })

  async function runWithLostResponse(args: string[], env = {}, write = /^POST \/api\/bindings/) {
    const proxy = new TcpProxy(first.managementPort)
    await proxy.open()
    let hasDropped = false
    proxy.onRequest = (request, dropResponse) => {
      if (hasDropped || !write.test(request)) return
      hasDropped = true
      dropResponse()
    }
    const outcome = await runRmqctl({...first, url: proxy.url}, args, {...asRmqctl, env}).finally(() => proxy.close())
    expect(hasDropped, outcome.stdout + outcome.stderr).toBe(true)
    return outcome
  }

  const declare = (source: string, key: string) => [
    'declare_binding',
    '-p',
    vhost,
    source,
    'orders',
    '--routing-key',
    key,
  ]

  it('declare_binding exits with 3 for a topic binding only with Mnesia', async () => {
    const {exitCode, stderr} = await runWithLostResponse(declare('amq.topic', 'a'))
    expect([exitCode, stderr.includes(advice)], stderr).toEqual(hasKhepri ? [0, false] : [3, true])
  })

  it('so does apply for a user who cannot import', async () => {
    const bindings = [{vhost, source: 'amq.topic', destination: 'orders', routing_key: 'c'}]
    const outcome = await runWithLostResponse(['apply', writeDefinitionsFile(JSON.stringify({bindings}))], tenant)
    expect([outcome.exitCode, (outcome.stdout + outcome.stderr).includes(advice)]).toEqual(
      hasKhepri ? [0, false] : [3, true],
    )
  })

  it('so does trace_tail for such a user', async () => {
    const args = ['trace_tail', '-p', vhost, '--exchange', 'amq.topic:f', '--timeout', '1']
    const outcome = await runWithLostResponse(args, tenant)
    expect([outcome.exitCode, outcome.stderr.includes(advice)]).toEqual(hasKhepri ? [0, false] : [3, true])
  })

  it('declare_binding also warns if it fails', async () => {
    const outcome = await runWithLostResponse([...declare('amq.topic', 'd'), '--retries', '0'], tenant)
    expect([outcome.exitCode, outcome.stderr.includes(`Warning: ${advice}`)]).toEqual([69, !hasKhepri])
  })

  it('declare_binding does not warn of a direct binding', async () => {
    expect(await runWithLostResponse(declare('amq.direct', 'e'), tenant)).toMatchObject({exitCode: 0, stderr: ''})
  })
})
