// @versions 3.13.7
// It runs once, and chooses the versions of its brokers itself.

import {join} from 'node:path'
import type {MessagePropertyHeaders} from 'amqplib'
import {afterAll, beforeAll, describe, expect, it, vi} from 'vitest'
import {rejectedSettings} from '../../../src/operations/diagnostics/upgrade/settings.ts'
import {callApi} from '../../helpers/broker/api.ts'
import type {Broker} from '../../helpers/broker/index.ts'
import {openAmqp10, sendAmqp10} from '../../helpers/live/amqp10_client.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {runCtl} from '../../helpers/live/nodes.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost} from '../../helpers/live/requests.ts'
import {eventually, ids, listNames, UpgradeFixture} from './upgrade_fixture.ts'

const subscriptionTtl = 'mqtt.subscription_ttl = 3600000'
const classicQueuesV1 = 'classic_queue.default_version = 1'

/** Settings that 3.13.7 has and 4.2.5 lacks, by their key in `rejectedSettings`. */
const visibleSettings = {
  'mqtt.default_user': 'mqtt.default_user = sensor',
  'amqp1_0.default_user': 'amqp1_0.default_user = none',
  'amqp1_0.default_vhost': 'amqp1_0.default_vhost = shop',
  'amqp1_0.protocol_strict_mode': 'amqp1_0.protocol_strict_mode = true',
  'amqp1_0.convert_*': 'amqp1_0.convert_amqp091_headers_to_app_props = true',
  'cluster_formation.etcd.ssl_options.dh*': 'cluster_formation.etcd.ssl_options.dh = x',
  'cluster_formation.etcd.ssl_options.fail_if_no_peer_cert':
    'cluster_formation.etcd.ssl_options.fail_if_no_peer_cert = true',
  '*.cacerts.*': 'ssl_options.cacerts.1 = x',
}
const invisibleSettings = ['cluster_formation.randomized_startup_delay_range.min = 1', 'mqtt.default_pass = s3cret']
/** Only 3.11 and 4.1.8 have these, which the tests cannot install. */
const foreignSettings = [
  'management.enable_uaa = true',
  'management.uaa_location = x',
  'federation.shutdown.timeout = 1',
]

const largePayload = Buffer.alloc(17 * 1024 ** 2)

