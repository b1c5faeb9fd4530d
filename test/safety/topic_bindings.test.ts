import {once} from 'node:events'
import {setTimeout as sleep} from 'node:timers/promises'
import {beforeAll, expect, it, onTestFinished} from 'vitest'
import type {Broker} from '../helpers/broker/index.js'
import {writeDefinitionsFile} from '../helpers/definitions_file.js'
import {startNodes} from '../helpers/live/dedicated_brokers.js'
import {findRunningPid} from '../helpers/live/node_control.js'
import {drainQueue} from '../helpers/live/queue_messages.js'
import {createVhost, sendRequest} from '../helpers/live/requests.js'
import {asRmqctl, runRmqctl, spawnRmqctl} from '../helpers/live/tools.js'
import {TcpProxy} from '../helpers/tcp_proxy.js'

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
