// @versions 3.10.8 3.13.7 4.2.5

import {afterAll, beforeAll, describe, expect, inject, it, onTestFinished} from 'vitest'

import type {Broker, Cluster} from '../helpers/broker/index.ts'
import {writeDefinitionsFile} from '../helpers/definitions_file.ts'
import {InterceptingProxy} from '../helpers/intercepting_proxy.ts'
import {startNode, startNodes} from '../helpers/live/dedicated_brokers.ts'
import {clusterPollOptions, runCtl} from '../helpers/live/nodes.ts'
import {drainQueue, fillQueueByExchange} from '../helpers/live/queue_messages.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

/** The other versions of this file use Mnesia. */
const usesKhepri = inject('version') === '4.2.5'

let cluster: Cluster
let mq1: Broker
let mq2: Broker
let mq3: Broker

beforeAll(async () => {
  cluster = await startNodes(3)
  ;[mq1, mq2, mq3] = cluster.nodes as [Broker, Broker, Broker]
}, 600_000)
afterAll(() => cluster?.stop(), 120_000)

const countRunning = async (node: Broker): Promise<number> =>
  (await sendRequest(node, 'GET', '/nodes?disable_stats=true')).filter(({running}: {running: boolean}) => running)
    .length

const evalForPeers = (expression: string) =>
  runCtl(mq3, 'eval', `[${expression} || N <- ['${mq1.node}', '${mq2.node}']].`)

/** Disconnects the third node from its peers, and keeps it from reconnecting. */
async function isolate(): Promise<void> {
  await evalForPeers('{erlang:set_cookie(N, wrong), erlang:disconnect_node(N)}')
  await expect.poll(() => countRunning(mq3), clusterPollOptions).toBe(1)
}

/** Reconnects the third node. With Mnesia, the partition lasts until one side is restarted. */
async function reconnect(): Promise<void> {
  await evalForPeers('{erlang:set_cookie(N, erlang:get_cookie()), net_adm:ping(N)}')
  const listPids = (node: Broker) => sendRequest(node, 'GET', '/nodes?columns=os_pid')
  const allPids = cluster.nodes.map(() => ({os_pid: expect.any(String)}))
  for (const node of [mq1, mq3]) await expect.poll(() => listPids(node), clusterPollOptions).toEqual(allPids)
}

/** Returns a URL of the third node, at which `cause` runs between the first write and its response. */
function interruptFirstWrite(cause: () => Promise<void>): Promise<string> {
  const proxy = new InterceptingProxy(mq3.url)
  onTestFinished(proxy.close)
  let interruption: Promise<void> | undefined
  return proxy.http(async (request, response) => {
    const {status, headers, body} = await proxy.forward(request)
    if (request.method !== 'GET') interruption ??= cause()
    await interruption
    response.writeHead(status, headers).end(body)
  })
}

const run = (node: Broker, ...args: string[]) => runRmqctl(node, args, asRmqctl)

const applyExchange = (node: Broker, name: string, ...args: string[]) =>
  run(node, 'apply', writeDefinitionsFile(`exchanges: [{name: ${name}, vhost: /, type: fanout}]`), ...args)

const hasExchange = async (node: Broker, name: string): Promise<boolean> =>
  (await sendRequest(node, 'GET', '/exchanges/%2F')).some((exchange: {name: string}) => exchange.name === name)

