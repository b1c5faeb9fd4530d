import {describe, expect, it} from 'vitest'
import {management, notFound} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()

const hint = "\nThe command used the default virtual host '/'. Select yours with --vhost NAME.\n"
const refusal = {error: 'not_authorised', reason: 'User not authorised to access virtual host'}

function mockTenant(status: number, body: object) {
  const api = management().persist()
  api
    .get('/api/whoami')
    .optionally()
    .reply(200, {name: 'tenant', tags: ['management']})
  api
    .get(/^\/api\/overview/)
    .optionally()
    .reply(200, {node: 'rabbit@one', rabbitmq_version: '4.2.5'})
  for (const method of ['GET', 'PUT', 'DELETE']) api.intercept(/./, method).optionally().reply(status, body)
}

describe.each([
  [401, refusal],
  [404, notFound],
])('a tenant whose request fails with %d', (status, body) => {
  const lines = ['list_queues', 'list_policies', 'list_queues --formatter json']

  it.each(status === 401 ? [...lines, 'purge_queue a', 'describe_queue a'] : lines)(
    'gets a hint from %s',
    async (line) => {
      mockTenant(status, body)
      const {exitCode, stdout, stderr} = await run(...line.split(' '))
      expect(exitCode).toBe(77)
      expect(stderr).toContain(hint)
      expect(stdout).not.toContain('--vhost')
    },
  )

  it.each([
    ['rmqctl', {}, 'list_queues -p /'],
    ['rmqctl', {RMQCTL_VHOST: 'orders'}, 'list_queues'],
    ['rmqctl', {}, 'api queues/%2F'],
    ['rabbitmqctl', {}, 'list_queues'],
  ])('gets none from %s with %j: %s', async (tool, env, line) => {
    mockTenant(status, body)
    const {stderr} = await runAs(tool, env, ...line.split(' '))
    expect(stderr).toContain('Error')
    expect(stderr).not.toContain(hint)
  })
})

it('there is no hint if a tag is missing', async () => {
  mockTenant(401, {error: 'not_authorised', reason: 'Not administrator user'})
  expect((await run('list_permissions')).stderr).toMatch(/requires the administrator tag\.\n$/)
})
