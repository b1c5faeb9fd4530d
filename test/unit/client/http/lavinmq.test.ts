import nock from 'nock'
import {beforeEach, expect, it} from 'vitest'

import {origin} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()

const refusal = expect.stringContaining('is LavinMQ, which rmqctl does not support')

let writes: string[]
beforeEach(() => {
  writes = []
  const api = nock(origin).persist().defaultReplyHeaders({'lavinmq-version': '2.6.0'})
  api.get('/api/queues/%2F/missing').optionally().reply(404, {error: 'not_found', reason: 'Not Found'})
  api
    .get(/./)
    .optionally()
    .reply((request: Request) => [
      200,
      /overview|whoami/.test(request.url) ? {name: 'guest', rabbitmq_version: '2.6.0'} : [],
    ])
  for (const method of ['PUT', 'POST', 'DELETE'])
    api
      .intercept(/./, method)
      .optionally()
      .reply(() => {
        writes.push(method)
        return [204]
      })
})

it.each([
  'list_queues',
  'status',
  'await_startup',
  'get_messages q --remove',
  'delete_queue q',
  'move_messages a b',
  'dump',
])('%s refuses LavinMQ by name, before any change', async (command) => {
  expect([await run(...command.split(' ')), writes]).toMatchObject([{exitCode: 78, stderr: refusal}, []])
})

it('rabbitmqadmin refuses it before a fetch', async () => {
  const outcome = await runAs('rabbitmqadmin', {}, 'get', 'queue=q', 'ackmode=ack_requeue_false')
  expect([outcome, writes]).toMatchObject([{exitCode: 1, stderr: refusal}, []])
})

it('a command that starts with a change says that it was made', async () => {
  const {exitCode, stderr} = await run('set_permissions', 'app', '.*', '.*', '.*')
  expect([exitCode, stderr, writes]).toEqual([3, refusal, ['PUT']])
  expect(stderr).toContain('it has carried out PUT /api/permissions/%2F/app')
})

it('api reads and writes, and reports its errors', async () => {
  expect(await run('api', 'queues')).toMatchObject({exitCode: 0, stderr: ''})
  expect(await run('api', '-X', 'DELETE', 'users/app')).toMatchObject({exitCode: 0, stderr: ''})
  expect(await run('api', 'queues/%2F/missing', '--retries', '0')).toMatchObject({exitCode: 65})
  expect(writes).toEqual(['DELETE'])
})
