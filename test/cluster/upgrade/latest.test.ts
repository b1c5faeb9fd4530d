// @versions 4.3
// It needs a newer version in RMQCTL_TEST_RABBITMQ.

import amqp from 'amqplib'
import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'
import type {Broker} from '../../helpers/broker/index.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'
import {ids, UpgradeFixture} from './upgrade_fixture.ts'

// The tests are the steps of one upgrade, so each needs those before it.
describe.runIf(isVersionAtLeast('4.4.1'))('three nodes from 4.2.5 to the latest release', {timeout: 600_000}, () => {
  const target = inject('version')
  let upgrade: UpgradeFixture

  beforeAll(async () => {
    upgrade = new UpgradeFixture(await startNodes(3, {version: '4.2.5'}))
  })
  afterAll(() => upgrade?.end())

  const declareQuorumQueue = (name: string, size: number) =>
    upgrade.request('PUT', `/queues/shop/${name}`, {
      durable: true,
      arguments: {'x-queue-type': 'quorum', 'x-quorum-initial-group-size': size},
    })

  /** Opens 300 channels on one connection, and keeps them open during `action`. */
  async function withManyChannels({amqpUrl}: Broker, action?: () => Promise<unknown>): Promise<void> {
    const connection = await amqp.connect(amqpUrl, {noDelay: true})
    try {
      for (let count = 0; count < 300; count++) await connection.createChannel()
      await action?.()
    } finally {
      await connection.close()
    }
  }

  it('warns of the channel limit, and refuses while a connection is above it', async () => {
    expect(await upgrade.predict(target)).toMatchObject({exitCode: 0})
    upgrade.predicted('possible-channel-max')
    await withManyChannels(upgrade.node, async () => {
      expect(await upgrade.predict(target, 'channel-max')).toMatchObject({exitCode: 69})
    })
  })

  it('upgrades one node after the other, and keeps the messages', async () => {
    await createVhost(upgrade.node, 'shop')
    await declareQuorumQueue('orders', 3)
    await fillQueue(upgrade.node, 'shop', 'orders', ids.length)
    upgrade.addSettings(upgrade.cluster.nodes[1] as Broker, 'channel_max = 2048')
    await upgrade.upgrade(target, ...upgrade.cluster.nodes)
    expect(await runRmqctl(upgrade.node, ['enable_feature_flag', 'all'])).toMatchObject({exitCode: 0})
    expect(await drainQueue(upgrade.node, 'shop', 'orders')).toEqual(ids)
  })

  it('refuses many channels, except with the suggested setting', async () => {
    upgrade.predicted('channel-max')
    await expect(withManyChannels(upgrade.node)).rejects.toThrow('No channels left')
    await withManyChannels(upgrade.cluster.nodes[1] as Broker)
  })

  it('does not pass the quorum check for a monitoring user who cannot see the critical queue', async () => {
    await declareQuorumQueue('pair', 2)
    await upgrade.request('PUT', '/users/watch', {password: 's3cret', tags: 'monitoring'})
    const env = {RMQCTL_USERNAME: 'watch', RMQCTL_PASSWORD: 's3cret'}
    const check = () => runRmqctl(upgrade.node, ['diagnostics', 'check_if_node_is_quorum_critical'], {...asRmqctl, env})
    expect(await check()).toMatchObject({exitCode: 77, stderr: expect.stringContaining("'shop'")})
    await runRmqctl(upgrade.node, ['set_permissions_globally', 'watch', '^$', '^$', '^$'])
    expect(await check()).toMatchObject({exitCode: 69, stderr: expect.stringContaining("'pair'")})
    await upgrade.request('DELETE', '/queues/shop/pair')
    expect(await check()).toMatchObject({exitCode: 0})
  })
})
