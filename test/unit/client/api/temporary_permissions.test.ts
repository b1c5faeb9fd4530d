import {describe, expect, it, onTestFinished, vi} from 'vitest'

import {defineTemporary, isLeftover} from '../../../../src/client/api/permissions/marker.js'
import {listNeeds} from '../../../../src/client/http/needs.js'
import {management, notFound, origin} from '../../../helpers/management.js'
import {mockNetwork} from '../../../helpers/network.js'
import {fakeServers} from '../../../helpers/nock_bridge.js'
import {run, runAs} from '../../../helpers/run.js'

mockNetwork()

const refusal = {error: 'not_authorised', reason: 'Access refused.'}
const argv = ['purge_queue', '-p', 'orders', 'q']

/** Fakes the entry of `guest` in `orders`, and a purge that needs it. Returns the writes. */
function fakeBroker(beforePurge = async () => {}) {
  const state: {entry?: {configure: string; read: string} | undefined; writes: string[]} = {writes: []}
  management()
    .persist()
    .delete('/api/queues/orders/q/contents')
    .reply(async () => {
      if (state.entry?.read !== '.*') return [401, refusal]
      await beforePurge()
      state.writes.push('purge')
      return [204]
    })
  fakeServers.set(origin, (method, {pathname}, body) => {
    if (pathname !== '/api/permissions/orders/guest') return undefined
    if (method === 'GET') return state.entry ? [200, state.entry] : [404, notFound]
    state.writes.push(method)
    state.entry = method === 'PUT' ? (body as typeof state.entry) : undefined
    return [204]
  })
  return state
}

describe('a refused request', () => {
  it.each(['rmqctl', 'rabbitmqctl'])('is repeated with a temporary entry by %s', async (name) => {
    const broker = fakeBroker()
    expect(await runAs(name, {}, ...argv)).toMatchObject({exitCode: 0, stderr: ''})
    expect(broker.writes).toEqual(['PUT', 'purge', 'DELETE'])
  })

  it.each([
    ['a user of another backend', {}, {tags: ['administrator'], is_internal_user: false}],
    ['a token, whose name an internal user may have too', {RMQCTL_TOKEN: 's3cret'}, {tags: ['administrator']}],
    ['a user without the administrator tag', {}, {tags: ['policymaker']}],
  ])('fails for %s', async (_, env, user) => {
    const broker = fakeBroker()
    management()
      .get('/api/whoami')
      .reply(200, {name: 'guest', ...user})
    expect([(await runAs('rmqctl', env, ...argv)).exitCode, broker.writes]).toEqual([77, []])
  })
})

it.each([
  ['renews its entry', undefined, ['PUT', 'PUT', 'purge', 'DELETE']],
  ['does not renew one that a person has set meanwhile', {configure: '', read: '.*'}, ['PUT', 'purge']],
])('a long command %s', async (_, personal, writes) => {
  const timers = vi.spyOn(globalThis, 'setInterval')
  onTestFinished(() => timers.mockRestore())
  const broker = fakeBroker(async () => {
    if (personal) broker.entry = personal
    const [renew] = timers.mock.calls.find(([, ms]) => ms === 20_000) as [() => void, number]
    renew()
    if (!personal) await vi.waitUntil(() => broker.writes.length === 2)
  })
  expect([(await run(...argv)).exitCode, broker.writes]).toEqual([0, writes])
})

it('judges a lease by the clock of the broker, which may be hours behind', async () => {
  const brokerTime = Date.now() - 7_200_000
  const toGrant = (user: string, setAt: number) => ({user, ...defineTemporary('abc', 'all', setAt)})
  const grants = [toGrant('alive', brokerTime - 30_000), toGrant('dead', brokerTime - 90_000)]
  management()
    .get('/api/vhosts/orders/permissions')
    .reply(200, grants, {date: new Date(brokerTime).toUTCString()})
  expect((await run('list_permissions', '-s', '-p', 'orders')).stdout).toMatch(/^dead\t[^\n]*\n$/)
})

it.runIf(process.platform === 'linux')('knows that a process has ended only on its own machine', () => {
  const own = defineTemporary('abc', 'none', Date.now())
  const ended = {configure: own.configure.replace(`_${process.pid}_`, '_4194305_')}
  const elsewhere = {configure: ended.configure.replace(/\w\)/, 'x)')}
  expect([own, ended, elsewhere].map((entry) => isLeftover(entry, Date.now()))).toEqual([false, true, false])
})

it.each([
  ['GET', '/queues/v/q', undefined, []],
  ['PUT', '/policies/v/p', '{}', []],
  ['DELETE', '/queues/v/a.b?if-empty=true', undefined, ['configure a\\.b']],
  [
    'PUT',
    '/queues/v/q',
    '{"arguments":{"x-dead-letter-exchange":""}}',
    ['configure q', 'read q', 'write amq\\.default'],
  ],
  ['POST', '/queues/v/q/get', '{}', ['read q']],
  ['POST', '/exchanges/v/x/publish', '{}', ['write x']],
  ['DELETE', '/bindings/v/e/x/q/q/key', undefined, ['read x', 'write q']],
] as const)('%s %s with %s needs %j', (method, path, body, expected) => {
  const needs = listNeeds({method, path: `/api${path}`, body}).flatMap((each) => each.needs)
  expect(needs.map(({access, pattern}) => `${access} ${pattern}`)).toEqual(expected)
})
