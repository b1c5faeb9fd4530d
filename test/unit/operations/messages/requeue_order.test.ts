import {describe, expect, it} from 'vitest'

import {management, mockOverview} from '../../../helpers/management.js'
import {mockNetwork} from '../../../helpers/network.js'
import {run} from '../../../helpers/run.js'

mockNetwork()

/** Mocks a quorum queue whose first message has `behind` others behind it. Returns the `ackmode` of each request for messages. */
function mockQueue(release: string, queue: object, behind = 1, policies: object[] = []): string[] {
  const ackModes: string[] = []
  mockOverview(release)
  const scope = management().persist()
  const responses = {
    nodes: [],
    whoami: {name: 'guest', tags: ['policymaker']},
    'policies/%2F': policies,
    'operator-policies/%2F': [],
  }
  for (const [path, body] of Object.entries(responses))
    scope.get(`/api/${path}`).query(true).optionally().reply(200, body)
  for (const method of ['PUT', 'DELETE'])
    scope
      .intercept(/rmqctl-move-/, method)
      .optionally()
      .reply(204)
  management()
    .get('/api/queues/%2F/jobs')
    .query(true)
    .reply(200, {type: 'quorum', arguments: {}, effective_policy_definition: {}, ...queue})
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

const remove = (...options: string[]) => run('-q', 'get_messages', 'jobs', '--remove', '--raw', ...options)
const readAndRemoved = ['ack_requeue_true', 'ack_requeue_false']

describe('get_messages --remove from a quorum queue', () => {
  it.each([
    ['3.13.7', {}],
    ['4.2.5', {arguments: {'x-delivery-limit': -1}}],
    ['4.2.5', {effective_policy_definition: {'delivery-limit': -1}}],
  ])('removes nothing on %s with %j, where a requeued message goes to the tail', async (release, queue) => {
    const ackModes = mockQueue(release, queue)
    expect(await remove()).toEqual({exitCode: 65, stdout: '', stderr: expect.stringContaining('has no delivery limit')})
    expect(ackModes).toEqual(['ack_requeue_true'])
  })

  it('reads the policies if the queue has no statistics', async () => {
    const policy = {vhost: '/', name: 'unlimited', pattern: '^jobs$', 'apply-to': 'queues', priority: 0}
    const policies = [{...policy, definition: {'delivery-limit': -1}}]
    const ackModes = mockQueue('4.0.5', {effective_policy_definition: undefined}, 1, policies)
    expect(await remove()).toMatchObject({exitCode: 65, stderr: expect.stringContaining('has no delivery limit')})
    expect(ackModes).toEqual(['ack_requeue_true'])
  })

  it.each([
    ['3.10.8', {}],
    ['4.3.6', {arguments: {'x-delivery-limit': 20}}],
    ['3.13.7', {effective_policy_definition: {'delivery-limit': 20}}],
    ['4.2.5', {}],
  ])('removes a message on %s with %j', async (release, queue) => {
    const ackModes = mockQueue(release, queue)
    expect(await remove()).toEqual({exitCode: 0, stdout: 'one', stderr: ''})
    expect(ackModes).toEqual(readAndRemoved)
  })

  it('removes the only message without a delivery limit', async () => {
    const ackModes = mockQueue('3.13.7', {}, 0)
    expect(await remove()).toMatchObject({exitCode: 0})
    expect(ackModes).toEqual(readAndRemoved)
  })

  it('removes a message without a delivery limit with --allow-data-loss', async () => {
    const ackModes = mockQueue('3.13.7', {})
    expect(await remove('--allow-data-loss')).toMatchObject({exitCode: 0})
    expect(ackModes).toEqual(readAndRemoved)
  })
})
