// @versions 3.13.7 4.2.5 4.3

// A needless refusal teaches users to pass --allow-data-loss every time.
import {describe, expect, vi} from 'vitest'

import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {ids, listJournalNames, runUntil} from '../../helpers/live/interruptions.ts'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {clusterPollOptions} from '../../helpers/live/nodes.ts'
import {drainQueue, fillQueueByExchange, rejectAll} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForMessages} from '../../helpers/live/statistics.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

describe.concurrent('without --allow-data-loss', {timeout: 180_000}, () => {
  it('messages are moved and converted if all queues expire after 28 days', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await rmqctl('set_operator_policy', '--apply-to', 'queues', 'cleanup', '.*', '{"expires":2419200000}')
    await Promise.all([declare('from'), declare('to')])
    await fillQueueByExchange(broker, vhost, 'from', ids.length)
    expect(await rmqctl('move_messages', 'from', 'to')).toMatchObject({exitCode: 0})
    const dryRun = () => rmqctl('convert_queues', '--dry-run')
    await vi.waitFor(async () => expect((await dryRun()).stdout).not.toContain('clients of'), clusterPollOptions)
    expect(await rmqctl('convert_queues')).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, vhost, 'to')).toEqual(ids)
  })

  it('messages are moved to a delay queue only if its quorum target has room for them', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    const limits = {'max-length': ids.length + 10, 'max-length-bytes': 1_000_000}
    await rmqctl('set_operator_policy', '--apply-to', 'queues', 'cap', '.*', JSON.stringify(limits))
    await rmqctl('set_policy', 'p', '^delay$', '{"message-ttl":100,"dead-letter-exchange":"amq.fanout"}')
    await Promise.all([declare('from'), declare('delay'), declare('jobs', '--type', 'quorum')])
    await rmqctl('declare_binding', 'amq.fanout', 'jobs')
    await fillQueueByExchange(broker, vhost, 'from', ids.length)
    expect(await rmqctl('move_messages', 'from', 'delay')).toMatchObject({exitCode: 0})
    await fillQueueByExchange(broker, vhost, 'from', 11)
    expect(await rmqctl('move_messages', 'from', 'delay')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining("may overflow 'jobs'"),
    })
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(ids)
  })

  it('dead letters are requeued although an unrelated queue is full', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await rmqctl('set_policy', 'p', '^jobs$', '{"dead-letter-exchange":"","dead-letter-routing-key":"dead"}')
    await rmqctl('set_policy', 'q', '^full$', '{"max-length":2,"overflow":"reject-publish","dead-letter-exchange":"x"}')
    await Promise.all([declare('dead'), declare('jobs'), declare('full')])
    await fillQueueByExchange(broker, vhost, 'full', 2)
    await fillQueueByExchange(broker, vhost, 'jobs', ids.length)
    await rejectAll(broker, vhost, 'jobs', ids.length)
    await waitForMessages(broker, vhost, 'dead', ids.length)
    expect(await rmqctl('requeue_messages', 'dead')).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(ids)
  })

  it('a lower limit dead-letters the excess of a queue whose route stays', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await rmqctl('set_policy', 'p', '^jobs$', '{"dead-letter-exchange":"","dead-letter-routing-key":"dead"}')
    await Promise.all([declare('dead'), declare('jobs')])
    await fillQueueByExchange(broker, vhost, 'jobs', ids.length)
    expect(await rmqctl('update_policy', 'p', 'max-length=10')).toMatchObject({exitCode: 0})
    await waitForMessages(broker, vhost, 'dead', ids.length - 10)
    expect([...(await drainQueue(broker, vhost, 'dead')), ...(await drainQueue(broker, vhost, 'jobs'))]).toEqual(ids)
  })

  it('a quorum queue gets only limits that it has not reached, right after a publish', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await rmqctl('set_policy', 'p', '^jobs$', '{"max-length":5000}')
    await declare('jobs', '--type', 'quorum')
    await fillQueueByExchange(broker, vhost, 'jobs', ids.length)
    expect(await rmqctl('update_policy', 'p', 'max-length=99')).toMatchObject({exitCode: 2})
    expect(await rmqctl('update_policy', 'p', 'max-length=101', 'max-length-bytes=9000')).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(ids)
  })
})

it('converts only an empty, unbound queue without the shovel plugin', {timeout: 180_000}, async ({onTestFinished}) => {
  const node = await startNode({})
  onTestFinished(node.stop)
  await node.tool('rabbitmq-plugins', ['disable', 'rabbitmq_shovel', 'rabbitmq_shovel_management'])
  await createVhost(node, 'app')
  for (const name of ['empty', 'bound', 'late']) await sendRequest(node, 'PUT', `/queues/app/${name}`, {durable: true})
  await sendRequest(node, 'POST', '/bindings/app/e/amq.fanout/q/bound', {})
  const convert = (...args: string[]) => runRmqctl(node, ['convert_queues', '-p', 'app', ...args], asRmqctl)
  await expect.poll(() => convert('bound', '--dry-run')).toMatchObject({exitCode: 69})
  expect(await convert('empty')).toMatchObject({exitCode: 0})

  const fill = () => fillQueueByExchange(node, 'app', 'late', ids.length)
  const {output} = await runUntil(
    node,
    ['convert_queues', '-p', 'app', 'late'],
    /^DELETE \/api\/queues\/app\/late/,
    fill,
  )
  expect(output).toContain('rabbitmq_shovel')
  expect(await drainQueue(node, 'app', 'late')).toEqual(ids)
  expect(await listJournalNames(node)).toEqual([])
  expect(await sendRequest(node, 'GET', '/queues/app?columns=name,type&disable_stats=true&sort=name')).toEqual([
    {name: 'bound', type: 'classic'},
    {name: 'empty', type: 'quorum'},
    {name: 'late', type: 'classic'},
  ])
})
