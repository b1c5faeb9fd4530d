import {afterEach, describe, expect, it, onTestFinished} from 'vitest'
import {callApi} from '../helpers/broker/api.js'
import type {Broker} from '../helpers/broker/index.js'
import {passThrough} from '../helpers/intercepting_proxy.js'
import {startNode} from '../helpers/live/dedicated_brokers.js'
import {sendRequest} from '../helpers/live/requests.js'
import {broker} from '../helpers/live/shared_broker.js'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.js'
import {putBehindProxy} from './proxy.js'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const listPermissions = () => send('GET', '/vhosts/new/permissions')
const apply = (on: Broker, definitions: object, ...args: string[]) =>
  runRmqctl(on, ['apply', '-', ...args], {...asRmqctl, stdin: JSON.stringify(definitions)})
const fullAccess = {user: 'guest', vhost: 'new', configure: '.*', write: '.*', read: '.*'}
const vhosts = [{name: 'new'}]
const queues = [{vhost: 'new', name: 'q'}]

afterEach(() => callApi(broker, 'DELETE', '/vhosts/new'))

describe('keep_creator_permissions', () => {
  const env = {RMQCTL_KEEP_CREATOR_PERMISSIONS: '1'}

  it.each([
    [['add_vhost', 'new'], ''],
    [['import_definitions'], JSON.stringify({vhosts})],
    [['apply', '-'], JSON.stringify({vhosts})],
    [['batch', '-'], 'add_vhost new'],
  ])('applies to %j', async (args, stdin) => {
    expect(await runRmqctl(broker, args, {...asRmqctl, env, stdin})).toMatchObject({exitCode: 0})
    expect(await listPermissions()).toEqual([fullAccess])
  })

  it('applies to migrate start', async () => {
    const source = await startNode()
    onTestFinished(() => source.stop())
    await sendRequest(source, 'PUT', '/vhosts/new', {})
    await sendRequest(source, 'DELETE', '/permissions/new/guest')
    const args = ['migrate', 'start', '--from', source.url, '--to', broker.url, '--vhost', 'new']
    expect(await runRmqctl(broker, args, {...asRmqctl, env})).toMatchObject({exitCode: 0})
    expect(await listPermissions()).toEqual([fullAccess])
  })

  it('is named by the errors that it prevents', async () => {
    const refusal = {
      exitCode: 77,
      stderr: expect.stringMatching(/rmqctl set_permissions .*'\n.*keep_creator_permissions/),
    }
    expect(await apply(broker, {vhosts, queues})).toMatchObject({exitCode: 0})
    expect(await runRmqctl(broker, ['purge_queue', '-p', 'new', 'q'])).toMatchObject(refusal)
    expect(await apply(broker, {rmqctl: {vhost: 'new'}, queues: []}, '--prune')).toMatchObject(refusal)
  })
})

it('apply keeps the permissions that a concurrent run has granted', async () => {
  const permissions = [{...fullAccess, configure: '^app'}]
  const proxy = await putBehindProxy(broker, async (request, response, proxy) => {
    if (request.method === 'POST') await apply(broker, {vhosts, permissions})
    return passThrough(request, response, proxy)
  })
  expect(await apply(proxy, {vhosts})).toMatchObject({exitCode: 0})
  expect(await listPermissions()).toEqual(permissions)
})

it('apply grants permissions only after a concurrent run has removed the automatic ones', async () => {
  let readCount = 0
  let isRemoved = false
  const proxy = await putBehindProxy(broker, async (request, response, proxy) => {
    // The other run creates the virtual host after the plan, and cleans up just after the next request for permissions.
    if (request.url?.startsWith('/api/vhosts/new?') && ++readCount === 2) await send('PUT', '/vhosts/new', {})
    const {status, headers, body} = await proxy.forward(request)
    if (request.url?.startsWith('/api/permissions') && !isRemoved) {
      isRemoved = true
      await send('DELETE', '/permissions/new/guest')
    }
    return response.writeHead(status, headers).end(body)
  })
  expect(await apply(proxy, {vhosts, permissions: [fullAccess]})).toMatchObject({exitCode: 0})
  expect(await listPermissions()).toEqual([fullAccess])
})

it('apply fills a new virtual host on 3.6.15 only if it grants the caller permissions', async () => {
  const old = await startNode({version: '3.6.15'})
  onTestFinished(() => old.stop())
  expect(await apply(old, {vhosts, queues})).toMatchObject({
    exitCode: 77,
    stderr: expect.stringMatching(/nothing was changed: .*'new'.*'guest'/),
  })
  expect(await sendRequest(old, 'GET', '/vhosts')).toHaveLength(1)
  expect(await apply(old, {vhosts, queues, permissions: [fullAccess]})).toMatchObject({exitCode: 0})
  expect(await sendRequest(old, 'GET', '/queues/new')).toHaveLength(1)
})
