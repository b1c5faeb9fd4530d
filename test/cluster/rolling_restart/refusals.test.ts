// @versions 4.2.5

import amqp from 'amqplib'
import {afterAll, beforeAll, beforeEach, describe, expect, inject, it, onTestFinished} from 'vitest'

import type {Broker} from '../../helpers/broker/index.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {runUntil} from '../../helpers/live/interruptions.ts'
import {findRunningPid} from '../../helpers/live/node_control.ts'
import {runCtl, takeDown} from '../../helpers/live/nodes.ts'
import {fillQueue} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {RestartFixture} from '../../helpers/live/restart_fixture.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

let fixture: RestartFixture
let mq1: Broker
let mq2: Broker
let mq3: Broker

beforeAll(async () => {
  fixture = await RestartFixture.start(inject('version'))
  ;[mq1, mq2, mq3] = fixture.nodes
})
afterAll(() => fixture?.close())

const deleteAfterTest = (queue: string) => onTestFinished(() => sendRequest(mq1, 'DELETE', `/queues/%2F/${queue}`))

describe('rolling_restart refuses', () => {
  // Each refusal is therefore caused by what its test does.
  beforeEach(() => fixture.awaitAccepted())

  it('to run in a script without --yes', async () => {
    const args = ['rolling_restart', '--exec', fixture.control.restartTemplate]
    expect(await runRmqctl(mq1, args, asRmqctl)).toMatchObject({exitCode: 2, stderr: expect.stringContaining('--yes')})
    expect(fixture.listCalls()).toEqual([])
    expect(await fixture.listJournals()).toEqual([])
  })

  it.each([
    ['quorum', {'x-quorum-initial-group-size': 1}],
    ['quorum', {'x-quorum-initial-group-size': 2}],
    ['stream', {'x-initial-cluster-size': 1}],
    ['stream', {'x-initial-cluster-size': 2}],
  ])('a queue of the type %s with %o, even with --allow-data-loss', async (type, args) => {
    await fixture.declareQueue(mq2, 'small', type, args)
    deleteAfterTest('small')
    await fixture.expectRefusal("'small'", ['--allow-data-loss'])
  })

  it.each([
    ['a non-durable queue', {durable: false}, true],
    ['an exclusive queue', {exclusive: true}, true],
    ['an auto-delete queue with a consumer', {autoDelete: true}, true],
    ['a durable queue, if they are transient', {durable: true}, false],
  ])('messages in %s, unless --allow-data-loss is given', async (_, options, persistent) => {
    const connection = await amqp.connect(mq2.amqpUrl)
    const channel = await connection.createConfirmChannel()
    onTestFinished(() => channel.deleteQueue('volatile').then(() => connection.close()))
    await channel.assertQueue('volatile', options)
    if ('autoDelete' in options) await channel.consume('volatile', () => {})
    // The statistics do not show these messages yet.
    await fillQueue(mq2, '/', 'volatile', 10, {persistent})
    await fixture.expectRefusal(/'volatile'.*--allow-data-loss/s)
    expect(await fixture.run(['--dry-run', '--allow-data-loss'])).toMatchObject({exitCode: 0})
  })

  it('an upgrade that check_upgrade blocks, but only with --upgrade-to', async () => {
    await sendRequest(mq1, 'PUT', '/queues/%2F/tmp', {durable: false})
    deleteAfterTest('tmp')
    await fixture.expectRefusal(/tmp/, ['--upgrade-to', '4.3'])
    await fixture.awaitAccepted()
  })

  it('a downgrade', () => fixture.expectRefusal('3.13', ['--upgrade-to', '3.13']))

  it('an unfinished conversion', async () => {
    await fixture.declareQueue(mq1, 'orders', 'classic')
    deleteAfterTest('orders')
    await fillQueue(mq1, '/', 'orders', 10)
    // These tests publish to the default exchange as rmqctl's own user, whom a conversion cannot block.
    const convert = ['convert_queues', 'orders', '--allow-data-loss']
    await runUntil(mq1, convert, /^DELETE \/api\/queues\/%2F\/orders/, (kill) => kill())
    await fixture.expectRefusal(/orders.* is unfinished/)
    expect(await runRmqctl(mq1, convert, asRmqctl)).toMatchObject({exitCode: 0})
  })

  it.each([
    ['memory', ['set_vm_memory_high_watermark', '0.000001'], ['set_vm_memory_high_watermark', '0.6']],
    ['disk', ['set_disk_free_limit', '100000GB'], ['set_disk_free_limit', '1MB']],
  ])('a %s alarm', async (resource, raise, clear) => {
    await runCtl(mq3, ...raise)
    onTestFinished(async () => void (await runCtl(mq3, ...clear)))
    await fixture.expectRefusal(`${mq3.node} has a ${resource} alarm`)
  })

  it('a drained node, also in JSON', async () => {
    await fixture.control.perform(mq3, 'drain')
    onTestFinished(() => fixture.control.perform(mq3, 'revive'))
    await fixture.expectRefusal(`${mq3.node} is drained`)
    expect(await fixture.runJson()).toMatchObject({exitCode: 2, report: {status: 'refused'}})
  })

  it('a node that is down', async () => {
    await takeDown(mq3, 'stop_app', mq1)
    onTestFinished(async () => void (await runCtl(mq3, 'start_app')))
    await fixture.expectRefusal(`${mq3.node} is down`)
  })

  it('a node that does not respond', async () => {
    const pid = Number(findRunningPid(mq3))
    process.kill(pid, 'SIGSTOP')
    onTestFinished(() => void process.kill(pid, 'SIGCONT'))
    await fixture.expectRefusal(/may be frozen|is down/)
  })

  it('a cluster of one node', async () => {
    const single = await startNode()
    onTestFinished(() => single.stop())
    await fixture.expectRefusal('has one node', [], {url: single.url})
  })
})

