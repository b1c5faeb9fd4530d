import {beforeEach, describe, expect, it} from 'vitest'

import {useFakeClock} from '../../../helpers/clock.ts'
import {management, mockOverview, notFound} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()
beforeEach(() => void useFakeClock({minSleepMs: 1000}))

/** Mocks a quorum queue whose first message has `behind` others behind it. Returns the `ackmode` of each request for messages. */
function mockQueue(version: string, queue: object, behind = 1, policies: object[] = [], tag = 'policymaker'): string[] {
  const ackModes: string[] = []
  mockOverview(version)
  const scope = management().persist()
  const responses = {
    nodes: [{name: 'rabbit@one', running: true}],
    whoami: {name: 'guest', tags: [tag]},
    'policies/%2F': policies,
    'operator-policies/%2F': [],
  }
  for (const [path, body] of Object.entries(responses))
    scope.get(`/api/${path}`).query(true).optionally().reply(200, body)
  scope.get('/api/config/effective').optionally().reply(404, notFound)
  for (const method of ['PUT', 'DELETE'])
    scope
      .intercept(/rmqctl-move-/, method)
      .optionally()
      .reply(204)
  const counts = {messages: behind + 1, messages_ready: behind + 1, messages_unacknowledged: 0}
  scope
    .get('/api/queues/%2F/jobs')
    .query(true)
    .reply(200, {name: 'jobs', type: 'quorum', arguments: {}, effective_policy_definition: {}, ...counts, ...queue})
  management()
    .post('/api/queues/%2F/jobs/get')
    .times(2)
    .optionally()
    .reply(200, async (request: Request) => {
      ackModes.push(((await request.json()) as {ackmode: string}).ackmode)
      const message = {exchange: '', routing_key: 'jobs', properties: [], payload: 'one', payload_encoding: 'string'}
      return [{...message, message_count: behind}]
    })
  return ackModes
}

const limitPolicy = (limit: number) => ({
  vhost: '/',
  name: 'limit',
  pattern: '^jobs$',
  'apply-to': 'queues',
  priority: 0,
  definition: {'delivery-limit': limit},
})

const remove = (...options: string[]) => run('-q', 'get_messages', 'jobs', '--remove', '--raw', ...options)
const readAndRemoved = ['ack_requeue_true', 'ack_requeue_false']

describe('get_messages from a quorum queue', () => {
  it('warns of the delivery limit while the statistics still show a temporary policy', async () => {
    mockQueue('4.2.5', {effective_policy_definition: {'delivery-limit': 1_000_000}}, 1, [limitPolicy(3)])
    const result = await run('-q', 'get_messages', 'jobs', '--raw')
    expect(result).toEqual({exitCode: 0, stdout: 'one', stderr: expect.stringContaining('After 2 more requeues')})
  })
})

describe('get_messages --remove from a quorum queue', () => {
  it.each([
    ['3.13.7', {}],
    ['4.2.5', {arguments: {'x-delivery-limit': -1}}],
  ])('removes nothing on %s with %j, where a requeued message goes to the tail', async (version, queue) => {
    const ackModes = mockQueue(version, queue, 1000, [], 'management')
    expect(await remove()).toEqual({exitCode: 2, stdout: '', stderr: expect.stringContaining('no delivery limit')})
    expect(ackModes).toEqual([])
  })

  it.each([
    ['current', {'delivery-limit': -1}],
    ['stale', {'delivery-limit': 20}],
    ['missing', undefined],
  ])('removes nothing if a policy disables the limit and the statistics are %s', async (_, definition) => {
    const ackModes = mockQueue(
      '4.0.5',
      {effective_policy_definition: definition},
      1000,
      [limitPolicy(-1)],
      'management',
    )
    expect(await remove()).toMatchObject({exitCode: 2, stderr: expect.stringContaining('no delivery limit')})
    expect(ackModes).toEqual([])
  })

  it.each([
    ['3.10.8', {}],
    ['3.13.7', {}],
    ['4.3.6', {}],
    ['4.2.5', {}],
  ])('removes a message on %s with %j', async (version, queue) => {
    const ackModes = mockQueue(version, queue)
    expect(await remove()).toEqual({exitCode: 0, stdout: 'one', stderr: ''})
    expect(ackModes).toEqual(readAndRemoved)
  })

  it.each(['4.2.5', '4.3.6'])('fetches nothing on %s if an argument sets a limit of 0', async (version) => {
    const ackModes = mockQueue(version, {arguments: {'x-delivery-limit': 0}})
    expect(await remove()).toEqual({exitCode: 2, stdout: '', stderr: expect.stringContaining('cannot be raised')})
    expect(ackModes).toEqual([])
  })

  it('removes a message right after a policy has set a limit', async () => {
    const ackModes = mockQueue('3.13.7', {}, 1, [limitPolicy(20)])
    expect(await remove()).toEqual({exitCode: 0, stdout: 'one', stderr: ''})
    expect(ackModes).toEqual(readAndRemoved)
  })

  it('removes the only message without a delivery limit', async () => {
    const ackModes = mockQueue('3.13.7', {}, 0, [], 'management')
    expect(await remove()).toMatchObject({exitCode: 0})
    expect(ackModes).toEqual(readAndRemoved)
  })

  it('removes a message without a delivery limit with --allow-data-loss', async () => {
    const ackModes = mockQueue('3.13.7', {}, 1000, [], 'management')
    expect(await remove('--allow-data-loss')).toMatchObject({exitCode: 0})
    expect(ackModes).toEqual(['ack_requeue_false'])
  })
})