// Each test needs those before it.
describe.runIf(!usesKhepri)('a network partition with Mnesia', {timeout: 600_000}, () => {
  const refusal = {exitCode: 69, stderr: expect.stringMatching(/nothing was changed: .*a network partition separates/)}

  it.each([
    ['password', 'password: s3cret-2, tags: [administrator]'],
    ['password hash', `password_hash: ${Buffer.alloc(36).toString('base64')}, tags: [administrator]`],
    ['tags', 'password: s3cret-1, tags: [management]'],
  ])('is not suspected because apply changes its own %s', async (_, fields) => {
    await sendRequest(mq1, 'PUT', '/users/ci', {password: 's3cret-1', tags: 'administrator'})
    const file = writeDefinitionsFile(`users: [{name: ci, ${fields}}]`)
    const env = {RMQCTL_URL: mq1.url.replace('//', '//ci:s3cret-1@')}
    expect(await runRmqctl(mq1, ['apply', file], {...asRmqctl, env})).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('1 changed'),
      stderr: expect.not.stringContaining('partition'),
    })
  })

  it('makes apply exit with 3 if its node loses the majority meanwhile', async () => {
    for (const queue of ['source', 'destination'])
      await sendRequest(mq3, 'PUT', `/queues/%2F/${queue}`, {durable: true})
    await fillQueueByExchange(mq3, '/', 'source', 3, {persistent: true})
    expect(await applyExchange(mq3, 'first', '--url', await interruptFirstWrite(isolate))).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining(`its changes may be lost: ${mq3.node} cannot reach`),
    })
  })

  it('does not affect the majority while the other node appears to be down', async () => {
    await expect.poll(() => countRunning(mq1), clusterPollOptions).toBe(2)
    expect(await applyExchange(mq1, 'majority')).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('causes only a warning on the isolated node, whose peers may be stopped', async () => {
    expect(await applyExchange(mq3, 'isolated')).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('If the cause is a network partition, changes may be lost'),
    })
  })

  it('makes apply exit with 3 if the nodes meet again meanwhile, also if it has changed its own password', async () => {
    await sendRequest(mq3, 'PUT', '/users/ci', {password: 's3cret-1', tags: 'administrator'})
    const file = writeDefinitionsFile(
      'users: [{name: ci, password: s3cret-2, tags: [administrator]}]\nexchanges: [{name: discarded, vhost: /, type: fanout}]',
    )
    await sendRequest(mq3, 'PUT', '/permissions/%2F/ci', {configure: '.*', write: '.*', read: '.*'})
    const env = {RMQCTL_URL: (await interruptFirstWrite(reconnect)).replace('//', '//ci:s3cret-1@')}
    expect(await runRmqctl(mq3, ['apply', file], {...asRmqctl, env})).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining(`its changes may be lost: a network partition separates ${mq3.node} from`),
    })
  })

  it('prevents plans, moves and migrations on both sides', async () => {
    const peer = await startNode()
    onTestFinished(() => peer.stop(), 120_000)
    for (const node of [mq1, mq3]) {
      expect(await applyExchange(node, 'refused')).toMatchObject(refusal)
      expect(await run(node, 'convert_queues')).toMatchObject(refusal)
      expect(await run(node, 'move_messages', 'source', 'destination')).toMatchObject(refusal)
      expect(await run(node, 'migrate', 'start', '--from', peer.url)).toMatchObject(refusal)
      expect(await run(peer, 'migrate', 'start', '--from', node.url)).toMatchObject(refusal)
      expect(await hasExchange(node, 'refused')).toBe(false)
    }
  })

  it('prevents nothing as soon as one side is stopped', async () => {
    await runCtl(mq3, 'stop_app')
    expect(await applyExchange(mq1, 'stopped')).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('discards the changes of the restarted side, which another run restores', async () => {
    await runCtl(mq3, 'start_app')
    expect(await hasExchange(mq3, 'discarded')).toBe(false)
    expect(await applyExchange(mq3, 'discarded')).toMatchObject({exitCode: 0, stderr: ''})
    expect(await hasExchange(mq1, 'discarded')).toBe(true)
    expect(await run(mq3, 'move_messages', 'source', 'destination')).toMatchObject({exitCode: 0})
    expect(await drainQueue(mq3, '/', 'destination')).toEqual(['0', '1', '2'])
  })
})

describe.runIf(usesKhepri)('a network partition with Khepri', {timeout: 600_000}, () => {
  it('does not fail apply after its change was committed', async () => {
    expect(await applyExchange(mq3, 'committed', '--url', await interruptFirstWrite(isolate))).toMatchObject({
      exitCode: 0,
      stderr: expect.not.stringContaining('partition'),
    })
    await reconnect()
    for (const node of cluster.nodes) await expect.poll(() => hasExchange(node, 'committed')).toBe(true)
  })
})
