// @versions 3.13.7

import {afterAll, expect, it} from 'vitest'

import {shellJoin} from '../../src/lib/shell_quote.ts'
import type {Broker} from '../helpers/broker/index.ts'
import {startNodes} from '../helpers/live/dedicated_brokers.ts'
import {applySuggestion, runDoctor, runSuggestion, waitForFinding} from '../helpers/live/doctor.ts'
import {drainQueue, fillQueue} from '../helpers/live/queue_messages.ts'
import {sendRequest} from '../helpers/live/requests.ts'

const cluster = await startNodes(3)
afterAll(() => cluster.stop())
const [first, , third] = cluster.nodes as [Broker, Broker, Broker]

const ids = Array.from({length: 20}, (_, id) => `${id}`)

async function declare(node: Broker, name: string, args: object = {}): Promise<void> {
  await sendRequest(node, 'PUT', `/queues/%2F/${name}`, {durable: true, arguments: args})
  await fillQueue(node, '/', name, ids.length)
}

it('the command that doctor suggests synchronises a mirror', async () => {
  await declare(first, 'mirrored')
  await sendRequest(first, 'PUT', '/policies/%2F/ha', {pattern: '^mirrored$', definition: {'ha-mode': 'all'}})
  await applySuggestion(first, 'unsynchronised-mirror')
  expect(await drainQueue(first, '/', 'mirrored')).toEqual(ids)
})

it('the command that doctor suggests revives a drained node, given a way to its CLI tools', async () => {
  await declare(third, 'replicated', {'x-queue-type': 'quorum'})
  expect(await third.tool('rabbitmq-upgrade', ['drain'])).toMatchObject({exitCode: 0})
  const {prefix, bin, env} = first.tools
  const settings = Object.entries({...env, PATH: `${bin}:${env.PATH}`}).map(([name, value]) => `${name}=${value}`)
  await applySuggestion(first, 'maintenance', undefined, {RMQCTL_VIA: shellJoin(['env', '-i', ...settings, ...prefix])})
  expect(await drainQueue(third, '/', 'replicated')).toEqual(ids)
})

it('doctor warns about a dead-letter target and a quorum queue only while a node is stopped', async () => {
  await declare(third, 'target')
  await declare(first, 'source', {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'target'})
  await declare(first, 'orders', {'x-queue-type': 'quorum'})
  const queuesByRule = {'dead-letter-target-down': 'source', 'no-spare-member': 'orders'}
  const listWarnings = async () => (await runDoctor(first)).findings.filter(({rule}) => rule in queuesByRule)
  expect(await listWarnings()).toEqual([])
  expect(await third.rabbitmqctl('stop_app')).toMatchObject({exitCode: 0})
  for (const [rule, name] of Object.entries(queuesByRule)) {
    const finding = await waitForFinding(first, rule)
    expect(finding.severity, rule).toBe('warning')
    expect(finding.objects, rule).toContainEqual({kind: 'queue', vhost: '/', name})
    expect((await runSuggestion(first, finding)).stdout, rule).toContain(third.node)
  }
  expect(await third.rabbitmqctl('start_app')).toMatchObject({exitCode: 0})
  await expect.poll(listWarnings, {timeout: 60_000, interval: 2000}).toEqual([])
})

it('doctor names a stopped node, its queue and the dead letters that wait for it, with commands that work', async () => {
  await declare(third, 'dead')
  expect(await third.rabbitmqctl('stop_app')).toMatchObject({exitCode: 0})
  await declare(first, 'expiring', {
    'x-queue-type': 'quorum',
    'x-dead-letter-strategy': 'at-least-once',
    'x-overflow': 'reject-publish',
    'x-message-ttl': 1,
    'x-dead-letter-exchange': '',
    'x-dead-letter-routing-key': 'dead',
  })
  for (const rule of ['node-down', 'queue-down', 'stuck-dead-letters']) {
    const finding = await waitForFinding(first, rule)
    expect(finding.severity, rule).toBe('error')
    expect((await runSuggestion(first, finding)).stdout, rule).toContain(third.node)
  }
})
