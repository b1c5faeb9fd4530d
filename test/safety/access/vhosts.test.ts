// @versions 3.10.8 3.13.7 4.2.5 4.3

import {afterAll, beforeAll, beforeEach, describe, expect, it} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'
import type {StartedBroker} from '../../helpers/broker/index.ts'
import {passThrough, respondWith} from '../../helpers/intercepting_proxy.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {clusterPollOptions} from '../../helpers/live/nodes.ts'
import {putBehindProxy} from '../../helpers/live/proxy.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'
import {TcpProxy} from '../../helpers/tcp_proxy.ts'

let broker: StartedBroker
const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const permissionsIn = (vhost: string) => send('GET', `/vhosts/${vhost}/permissions`)
const asOps = {env: {RMQCTL_USERNAME: 'ops', RMQCTL_PASSWORD: 's3cret'}}
const withoutGrant = {...asRmqctl, env: {...asOps.env, RMQCTL_KEEP_CREATOR_PERMISSIONS: 'false'}}
const defaults = {user: 'ops', vhost: 'team-a', configure: '^ops\\.', write: '.*', read: '^r'}

/** 3.10.8 has neither `vhost_max` nor `default_users`. */
const hasSettings = isVersionAtLeast('3.13')

beforeAll(async () => {
  const config = [
    'vhost_max = 3',
    'default_users.ops.vhost_pattern = ^team-',
    'default_users.ops.password = s3cret',
    'default_users.ops.configure = ^ops\\.',
    'default_users.ops.read = ^r',
  ]
  broker = await startNode({config: hasSettings ? config : []})
})
afterAll(() => broker?.stop())

beforeEach(async () => {
  for (const {name} of await send('GET', '/vhosts')) if (name !== '/') await send('DELETE', `/vhosts/${name}`)
  await callApi(broker, 'DELETE', '/users/ops')
  await send('PUT', '/users/ops', {password: 's3cret', tags: 'administrator'})
})

const importAsOps = (definitions: object, ...args: string[]) =>
  runRmqctl(broker, ['import_definitions', ...args], {...asOps, stdin: JSON.stringify(definitions)})

describe.runIf(hasSettings)('unless the creator keeps its grant, the permissions from default_users', () => {
  it('stay after add_vhost, where their pattern matches', async () => {
    for (const vhost of ['team-a', 'other'])
      expect(await runRmqctl(broker, ['add_vhost', vhost], asOps)).toMatchObject({exitCode: 0, stderr: ''})
    expect(await permissionsIn('team-a')).toEqual([defaults])
    expect(await permissionsIn('other')).toEqual([])
  })

  it('stay after import_definitions', async () => {
    expect(await importAsOps({vhosts: [{name: 'team-a'}]})).toMatchObject({exitCode: 0})
    expect(await permissionsIn('team-a')).toEqual([defaults])
  })

  it('stay after apply, unless the file has others', async () => {
    const explicitGrant = {user: 'ops', vhost: 'team-b', configure: 'a', write: 'b', read: 'c'}
    const stdin = JSON.stringify({vhosts: [{name: 'team-a'}, {name: 'team-b'}], permissions: [explicitGrant]})
    expect(await runRmqctl(broker, ['apply', '-'], {...withoutGrant, stdin})).toMatchObject({exitCode: 0})
    expect(await permissionsIn('team-a')).toEqual([defaults])
    expect(await permissionsIn('team-b')).toEqual([explicitGrant])
  })

  it('are removed with a warning if a proxy hides the configuration', async () => {
    const proxy = await putBehindProxy(broker, (request, response, proxy) =>
      (request.url === '/api/config/effective' ? respondWith(403) : passThrough)(request, response, proxy),
    )
    expect(await runRmqctl(proxy, ['add_vhost', 'team-a'], withoutGrant)).toMatchObject({
      exitCode: 0,
      stderr: expect.stringMatching(/^Warning: .* default_users gives user 'ops' .* were removed\.\n$/),
    })
    expect(await permissionsIn('team-a')).toEqual([])
  })
})