// The tests are the steps of one upgrade, so each needs those before it.
describe('check_upgrade for a single node', {timeout: 300_000}, () => {
  let upgrade: UpgradeFixture
  let node: Broker

  beforeAll(async () => {
    const config = [
      'mqtt.listeners.tcp = none',
      subscriptionTtl,
      classicQueuesV1,
      ...invisibleSettings,
      ...Object.values(visibleSettings),
    ]
    upgrade = new UpgradeFixture(
      await startNodes(1, {version: '3.12.13', config, plugins: ['rabbitmq_mqtt', 'rabbitmq_amqp1_0']}),
    )
    node = upgrade.node
  })
  afterAll(() => upgrade?.end())

  async function declare(vhost: string, queue: string, options: object = {}) {
    const channel = await upgrade.openChannel(vhost)
    await channel.assertQueue(queue, options)
    return channel
  }

  describe('from 3.12.13 to 3.13.7', () => {
    it('does not boot with mqtt.subscription_ttl', async () => {
      expect(await upgrade.predict('3.13')).toMatchObject({exitCode: 69})
      expect(upgrade.predicted('rejected-settings')).toMatchObject([
        {message: expect.stringContaining('mqtt.subscription_ttl')},
      ])
      await upgrade.stop(node)
      expect(await upgrade.boot(node, '3.13.7')).toContain('mqtt.subscription_ttl (in milliseconds) is unsupported')
    })

    it('boots with the suggested replacement', async () => {
      upgrade.removeSettings(node, subscriptionTtl)
      upgrade.addSettings(node, 'mqtt.max_session_expiry_interval_seconds = 3600')
      expect(await upgrade.boot(node, '3.13.7')).toBe('started')
    })
  })

  describe('from 3.13.7 to 4.2.5', () => {
    const allSettings = [...invisibleSettings, ...Object.values(visibleSettings), ...foreignSettings]

    /** Requeues the only message of a quorum queue up to 30 times, and returns how often it was delivered. */
    async function countDeliveries(): Promise<number> {
      const channel = await upgrade.openChannel('shop')
      await channel.purgeQueue('retries')
      await fillQueue(node, 'shop', 'retries', 1)
      for (let count = 0; count < 30; count++) {
        const message = await channel.get('retries')
        if (!message) return count
        channel.nack(message)
      }
      return 30
    }

    /** Lets a message expire, republishes it with its headers, and returns the count in x-death after it expires again. */
    async function countDeaths(): Promise<number | undefined> {
      const channel = await upgrade.openChannel('shop')
      let headers: MessagePropertyHeaders | undefined = {}
      for (const _ of [1, 2]) {
        channel.sendToQueue('wait', Buffer.from('x'), {headers})
        headers = (await vi.waitUntil(() => channel.get('work', {noAck: true}), 60_000)).properties.headers
      }
      return headers?.['x-death']?.[0]?.count
    }

    async function publishLargeMessage() {
      const channel = await upgrade.openChannel('shop')
      channel.sendToQueue('nowhere', largePayload)
      await channel.waitForConfirms()
    }

    it('names the settings that it sees, without their values, and the others as unknown', async () => {
      const {stdout} = await upgrade.predict('4.2.8')
      const keys = upgrade
        .predicted('rejected-settings')
        .map(({message}) => /setting (.*), with which/.exec(message)?.[1])
      expect(keys).toEqual([classicQueuesV1, ...Object.keys(visibleSettings)])
      expect(stdout).not.toMatch(/s3cret|sensor/)
      expect(upgrade.predicted('unchecked-settings')[0].message).toContain(
        'randomized_startup_delay_range.*, mqtt.default_pass',
      )
    })

    it('does not boot with any of these settings', async () => {
      await upgrade.stop(node)
      upgrade.addSettings(node, ...foreignSettings)
      const output = await upgrade.boot(node, '4.2.5')
      const rejectedKeys = [...output.matchAll(/You've tried to set (\S+), but there is no setting/g)].map(([, key]) =>
        String(key),
      )
      for (const {key} of rejectedSettings.filter(({key}) => !/subscription_ttl|default_version/.test(key)))
        expect(rejectedKeys).toContainEqual(expect.stringMatching(`^${key.replaceAll('*', '.*')}$`))
      upgrade.removeSettings(node, ...allSettings)
      expect(await upgrade.boot(node, '4.2.5')).toContain('Classic queues v1 are no longer supported')
      upgrade.removeSettings(node, classicQueuesV1)
    })

    it('does not boot with disabled feature flags', async () => {
      expect(listNames(upgrade.predicted('feature-flags'))).toContain('message_containers')
      expect(await upgrade.boot(node, '4.2.5')).toMatch(/required feature flag not enabled/)
      expect(await upgrade.boot(node, '3.13.7')).toBe('started')
    })

    it('has nothing to repair once the settings are gone and the flags are enabled', async () => {
      await createVhost(node, 'shop')
      await declare('shop', 'orders')
      await fillQueue(node, 'shop', 'orders', ids.length)
      await upgrade.followAdvice('feature-flags')
      expect(await upgrade.check()).toMatchObject({exitCode: 0})
    })

    it('finds the queue type "undefined" after a tool has written the default back, also in an export', async () => {
      for (const vhost of ['broken', 'repaired', 'empty']) {
        await createVhost(node, vhost)
        const {default_queue_type} = await upgrade.request('GET', `/vhosts/${vhost}`)
        await upgrade.request('PUT', `/vhosts/${vhost}`, {default_queue_type})
      }
      await upgrade.addUser('worker', 'repaired')
      await declare('broken', 'jobs')
      const channel = await upgrade.openChannel('repaired', {user: 'worker'})
      await channel.assertQueue('jobs')
      await fillQueue(node, 'repaired', 'jobs', ids.length)
      await channel.consume('jobs', () => {})
      await eventually(async () =>
        expect((await upgrade.find('undefined-queue-type'))[1]?.clients).toMatchObject([{name: 'worker'}]),
      )
      expect(await upgrade.predict('4.2.8')).toMatchObject({exitCode: 69})
      expect(listNames(upgrade.predicted('undefined-default-queue-type')).sort()).toEqual([
        'broken',
        'empty',
        'repaired',
      ])

      const file = join(node.directory, 'export.json')
      await node.tool('rabbitmqctl', ['export_definitions', file])
      const {findings} = await upgrade.check('4.2', '--file', file)
      expect(listNames(findings.filter(({rule}) => rule.startsWith('undefined'))).sort()).toEqual([
        'broken',
        'empty',
        'jobs',
        'jobs',
        'repaired',
      ])
      await upgrade.runInShell(`rmqctl export_definitions ${file}`)
      // It exits with 2 if it would change something.
      await upgrade.runInShell(`rmqctl apply --dry-run ${file}`)
    })

    it('repairs the queue type "undefined" with the suggested commands', async () => {
      await upgrade.followAdvice('undefined-queue-type', 'repaired')
      await upgrade.followAdvice('undefined-default-queue-type')
      await declare('empty', 'jobs')
      expect(await upgrade.find('undefined-queue-type')).toMatchObject([{objects: [{vhost: 'broken'}]}])
      expect(listNames(await upgrade.find('undefined-default-queue-type'))).toEqual(['broken'])
    })

    it('lets applications do on 3.13.7 what it warns about', async () => {
      await declare('shop', 'retries', {arguments: {'x-queue-type': 'quorum'}})
      await declare('shop', 'work')
      await declare('shop', 'wait', {messageTtl: 0, deadLetterExchange: '', deadLetterRoutingKey: 'work'})
      await upgrade.request('PUT', '/policies/shop/ha', {pattern: '^orders$', definition: {'ha-mode': 'all'}})
      await upgrade.request('PUT', '/policies/empty/ha', {pattern: '^jobs$', definition: {'ha-mode': 'all'}})
      await upgrade.predict('4.2', 'ignored-mirroring-policies')
      await upgrade.followAdvice('ignored-mirroring-policies')
      expect(await upgrade.find('ignored-mirroring-policies')).toEqual([])
      await upgrade.request('PUT', '/policies/shop/ha', {pattern: '^orders$', definition: {'ha-mode': 'all'}})

      await upgrade.openChannel('shop', {query: '?frameMax=4096'})
      await publishLargeMessage()
      await declare('broken', 'jobs')
      expect(await countDeliveries()).toBe(30)
      expect(await countDeaths()).toBe(2)
      await upgrade.predict('4.2', 'frame-max')
      await upgrade.followAdvice('delivery-limit')
      await upgrade.closeConnections()
    })

    it('boots with ha-mode, but does not accept it', async () => {
      expect(listNames(upgrade.predicted('ignored-mirroring-policies'))).toEqual(['ha'])
      await upgrade.upgrade('4.2.5', node)
      const policy = await upgrade.request('GET', '/policies/shop/ha')
      expect(await callApi(node, 'POST', '/definitions', {policies: [policy]})).toMatchObject({status: 400})
      await upgrade.request('DELETE', '/policies/shop/ha')
    })

    it('refuses to redeclare a queue of the type "undefined", but not the repaired ones', async () => {
      expect(upgrade.predicted('undefined-queue-type')).toMatchObject([{objects: [{vhost: 'broken', name: 'jobs'}]}])
      await expect(declare('broken', 'jobs')).rejects.toThrow(/406.*x-queue-type/)
      await declare('empty', 'jobs')
      await declare('repaired', 'jobs')
      expect((await drainQueue(node, 'repaired', 'jobs')).sort()).toEqual(ids.toSorted())
    })

    it('refuses small frames', async () => {
      expect(upgrade.predicted('frame-max')[0].clients).toHaveLength(1)
      await expect(upgrade.openChannel('shop', {query: '?frameMax=4096'})).rejects.toThrow()
    })

    it('refuses large messages', async () => {
      upgrade.predicted('message-size')
      await expect(publishLargeMessage()).rejects.toThrow()
    })

    it('drops a message after 20 redeliveries', async () => {
      expect(listNames(upgrade.predicted('delivery-limit'))).toContain('retries')
      expect(await countDeliveries()).toBe(21)
    })

    it('restarts the count in x-death', async () => {
      upgrade.predicted('x-death')
      expect(await countDeaths()).toBe(1)
    })
  })

  describe('from 4.2.5 to 4.3', () => {
    const locator = {arguments: {'x-queue-master-locator': 'client-local'}}
    const locatorPolicy = {pattern: '^none$', definition: {'queue-master-locator': 'client-local'}}
    const noPermissions = {configure: '^$', write: '^$', read: '^$'}

    const openAs = (user: string) => upgrade.openChannel('shop', {user})

    async function expectDenied(feature: string, request: Promise<unknown>) {
      await expect(request).rejects.toThrow()
      expect(upgrade.lastConnectionError).toContain(feature)
    }

    async function sendToOldAddress() {
      const socket = await openAmqp10(node.amqpPort, 'old-address')
      try {
        await sendAmqp10(socket, '/exchange/amq.fanout', 'x')
      } finally {
        socket.end()
      }
    }

    /** Returns how many messages two consumers get on a channel with a global prefetch limit of 1. */
    async function countPrefetched(): Promise<number> {
      const channel = await upgrade.openChannel('shop', {product: 'py-amqp'})
      await channel.prefetch(1, true)
      const {queue} = await channel.assertQueue('', {exclusive: true})
      for (const id of ids) channel.sendToQueue(queue, Buffer.from(id))
      await channel.waitForConfirms()
      for (const _ of [1, 2]) await channel.consume(queue, () => {})
      return ids.length - (await channel.checkQueue(queue)).messageCount
    }

    /** Takes a message and never acknowledges it. Resolves once it is delivered. */
    async function startStuckConsumer(queue: string) {
      const channel = await upgrade.openChannel('shop')
      await fillQueue(node, 'shop', queue, 1)
      const consumer = {hasTimedOut: false}
      const timeOut = () => Object.assign(consumer, {hasTimedOut: true})
      channel.on('close', timeOut)
      await new Promise((resolve) => channel.consume(queue, (message) => (message ? resolve(message) : timeOut())))
      return consumer
    }

    /** By default, channels look for timeouts once a minute. */
    const checkTimeoutsOften = () => runCtl(node, 'eval', 'application:set_env(rabbit, channel_tick_interval, 200).')

    it('deletes abandoned transient queues, except one that has received a message since', async () => {
      await createVhost(node, 'old')
      for (const queue of ['a', 'b', 'busy']) await upgrade.request('PUT', `/queues/old/${queue}`, {durable: false})
      await upgrade.request('PUT', '/queues/old/durable', {durable: true})
      await upgrade.predict('4.3', 'transient-queues')
      await fillQueue(node, 'old', 'busy', 1)
      const channel = await upgrade.openChannel('old')
      const unacknowledged = await channel.get('busy')
      expect(unacknowledged).not.toBe(false)
      await upgrade.followAdvice('transient-queues')
      await upgrade.closeConnections()

      await upgrade.predict('4.3')
      expect(listNames(upgrade.predicted('transient-queues'))).toEqual(['busy'])
      expect(await upgrade.followAdvice('transient-queues')).toMatch(/^busy\s/m)
      expect(await drainQueue(node, 'old', 'busy')).toEqual(['0'])
      await eventually(async () =>
        expect((await upgrade.find('transient-queues'))[0]?.command).toContain('delete_queue'),
      )
      await upgrade.predict('4.3')
      await upgrade.followAdvice('transient-queues')
      expect(await upgrade.find('transient-queues')).toEqual([])
      expect(await upgrade.request('GET', '/queues/old?columns=name')).toEqual([{name: 'durable'}])
    })

    it('lets applications do on 4.2.5 what it warns about', async () => {
      await upgrade.addUser('monitor', 'shop', noPermissions)
      await upgrade.addUser('publisher', 'shop', {...noPermissions, write: '^amq\\.default$'})
      await upgrade.addUser('reader', 'shop', {...noPermissions, read: '.*'})
      for (const user of ['monitor', 'publisher', 'reader']) await (await openAs(user)).checkQueue('orders')
      await (await openAs('monitor')).checkExchange('amq.topic')

      await declare('shop', 'tmp', {durable: false})
      await declare('shop', 'celeryev.1', {durable: false})
      await declare('shop', 'located', locator)
      await declare('shop', 'session', {...locator, exclusive: true})
      await upgrade.request('PUT', '/policies/shop/locator', locatorPolicy)
      await sendToOldAddress()
      expect(await countPrefetched()).toBe(1)

      await checkTimeoutsOften()
      await upgrade.request('PUT', '/policies/shop/timeout', {pattern: '^slow', definition: {'consumer-timeout': 1000}})
      await declare('shop', 'slow')
      const consumer = await startStuckConsumer('slow')
      await eventually(async () => expect(consumer.hasTimedOut).toBe(true))

      const socket = await openAmqp10(node.amqpPort, 'amqp10')
      await upgrade.predict('4.3', 'possible-passive-declares', 'possible-global-prefetch', 'amqp-1.0-addresses')
      socket.destroy()
      expect(await upgrade.followAdvice('possible-passive-declares')).toContain('monitor')
      expect(await upgrade.followAdvice('locator-policies')).toContain('queue-master-locator')
      await upgrade.closeConnections()
    })

    it('moves the metadata to Khepri, and keeps the messages', async () => {
      upgrade.predicted('khepri')
      await upgrade.upgrade('4.3', node)
      expect(await upgrade.request('GET', '/feature-flags')).toContainEqual(
        expect.objectContaining({name: 'khepri_db', state: 'enabled'}),
      )
      expect(await drainQueue(node, 'shop', 'orders')).toEqual(ids)
    })

    it('refuses passive declares of users without a permission, until they have one', async () => {
      const [{clients}] = upgrade.predicted('possible-passive-declares')
      expect(clients.map(({name}) => name).sort()).toEqual(['monitor', 'publisher'])
      for (const user of ['monitor', 'publisher'])
        await expect((await openAs(user)).checkQueue('orders')).rejects.toThrow('403')
      await expect((await openAs('monitor')).checkExchange('amq.topic')).rejects.toThrow('403')
      await (await openAs('reader')).checkQueue('orders')
      await upgrade.addUser('monitor', 'shop', {...noPermissions, write: '^orders$'})
      await (await openAs('monitor')).checkQueue('orders')
    })

    it('refuses transient queues', async () => {
      expect(listNames([...upgrade.predicted('transient-queues'), ...upgrade.predicted('celery-queues')])).toEqual([
        'tmp',
        'celeryev.1',
      ])
      for (const queue of ['tmp', 'celeryev.1'])
        await expectDenied('transient_nonexcl_queues', declare('shop', queue, {durable: false}))
      await declare('shop', 'celeryev.1', {durable: false, exclusive: true})
    })

    it('keeps a queue with x-queue-master-locator, but creates none', async () => {
      expect(listNames(upgrade.predicted('outdated-arguments'))).toEqual(['located'])
      expect(listNames(upgrade.predicted('rejected-arguments'))).toEqual(['session'])
      await expectDenied('queue_master_locator', declare('shop', 'session', {...locator, exclusive: true}))
      await (await declare('shop', 'located', locator)).deleteQueue('located')
      await expectDenied('queue_master_locator', declare('shop', 'located', locator))
    })

    it('keeps a policy with queue-master-locator, but does not accept it', async () => {
      expect(listNames(upgrade.predicted('locator-policies'))).toEqual(['locator'])
      expect(await upgrade.request('GET', '/policies/shop/locator')).toMatchObject(locatorPolicy)
      expect(await callApi(node, 'PUT', '/policies/shop/locator', locatorPolicy)).toMatchObject({status: 400})
    })

    it('applies a global prefetch limit to each consumer', async () => {
      upgrade.predicted('possible-global-prefetch')
      expect(await countPrefetched()).toBe(2)
    })

    it('refuses old AMQP 1.0 addresses', async () => {
      expect(upgrade.predicted('amqp-1.0-addresses')).toMatchObject([{clients: [{name: 'amqp10'}]}])
      await expect(sendToOldAddress()).rejects.toThrow('amqp_address_v1')
    })

    it('ignores the consumer timeout of a classic queue, while that of a quorum queue expires twice', async () => {
      expect(listNames(upgrade.predicted('consumer-timeout'))).toEqual(['slow'])
      await checkTimeoutsOften()
      const classicConsumer = await startStuckConsumer('slow')
      for (const queue of ['slow-1', 'slow-2']) {
        await declare('shop', queue, {arguments: {'x-queue-type': 'quorum'}})
        const consumer = await startStuckConsumer(queue)
        await eventually(async () => expect(consumer.hasTimedOut).toBe(true))
      }
      expect(classicConsumer.hasTimedOut).toBe(false)
    })
  })
})
