// @versions 3.13.7
// It runs once, and chooses the versions of its brokers itself.

import {afterAll, beforeAll, describe, expect, it} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'
import type {Broker} from '../../helpers/broker/index.ts'
import {openAmqp10, sendAmqp10} from '../../helpers/live/amqp10_client.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {runCtl} from '../../helpers/live/nodes.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {eventually, ids, UpgradeFixture} from './upgrade_fixture.ts'

// The tests are the steps of one upgrade, so each needs those before it. A new cluster of 4.2 would use Khepri already.
describe('check_upgrade for two nodes, from 4.1.3 to 4.3', {timeout: 400_000}, () => {
  let upgrade: UpgradeFixture
  let mq1: Broker
  let mq2: Broker

  beforeAll(async () => {
    upgrade = new UpgradeFixture(await startNodes(2, {version: '4.1.3'}))
    ;[mq1, mq2] = upgrade.cluster.nodes as [Broker, Broker]
    for (const queue of ['orders', 'amqp10']) await upgrade.request('PUT', `/queues/%2F/${queue}`, {durable: true})
    await fillQueue(mq1, '/', 'orders', ids.length)
  }, 400_000)
  afterAll(() => upgrade?.end())

  async function sendWithoutHeader(payload: string, count: number) {
    const socket = await openAmqp10(mq1.amqpPort, 'sender')
    await sendAmqp10(socket, '/queues/amqp10', payload)
    const channel = await upgrade.openChannel('%2F')
    await eventually(async () => expect(await channel.checkQueue('amqp10')).toMatchObject({messageCount: count}))
    return socket
  }

  it('loses AMQP 1.0 messages without a header in a restart from 4.2.5 on', async () => {
    await sendWithoutHeader('sent to 4.1.3', 1)
    await upgrade.predict('4.2', 'amqp-1.0-durability')
    expect(upgrade.predicted('amqp-1.0-durability')).toMatchObject([{clients: [{name: 'sender'}]}])
    await upgrade.upgrade('4.2.5', mq2, mq1)
    await sendWithoutHeader('sent to 4.2.5', 2)
    await upgrade.upgrade('4.2.5', mq1)
    expect(await drainQueue(mq1, '/', 'amqp10')).toEqual(['sent to 4.1.3'])
  })

  it('turns a RAM node into a disc node with the suggested commands', async () => {
    await upgrade.changeNodeType(mq2, 'ram')
    await upgrade.predict('4.3', 'ram-nodes')
    expect(await upgrade.followAdvice('ram-nodes')).toContain('change_cluster_node_type')
    await upgrade.changeNodeType(mq2, 'disc')
    await eventually(async () => expect(await upgrade.find('ram-nodes')).toEqual([]))
  })

  it('boots both nodes with 4.3', async () => {
    // In rabbitmq.conf, it would pause one node while the other is upgraded.
    await runCtl(mq1, 'eval', 'application:set_env(rabbit, cluster_partition_handling, pause_minority).')
    await upgrade.predict('4.3', 'partition-handling')
    await runCtl(mq1, 'eval', 'application:set_env(rabbit, cluster_partition_handling, ignore).')
    upgrade.addSettings(mq1, 'cluster_partition_handling = pause_minority')
    await upgrade.upgrade('4.3', mq2, mq1)
  })

  it('keeps serving clients in the minority, but creates no queue', async () => {
    upgrade.predicted('partition-handling')
    upgrade.predicted('two-node-cluster')
    await upgrade.followAdvice('two-node-cluster')
    await upgrade.stop(mq2)
    const {status} = await callApi(mq1, 'PUT', '/queues/%2F/new', {durable: true})
    expect(status).toBeGreaterThanOrEqual(400)
    expect(await drainQueue(mq1, '/', 'orders')).toEqual(ids)
  })
})
