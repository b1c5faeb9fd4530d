// @versions 3.13.7
// It runs once, and chooses the versions of its brokers itself.

import {afterAll, beforeAll, describe, expect, it} from 'vitest'
import type {Broker} from '../../helpers/broker/index.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {drainQueue, fillQueueByExchange} from '../../helpers/live/queue_messages.ts'
import {createVhost} from '../../helpers/live/requests.ts'
import {eventually, ids, listNames, UpgradeFixture} from './upgrade_fixture.ts'

const ttl = {'message-ttl': 86_400_000}

// The tests are the steps of one upgrade, so each needs those before it. All queues have their leader on mq1.
describe('check_upgrade for three nodes, from 3.13.7 to 4.3', {timeout: 400_000}, () => {
  let upgrade: UpgradeFixture
  let mq1: Broker
  let mq2: Broker
  let mq3: Broker

  /** `shop` follows the advice, `legacy` does not, and `celery` is converted regardless of its clients. */
  const mirroredQueues = {shop: ['emails', 'invoices'], legacy: ['reports'], celery: ['tasks']}

  const declareQuorumQueue = (vhost: string, queue: string, size: number) =>
    upgrade.request('PUT', `/queues/${vhost}/${queue}`, {
      durable: true,
      arguments: {'x-queue-type': 'quorum', 'x-quorum-initial-group-size': size},
    })

  async function consumeWithGlobalPrefetch() {
    const channel = await upgrade.openChannel('celery', {user: 'celery'})
    await channel.prefetch(4, true)
    await channel.consume('tasks', () => {})
  }

  /** Publishes to quorum queues, and returns those that confirm. One without a majority may never respond. */
  async function listConfirming(queues: string[], healthyQueue: string): Promise<string[]> {
    const confirming: string[] = []
    for (const queue of queues) {
      const channel = await upgrade.openChannel('%2F')
      channel.sendToQueue(queue, Buffer.from('x'), {}, (error) => error || confirming.push(queue))
    }
    await fillQueueByExchange(mq2, '/', healthyQueue, 2000)
    return confirming
  }

  const isReachable = async (vhost: string, queue: string) =>
    (await upgrade.openChannel(vhost)).checkQueue(queue).then(
      () => true,
      () => false,
    )

  beforeAll(async () => {
    upgrade = new UpgradeFixture(await startNodes(3, {version: '3.13.7'}))
    ;[mq1, mq2, mq3] = upgrade.cluster.nodes as [Broker, Broker, Broker]
    for (const [vhost, queues] of Object.entries(mirroredQueues)) {
      await createVhost(mq1, vhost)
      await upgrade.addUser(vhost, vhost)
      for (const queue of queues) {
        await upgrade.request('PUT', `/queues/${vhost}/${queue}`, {durable: true})
        await fillQueueByExchange(mq1, vhost, queue, ids.length)
      }
      await upgrade.request('PUT', `/policies/${vhost}/ha`, {
        pattern: '.*',
        'apply-to': 'queues',
        definition: {'ha-mode': 'all', ...(vhost === 'shop' && ttl)},
      })
    }
    await declareQuorumQueue('%2F', 'one', 1)
    await declareQuorumQueue('%2F', 'two', 2)
    await declareQuorumQueue('%2F', 'three', 3)
    upgrade.node = mq2
    await (await upgrade.openChannel('shop', {user: 'shop'})).consume('emails', () => {})
    await consumeWithGlobalPrefetch()
  }, 400_000)
  afterAll(() => upgrade?.end())

  it('names the application that the broker reports to use global QoS', async () => {
    await upgrade.predict('4.3', 'global-prefetch')
    expect(upgrade.predicted('global-prefetch')).toMatchObject([{clients: [{name: 'celery'}]}])
  })

  it('synchronises every queue with the suggested commands', async () => {
    await upgrade.predict('4.2', 'global-prefetch-on-mirrored-queues')
    await eventually(async () => expect(await upgrade.find('unsynchronised-mirrors')).toHaveLength(4))
    await upgrade.predict('4.2')
    for (const vhost of ['shop', 'celery']) await upgrade.followAdvice('unsynchronised-mirrors', vhost)
    await eventually(async () => expect(listNames(await upgrade.find('unsynchronised-mirrors'))).toEqual(['reports']))
  })

  it('converts mirrored queues that have a consumer with the suggested command, and keeps their policy', async () => {
    expect(upgrade.predicted('inapplicable-policies')).toMatchObject([{objects: [{vhost: 'shop', name: 'ha'}]}])
    expect(await upgrade.followAdvice('inapplicable-policies')).toContain('ha-quorum')
    expect(listNames(upgrade.predicted('mirrored-queues'))).toEqual(['tasks', 'reports', 'emails', 'invoices'])
    await upgrade.followAdvice('mirrored-queues', 'shop')
    expect(listNames(await upgrade.find('mirrored-queues'))).toEqual(['tasks', 'reports'])
    expect(await upgrade.find('inapplicable-policies')).toEqual([])
    await eventually(async () =>
      expect(await upgrade.request('GET', '/queues/shop/emails')).toMatchObject({policy: 'ha-quorum'}),
    )
    expect(upgrade.predicted('global-prefetch-on-mirrored-queues')).toMatchObject([{clients: [{name: 'celery'}]}])
    await upgrade.runInShell('rmqctl convert_queues -p celery --disconnect --ignore-clients')
  })

  it('does not suggest to remove mirroring while a queue would get a length limit', async () => {
    await upgrade.request('PUT', '/policies/legacy/limit', {pattern: '.*', priority: -1, definition: {'max-length': 5}})
    await upgrade.predict('4.2')
    expect(await upgrade.followAdvice('mirroring-policies')).toContain('max-length')
    await upgrade.request('DELETE', '/policies/legacy/limit')
  })

  it('loses access to an unsynchronised queue and to small quorum queues while a node is down', async () => {
    await upgrade.predict('4.2')
    expect(listNames(upgrade.predicted('unsynchronised-mirrors'))).toEqual(['reports'])
    expect(listNames(upgrade.predicted('too-few-members')).sort()).toEqual(['one', 'two'])
    expect(await upgrade.followAdvice('too-few-members')).toContain('Add a replica')
    await upgrade.stop(mq1)
    await eventually(async () =>
      expect([mq2.node, mq3.node]).toContain((await upgrade.request('GET', '/queues/%2F/three')).leader),
    )
    expect(await listConfirming(['one', 'two', 'three'], 'three')).toEqual(['three'])
    expect(await isReachable('legacy', 'reports')).toBe(false)
  })

  it('does not boot the first new node until the suggested command has removed ha-mode', async () => {
    upgrade.predicted('mirroring-policies')
    expect(await upgrade.boot(mq1, '4.2.5')).toMatch(
      /failed_to_deny_deprecated_features,\s*\[classic_queue_mirroring\]/,
    )
    await upgrade.followAdvice('mirroring-policies')
    expect(await upgrade.find('mirroring-policies')).toEqual([])
    expect(await upgrade.boot(mq1, '4.2.5')).toBe('started')
  })

  it('reports mixed versions until the last node is upgraded', async () => {
    await upgrade.predict('4.2', 'mixed-versions')
    upgrade.predicted('mixed-versions')
    await upgrade.followAdvice('mixed-versions')
    await upgrade.closeConnections()
    await upgrade.upgrade('4.2.5', mq3, mq2)
    await eventually(async () => expect((await upgrade.check()).findings).toEqual([]))
  })

  it('refuses a global prefetch limit on a converted queue', async () => {
    await expect(consumeWithGlobalPrefetch()).rejects.toThrow()
    expect(upgrade.lastConnectionError).toMatch(/540.*global qos/)
  })

  it('loses access to a formerly mirrored queue while its node is down, but not to the converted ones', async () => {
    await upgrade.stop(mq1)
    await upgrade.predict('4.2', 'node-down')
    upgrade.predicted('node-down')
    await upgrade.followAdvice('node-down')
    expect(await isReachable('legacy', 'reports')).toBe(false)
    for (const queue of mirroredQueues.shop) {
      await eventually(async () => expect(await isReachable('shop', queue)).toBe(true))
      expect(new Set(await drainQueue(mq2, 'shop', queue))).toEqual(new Set(ids))
    }
    expect(await upgrade.boot(mq1, '4.2.5')).toBe('started')
  })

  it('enables Khepri with the suggested command, which it withholds while there is a transient queue', async () => {
    await upgrade.request('PUT', '/queues/%2F/tmp', {durable: false})
    await upgrade.predict('4.3')
    expect(upgrade.predicted('khepri')).toMatchObject([{command: ''}])
    await upgrade.request('DELETE', '/queues/%2F/tmp')
    await upgrade.predict('4.3')
    await upgrade.followAdvice('khepri')
    expect(await upgrade.find('khepri')).toEqual([])
  })

  it('does not boot 4.3 while Khepri has a transient queue, unless the suggested setting permits it', async () => {
    await upgrade.request('PUT', '/queues/%2F/tmp', {durable: false})
    await upgrade.predict('4.3')
    expect(listNames(upgrade.predicted('transient-queues'))).toEqual(['tmp'])
    await upgrade.stop(mq1)
    expect(await upgrade.boot(mq1, '4.3')).toMatch(/failed_to_deny_deprecated_features,\s*\[transient_nonexcl_queues\]/)
    upgrade.addSettings(mq1, 'deprecated_features.permit.transient_nonexcl_queues = true')
    expect(await upgrade.boot(mq1, '4.3')).toBe('started')
    expect(await drainQueue(mq1, 'legacy', 'reports')).toEqual(ids)
  })
})
