import {createHash} from 'node:crypto'
import {beforeEach, describe, expect, it} from 'vitest'

import {isLeftover, toTemporaryName} from '../../../../src/client/api/permissions/marker.ts'
import {listNeeds} from '../../../../src/client/http/needs.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {management, notFound, origin} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {fakeServers} from '../../../helpers/nock_bridge.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()

const refusal = {error: 'not_authorised', reason: 'Access refused.'}
const failedLogin = {error: 'not_authorized', reason: 'Not_Authorized'}
const argv = ['purge_queue', '-p', 'orders', 'q']

type Step = 'login' | 'grant' | 'purge' | 'delete'

/**
 * Fakes a broker on which `guest` has no entry in `orders`.
 *
 * @param lags how often each step reaches a node that does not have the user or its entry yet
 */
function fakeBroker({lags = {} as Partial<Record<Step, number>>, nodeCount = 1, caller = {}} = {}) {
  const state = {user: undefined as Record<string, string> | undefined, hasEntry: false, writes: [] as string[]}
  const isLagging = (step: Step) => {
    lags[step] = (lags[step] ?? 0) - 1
    return lags[step] >= 0
  }
  const findTemporaryName = ({headers}: Request) => {
    const [name, password = ''] = atob(String(headers.get('authorization')).slice('Basic '.length)).split(':')
    const hash = Buffer.from(state.user?.password_hash ?? '', 'base64')
    const digest = createHash('sha256').update(hash.subarray(0, 4)).update(password).digest()
    return digest.equals(hash.subarray(4)) ? name : undefined
  }
  const api = management().persist()
  api.delete('/api/queues/orders/q/contents').reply((request: Request) => {
    if (!state.user || !findTemporaryName(request) || !state.hasEntry || isLagging('purge')) return [401, refusal]
    state.writes.push('purge')
    return [204]
  })
  api
    .get('/api/whoami')
    .optionally()
    .reply((request: Request) => {
      const name = state.user && findTemporaryName(request)
      if (name) return isLagging('login') ? [401, failedLogin] : [200, {name}]
      return [200, {name: 'guest', tags: ['administrator'], is_internal_user: true, ...caller}]
    })
  fakeServers.set(origin, (method, {pathname}, body) => {
    switch (`${method} ${pathname.replace(/rmqctl-user-.*-guest$/, 'NEW')}`) {
      case 'GET /api/nodes':
        return [200, Array.from({length: nodeCount}, (_, index) => ({name: `rabbit@${index}`, running: true}))]
      case 'GET /api/vhosts/orders':
        return [200, {}]
      case 'GET /api/users':
        return [200, {items: [], page_count: 0}]
      case 'GET /api/users/guest/topic-permissions':
      case 'GET /api/permissions':
        return [200, []]
      case 'GET /api/permissions/orders/guest':
      case 'GET /api/users/guest':
        return [404, notFound]
      case 'PUT /api/users/NEW':
        state.user = body as Record<string, string>
        state.writes.push('create')
        return [201]
      case 'PUT /api/permissions/orders/NEW':
        if (isLagging('grant')) return [400, {error: 'bad_request', reason: 'vhost_or_user_not_found'}]
        state.hasEntry = true
        state.writes.push('grant')
        return [201]
      case 'DELETE /api/users/NEW':
        if (isLagging('delete')) return [404, notFound]
        state.writes.push('delete')
        return [204]
      default:
        return undefined
    }
  })
  return state
}

describe('a refused request', () => {
  beforeEach(() => void useFakeClock())

  it.each(['rmqctl', 'rabbitmqctl'])('is repeated as a temporary user by %s', async (name) => {
    const broker = fakeBroker()
    expect(await runAs(name, {}, ...argv)).toMatchObject({exitCode: 0, stderr: ''})
    expect(broker.writes).toEqual(['create', 'grant', 'purge', 'delete'])
    expect(broker.user).toEqual({
      password_hash: expect.any(String),
      hashing_algorithm: 'rabbit_password_hashing_sha256',
      tags: 'administrator,impersonator',
    })
  })

  it.each<Step>(['login', 'grant', 'purge', 'delete'])('succeeds although a node lags at the %s', async (step) => {
    const broker = fakeBroker({lags: {[step]: 4}, nodeCount: 3})
    expect(await run(...argv)).toMatchObject({exitCode: 0, stderr: ''})
    expect(broker.writes).toEqual(['create', 'grant', 'purge', 'delete'])
  })

  it.each([
    [1, 1],
    [3, 100],
  ])('fails on %i nodes if the user cannot log in, which is then deleted', async (nodeCount, login) => {
    const broker = fakeBroker({lags: {login}, nodeCount})
    expect(await run(...argv)).toMatchObject({exitCode: 77, stderr: expect.stringContaining('set_permissions')})
    expect(broker.writes).toEqual(['create', 'grant', 'delete'])
  })

  it.each([
    ['a user of another backend', {}, {is_internal_user: false}],
    ['a user of another backend on 3.x', {}, {is_internal_user: undefined}],
    ['a token, whose name an internal user may have too', {RMQCTL_TOKEN: 's3cret'}, {}],
    ['a user without the administrator tag', {}, {tags: ['policymaker']}],
    ['temporary_users = false', {RMQCTL_TEMPORARY_USERS: 'false'}, {}],
  ])('fails for %s', async (_, env, caller) => {
    const broker = fakeBroker({caller})
    expect([(await runAs('rmqctl', env, ...argv)).exitCode, broker.writes]).toEqual([77, []])
  })
})

it('judges the age of a user by the clock of the broker, which may be days behind', async () => {
  const brokerTime = Date.now() - 48 * 3_600_000
  const toUser = (caller: string, hours: number) => ({
    name: toTemporaryName(caller, '0123abcd', brokerTime - hours * 3_600_000),
    tags: [],
  })
  management()
    .get('/api/users')
    .query(true)
    .reply(200, [toUser('alive', 23), toUser('dead', 25)], {date: new Date(brokerTime).toUTCString()})
  expect((await run('list_users', '-s')).stdout).toMatch(/^rmqctl-user-\S+-dead\t[^\n]*\n$/)
})

it.runIf(process.platform === 'linux')('knows that a process has ended only on its own machine', () => {
  const own = toTemporaryName('alice', '0123abcd', Date.now())
  const ended = own.replace(`-${process.pid}_`, '-4194305_')
  const elsewhere = ended.replace(/\w-alice/, 'x-alice')
  expect([own, ended, elsewhere].map((name) => isLeftover({name}, Date.now()))).toEqual([false, true, false])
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