describe('add_vhost', () => {
  /** Closes the connection shortly after the first change was sent, as the death of the client does. */
  async function addAndDisconnect(delayMs: number, ...args: string[]) {
    const gate = new TcpProxy(broker.managementPort)
    await gate.open()
    let isCut = false
    gate.onRequest = (request, cut) => {
      if (isCut || request.startsWith('GET ')) return
      isCut = true
      cut()
      setTimeout(() => gate.close(), delayMs)
    }
    return runRmqctl({...broker, url: gate.url}, ['add_vhost', ...args])
  }

  it('leaves a fully initialised virtual host or none if it is killed', async () => {
    for (const delayMs of [1, 2, 4, 8, 16]) {
      await addAndDisconnect(delayMs, 'cut', '--retries', '0')
      expect(await runRmqctl(broker, ['add_vhost', 'cut'])).toMatchObject({exitCode: 0})
      await expect
        .poll(() => send('GET', '/vhosts/cut'), {...clusterPollOptions, timeout: 20_000})
        .toMatchObject({cluster_state: {[broker.node]: 'running'}})
      expect(await send('GET', '/exchanges/cut')).toHaveLength(7)
      await send('DELETE', '/vhosts/cut')
    }
  })

  it.runIf(hasSettings)('gives the reason if the broker has reached vhost_max', async () => {
    for (const vhost of ['a', 'b']) await send('PUT', `/vhosts/${vhost}`, {})
    expect(await runRmqctl(broker, ['add_vhost', 'c'])).toMatchObject({
      exitCode: 64,
      stderr: expect.stringContaining("cannot create vhost 'c': vhost limit of 3 is reached"),
    })
  })
})

it('set_vhost_tags refuses if the API does not return the description', async () => {
  await send('PUT', '/vhosts/a', {description: 'kept'})
  const proxy = await putBehindProxy(broker, (request, response, proxy) => {
    request.url = request.url?.replace(/columns=metadata[^&]*/, 'columns=name')
    return passThrough(request, response, proxy)
  })
  expect(await runRmqctl(proxy, ['set_vhost_tags', 'a', 'x'])).toMatchObject({exitCode: 69})
  expect(await send('GET', '/vhosts/a')).toMatchObject({description: 'kept', tags: []})
})

describe('import_definitions', () => {
  const reader = {user: 'guest', vhost: 'new', configure: '', write: '', read: '.*'}

  it.each([[[]], [['--formatter', 'json']]])("may change the caller's password and add a vhost: %j", async (args) => {
    const users = [{name: 'ops', password: 'hunter2', tags: ['administrator']}]
    const outcome = await importAsOps({users, vhosts: [{name: 'new'}], permissions: [reader]}, ...args)
    expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
    expect(await permissionsIn('new')).toEqual([reader])
    expect(await runRmqctl(broker, ['authenticate_user', 'ops', 'hunter2'])).toMatchObject({exitCode: 0})
  })

  it('leaves the caller no permissions if it fails before those of the file', async () => {
    const permissions = [{...reader, user: 'ops', read: '('}]
    expect(await importAsOps({vhosts: [{name: 'new'}], permissions})).toMatchObject({exitCode: 69})
    expect(await permissionsIn('new')).toEqual([])
  })

  describe('--skip-if-unchanged', () => {
    const isSkipped = async (definitions: object) => {
      const stdin = JSON.stringify(definitions)
      const outcome = await runRmqctl(broker, ['import_definitions', '--skip-if-unchanged'], {...asRmqctl, stdin})
      expect(outcome).toMatchObject({exitCode: 0})
      return outcome.stderr.includes('nothing was imported')
    }

    it("imports a file in which only a user's limit differs", async () => {
      await send('PUT', '/user-limits/ops/max-connections', {value: 5})
      const user = (await send('GET', '/definitions')).users.find(({name}: {name: string}) => name === 'ops')
      expect(await isSkipped({users: [user]})).toBe(true)
      expect(await isSkipped({users: [{...user, limits: {'max-connections': 6}}]})).toBe(false)
      expect(await send('GET', '/users/ops')).toMatchObject({limits: {'max-connections': 6}})
    })

    it('imports a file that resets a field by omitting it', async () => {
      await send('PUT', '/vhosts/a', {description: 'old'})
      const policy = {vhost: 'a', name: 'p', pattern: 'x', definition: {'max-length': 1}}
      await send('PUT', '/policies/a/p', {...policy, priority: 5})
      for (const definitions of [{policies: [policy]}, {vhosts: [{name: 'a'}]}]) {
        expect(await isSkipped(definitions)).toBe(false)
        expect(await isSkipped(definitions)).toBe(true)
      }
    })

    it('imports a file with a field that exports do not have', async () => {
      await send('PUT', '/vhosts/a', {tracing: true})
      expect(await isSkipped({vhosts: [{name: 'a', tracing: false}]})).toBe(false)
      expect(await send('GET', '/vhosts/a')).toMatchObject({tracing: false})
    })
  })
})