describe('rolling_restart, when one statistics collector is behind the other', () => {
  /** Creates a queue with ten persistent messages and a consumer, and suspends a collector once it has seen them. */
  async function suspendCollector(table: 'queue_metrics' | 'queue_coarse_metrics'): Promise<void> {
    await fixture.awaitAccepted()
    await fixture.declareQueue(mq2, 'busy', 'classic')
    deleteAfterTest('busy')
    await fillQueue(mq2, '/', 'busy', 10)
    const connection = await amqp.connect(mq2.amqpUrl)
    onTestFinished(() => connection.close())
    await (await connection.createChannel()).consume('busy', () => {})
    await expect.poll(getStatistics).toMatchObject({messages: 10, messages_persistent: 10, consumers: 1})
    await runCtl(mq2, 'eval', `sys:suspend(${table}_metrics_collector).`)
    onTestFinished(async () => void (await runCtl(mq2, 'eval', `sys:resume(${table}_metrics_collector).`)))
  }

  const getStatistics = () => sendRequest(mq2, 'GET', '/queues/%2F/busy')

  it('does not mistake new persistent messages for transient ones', async () => {
    await suspendCollector('queue_metrics')
    await fillQueue(mq2, '/', 'busy', 5)
    await expect.poll(getStatistics).toMatchObject({messages: 15, messages_persistent: 10})
    expect(await fixture.run(['--dry-run'])).toMatchObject({exitCode: 0, stderr: 'Dry run: nothing was changed.\n'})
  })

  it('finds transient messages that the total does not include yet', async () => {
    await suspendCollector('queue_coarse_metrics')
    await fillQueue(mq2, '/', 'busy', 5, {persistent: false})
    await expect.poll(getStatistics).toMatchObject({messages: 10, message_bytes: 15})
    await fixture.expectRefusal(/'busy'.*because transient/, ['--dry-run'])
  })
})

describe('-n with several URLs', () => {
  it('runs a node-local check on that node', async () => {
    await fixture.declareQueue(mq2, 'single', 'quorum', {'x-quorum-initial-group-size': 1})
    deleteAfterTest('single')
    const check = ({node}: Broker) =>
      runRmqctl({...mq1, url: fixture.urls}, ['-n', node, 'queues', 'check_if_node_is_quorum_critical'], asRmqctl)
    expect(await check(mq2)).toMatchObject({exitCode: 69, stderr: expect.stringContaining("queue 'single'")})
    for (const node of [mq1, mq3]) expect(await check(node)).toMatchObject({exitCode: 0})
  })
})
