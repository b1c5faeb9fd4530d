// @versions 3.13.7 4.2.5

import {describe, expect, it, onTestFinished} from 'vitest'

import {countBy} from '../../src/lib/collections.ts'
import {callApi} from '../helpers/broker/api.ts'
import type {Broker} from '../helpers/broker/index.ts'
import {writeDefinitionsFile} from '../helpers/definitions_file.ts'
import {drainQueue, fillQueueByExchange} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {getSharedCluster} from '../helpers/live/shared_cluster.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

const {nodes} = await getSharedCluster()
const [first, second, third] = nodes as [Broker, Broker, Broker]

/** Creates a virtual host with a classic queue on each of the given nodes: `q0`, `q1` and so on. */
async function createQueues(vhost: string, hosts: Broker[]): Promise<void> {
  await createVhost(first, vhost)
  onTestFinished(async () => void (await callApi(first, 'DELETE', `/vhosts/${vhost}`)))
  for (const [index, host] of hosts.entries()) {
    await sendRequest(host, 'PUT', `/queues/${vhost}/q${index}`, {durable: true})
    await sendRequest(host, 'POST', `/bindings/${vhost}/e/amq.fanout/q/q${index}`, {})
  }
}

async function expectSuccess(...args: string[]): Promise<void> {
  const {exitCode, stdout, stderr} = await runRmqctl(first, args, asRmqctl)
  expect(exitCode, stdout + stderr).toBe(0)
}

const listQueues = (vhost: string): Promise<{node: string; arguments: object}[]> =>
  sendRequest(first, 'GET', `/queues/${vhost}?disable_stats=true`)

const countLeaders = async (vhost: string) => Object.fromEntries(countBy(await listQueues(vhost), ({node}) => node))

describe('replaced queues', {timeout: 180_000}, () => {
  it('have their leaders on all nodes, without another argument', async () => {
    await createQueues('spread', Array(9).fill(first))
    await fillQueueByExchange(first, 'spread', 'q4', 3)
    await expect.poll(() => sendRequest(first, 'GET', '/vhosts/spread/channels'), {timeout: 30_000}).toEqual([])
    await expectSuccess('convert_queues', '-p', 'spread')
    expect(await countLeaders('spread')).toEqual({[first.node]: 3, [second.node]: 3, [third.node]: 3})
    for (const queue of await listQueues('spread')) expect(queue.arguments).toEqual({'x-queue-type': 'quorum'})
    expect(await drainQueue(first, 'spread', 'q4')).toEqual(['0', '1', '2'])
  })

  it('are spread too if each is converted by a separate command', async () => {
    await createQueues('single', [first, first, first])
    for (const name of ['q0', 'q1', 'q2']) await expectSuccess('convert_queues', '-p', 'single', name)
    expect(await countLeaders('single')).toEqual({[first.node]: 1, [second.node]: 1, [third.node]: 1})
  })

  it('stay on their nodes if they stay classic', async () => {
    await createQueues('classic', [first, second, third])
    const queues = ['q0', 'q1', 'q2'].map((name) => ({name, arguments: {'x-max-length': 100}}))
    await expectSuccess('apply', '-p', 'classic', '--replace', writeDefinitionsFile(JSON.stringify({queues})))
    expect(await listQueues('classic')).toMatchObject(nodes.map(({node}) => ({node, arguments: {'x-max-length': 100}})))
  })
})

describe('created quorum queues', {timeout: 180_000}, () => {
  it('have their leaders on all nodes', async () => {
    await createQueues('created', [])
    const queues = Array.from({length: 9}, (_, index) => ({name: `q${index}`, type: 'quorum'}))
    await expectSuccess('apply', '-p', 'created', writeDefinitionsFile(JSON.stringify({queues})))
    expect(await countLeaders('created')).toEqual({[first.node]: 3, [second.node]: 3, [third.node]: 3})
  })
})
