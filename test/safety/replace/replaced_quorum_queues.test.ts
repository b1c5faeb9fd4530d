// @versions 3.13.7 4.2.5 4.3

import {beforeAll, describe, expect, it} from 'vitest'

import {generateMoveName} from '../../../src/operations/temporary.ts'
import type {Broker} from '../../helpers/broker/index.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {ids, runUntil, startConsumer} from '../../helpers/live/interruptions.ts'
import {clusterPollOptions} from '../../helpers/live/nodes.ts'
import {drainQueue, fillQueueByExchange, requeueHead} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

let broker: Broker
beforeAll(async () => {
  const node = await startNode()
  broker = node
  return node.stop
})

const policy = {pattern: '^orders$', 'apply-to': 'queues', priority: 0, definition: {'delivery-limit': 1}}

/** Creates a queue whose consumer has the last delivery of each message. @returns the command that replaces it */
async function createQueue(vhost: string, args = {}): Promise<string[]> {
  await sendRequest(broker, 'PUT', `/users/${vhost}`, {password: 's3cret', tags: ''})
  await createVhost(broker, vhost, ['guest', vhost])
  await sendRequest(broker, 'PUT', `/policies/${vhost}/limit`, policy)
  await sendRequest(broker, 'PUT', `/queues/${vhost}/orders`, {
    durable: true,
    arguments: {'x-queue-type': 'quorum', ...args},
  })
  await fillQueueByExchange(broker, vhost, 'orders', ids.length)
  await requeueHead(broker, vhost, 'orders', ids.length, 1)
  await startConsumer(broker, vhost, vhost, 's3cret')
  const queues = [{vhost, name: 'orders', type: 'quorum', arguments: {...args, 'x-note': 'new'}}]
  return ['apply', writeDefinitionsFile(JSON.stringify({queues})), '--replace', '--disconnect']
}

async function expectIntact(vhost: string): Promise<void> {
  expect((await drainQueue(broker, vhost, 'orders')).sort()).toEqual([...ids].sort())
  expect(await sendRequest(broker, 'GET', `/policies/${vhost}`)).toMatchObject([policy])
}

describe('a quorum queue whose messages are at its delivery limit', () => {
  it('keeps them when it is replaced', async () => {
    expect(await runRmqctl(broker, await createQueue('replaced'), asRmqctl)).toMatchObject({exitCode: 0})
    await expectIntact('replaced')
  })

  it('keeps them when its replacement is killed and aborted', async () => {
    await runUntil(broker, await createQueue('aborted'), /^PUT \/api\/exchanges\/.*-out/, (kill) => kill())
    expect(await runRmqctl(broker, ['apply', '--abort'], asRmqctl)).toMatchObject({exitCode: 0})
    await expectIntact('aborted')
  })

  it('keeps them when its replacement is killed and run again', async () => {
    const args = await createQueue('resumed')
    await runUntil(broker, args, /^PUT \/api\/exchanges\/.*-out/, (kill) => kill())
    expect(await runRmqctl(broker, args, asRmqctl)).toMatchObject({exitCode: 0})
    await expectIntact('resumed')
  })

  it('is protected from a destructive policy that a temporary policy overrides for now', async () => {
    const vhost = 'masked'
    await createQueue(vhost)
    const copy = {...policy, priority: 1, definition: {'delivery-limit': 1_000_000}}
    await sendRequest(broker, 'PUT', `/policies/${vhost}/${generateMoveName({vhost, name: 'orders'})}`, copy)
    const policies = [{...policy, vhost, name: 'limit', definition: {...policy.definition, 'max-length': 1}}]
    const {exitCode, stderr} = await runRmqctl(
      broker,
      ['apply', writeDefinitionsFile(JSON.stringify({policies}))],
      asRmqctl,
    )
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining('--allow-data-loss')])
  })

  it('is replaced if an argument sets the limit, and a dead-letter queue keeps them', async () => {
    const vhost = 'dead-lettered'
    const args = await createQueue(vhost, {
      'x-delivery-limit': 1,
      'x-dead-letter-exchange': '',
      'x-dead-letter-routing-key': 'dead',
    })
    await sendRequest(broker, 'PUT', `/queues/${vhost}/dead`, {durable: true})
    expect(await runRmqctl(broker, args, asRmqctl)).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining("go to 'dead'"),
    })
    const kept = [...(await drainQueue(broker, vhost, 'orders')), ...(await drainQueue(broker, vhost, 'dead'))]
    expect(kept.sort()).toEqual([...ids].sort())
  })

  it('is not replaced if an argument sets the limit', async () => {
    const args = await createQueue('refused', {'x-delivery-limit': 1})
    // Until the queue's tick reports its messages, only the check after the plan finds them.
    const listQueues = () => sendRequest(broker, 'GET', '/queues/refused?disable_stats=true&enable_queue_totals=true')
    await expect.poll(listQueues, clusterPollOptions).toMatchObject([{messages: ids.length}])
    const {exitCode, stdout} = await runRmqctl(broker, args, asRmqctl)
    expect([exitCode, stdout]).toEqual([2, expect.stringContaining('which cannot be raised')])
    expect(await sendRequest(broker, 'GET', '/consumers/refused')).toHaveLength(1)
  })
})
