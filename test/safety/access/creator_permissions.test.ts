// @versions 3.13.7 4.2.5 4.3

import {afterEach, describe, expect, it, onTestFinished} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'
import type {Broker} from '../../helpers/broker/index.ts'
import {passThrough} from '../../helpers/intercepting_proxy.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {putBehindProxy} from '../../helpers/live/proxy.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {writeTemporaryFile} from '../../helpers/stub_broker.ts'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const listPermissions = () => send('GET', '/vhosts/new/permissions')
const apply = (on: Broker, definitions: object, ...args: string[]) =>
  runRmqctl(on, ['apply', '-', ...args], {...asRmqctl, stdin: JSON.stringify(definitions)})
const fullAccess = {user: 'guest', vhost: 'new', configure: '.*', write: '.*', read: '.*'}
const withoutGrant = {RMQCTL_KEEP_CREATOR_PERMISSIONS: 'false'}
const vhosts = [{name: 'new'}]
const queues = [{vhost: 'new', name: 'q'}]

afterEach(() => callApi(broker, 'DELETE', '/vhosts/new'))

describe('the creator of a virtual host', () => {
  describe.each([
    [['add_vhost', 'new'], ''],
    [['apply', '-'], JSON.stringify({vhosts})],
    [['batch', '-'], 'add_vhost new'],
  ])('with %j', (args, stdin) => {
    it('keeps its permissions', async () => {
      expect(await runRmqctl(broker, args, {...asRmqctl, stdin})).toMatchObject({exitCode: 0})
      expect(await listPermissions()).toEqual([fullAccess])
    })

    it('loses them if keep_creator_permissions is false', async () => {
      expect(await runRmqctl(broker, args, {...asRmqctl, env: withoutGrant, stdin})).toMatchObject({exitCode: 0})
      expect(await listPermissions()).toEqual([])
    })
  })

  it.each([
    [{}, []],
    [{RMQCTL_KEEP_CREATOR_PERMISSIONS: '1'}, [fullAccess]],
  ])(
    'has the permissions of rabbitmqctl in compatibility mode, unless the setting says otherwise: %j',
    async (env, expected) => {
      expect(await runRmqctl(broker, ['add_vhost', 'new'], {env})).toMatchObject({exitCode: 0})
      expect(await listPermissions()).toEqual(expected)
    },
  )

  it.each([
    [[], []],
    [[], [fullAccess]],
    [[], [{...fullAccess, configure: '^app'}]],
    [['-p', 'new'], []],
  ])('has exactly the permissions of the file after import_definitions %j: %j', async (args, permissions) => {
    const value = {'src-uri': 'amqp:///new', 'src-queue': 'q', 'dest-uri': 'amqp:///new', 'dest-queue': 'r'}
    const parameters = [{vhost: 'new', component: 'shovel', name: 's', value}]
    const stdin = JSON.stringify({vhosts, permissions, queues, parameters})
    expect(await runRmqctl(broker, ['import_definitions', ...args], {...asRmqctl, stdin})).toMatchObject({exitCode: 0})
    expect(await listPermissions()).toEqual(permissions)
  })

  it('keeps its permissions in an existing one with import_definitions', async () => {
    await send('PUT', '/vhosts/new', {})
    await runRmqctl(broker, ['import_definitions'], {...asRmqctl, stdin: JSON.stringify({vhosts, permissions: []})})
    expect(await listPermissions()).toEqual([fullAccess])
  })

  it('keeps its permissions with migrate start', async () => {
    const source = await startNode()
    onTestFinished(() => source.stop())
    await sendRequest(source, 'PUT', '/vhosts/new', {})
    await sendRequest(source, 'PUT', '/queues/new/q', {durable: true})
    await sendRequest(source, 'DELETE', '/permissions/new/guest')
    const args = ['migrate', 'start', '--from', source.url, '--to', broker.url, '--vhost', 'new']
    expect(await runRmqctl(broker, args, asRmqctl)).toMatchObject({exitCode: 0})
    expect(await listPermissions()).toContainEqual(fullAccess)
  })

  it('can use it at once, and sees the grant in the plan but not as drift', async () => {
    const definitions = {rmqctl: {vhost: 'new'}, vhosts, queues, permissions: []}
    expect((await apply(broker, definitions)).stdout).toMatch(/\+ vhost +new +grants guest all permissions\n/)
    for (const args of [
      ['declare_queue', 'other'],
      ['get_messages', 'q'],
      ['purge_queue', 'q'],
    ])
      expect(await runRmqctl(broker, [...args, '-p', 'new'], asRmqctl)).toMatchObject({exitCode: 0})
    expect(await apply(broker, definitions, '--prune')).toMatchObject({exitCode: 0})
    const stdin = JSON.stringify(definitions)
    const again = await runRmqctl(broker, ['diff', '-', '--prune', '--exit-code', '--json'], {...asRmqctl, stdin})
    expect([again.exitCode, JSON.parse(again.stdout).changes]).toEqual([0, []])
    expect(await listPermissions()).toEqual([fullAccess])
  })

  it('keeps its permissions if --only excludes those of the file', async () => {
    await apply(broker, {vhosts, permissions: [{...fullAccess, configure: '^app'}]}, '--only', 'vhosts')
    expect(await listPermissions()).toEqual([fullAccess])
  })

  it.each([
    ['no grant', undefined, 2],
    ['the grant to another user', 'reviewer', 0],
  ])('compares its grant with a reviewed plan that has %s', async (_, grantee, exitCode) => {
    const {stdout} = await runRmqctl(broker, ['diff', '-', '--json'], {...asRmqctl, stdin: JSON.stringify({vhosts})})
    const plan = JSON.parse(stdout)
    const file = writeTemporaryFile('plan.json', JSON.stringify({...plan, changes: [{...plan.changes[0], grantee}]}))
    expect(await apply(broker, {vhosts}, '--expect', file)).toMatchObject({exitCode})
  })

  it.each([
    [{permissions: [{...fullAccess, configure: '^app'}]}, [{...fullAccess, configure: '^app'}]],
    [{rmqctl: {absent: {permissions: [{user: 'guest', vhost: 'new'}]}}}, []],
  ])('gets what the file says about it: %j', async (definitions, expected) => {
    const outcome = await apply(broker, {vhosts, ...definitions})
    expect(outcome).toMatchObject({exitCode: 0, stdout: expect.not.stringContaining('grants')})
    expect(await listPermissions()).toEqual(expected)
  })
})

describe('a refusal for a missing permission names the command that cures it', () => {
  const command = "set_permissions -p new tenant '.*' '.*' '.*'"
  const env = {RMQCTL_USERNAME: 'tenant', RMQCTL_PASSWORD: 's3cret'}
  const shovel = JSON.stringify({
    'src-uri': 'amqp:///new',
    'src-queue': 'q',
    'dest-uri': 'amqp:///new',
    'dest-queue': 'r',
  })
  const run = (args: string[]) => {
    const stdin = JSON.stringify({rmqctl: {vhost: 'new'}, queues: [{name: 'other'}]})
    return runRmqctl(broker, [...args, '-p', 'new'], {...asRmqctl, env, stdin})
  }
  const changes = [
    ['get_messages', 'q'],
    ['purge_queue', 'q'],
    ['purge_queue', '--match', '^q', '--yes'],
    ['delete_queue', 'q'],
    ['declare_queue', 'other'],
    ['declare_exchange', 'other'],
    ['declare_binding', 'amq.direct', 'q'],
    ['publish_message', '--routing-key', 'q', 'text'],
    ['apply', '-', '--prune'],
  ]
  const reads = [
    ['list_queues'],
    ['describe_queue', 'q'],
    ['dump'],
    ['doctor'],
    ['set_policy', 'p', '^q', '{"max-length":1}'],
  ]

  it.each([
    [
      'a policymaker without permissions',
      'policymaker',
      undefined,
      [...changes, ...reads, ['set_parameter', 'shovel', 's', shovel]],
    ],
    ['a policymaker with other permissions', 'policymaker', '^x', changes],
  ])('for %s', async (_, tags, pattern, commands) => {
    await apply(broker, {vhosts, queues})
    await send('PUT', '/users/tenant', {password: 's3cret', tags})
    onTestFinished(() => send('DELETE', '/users/tenant'))
    if (pattern) await send('PUT', '/permissions/new/tenant', {configure: pattern, write: pattern, read: pattern})
    for (const args of commands) {
      const {exitCode, stdout, stderr} = await run(args)
      expect.soft(exitCode, args.join(' ')).not.toBe(0)
      expect.soft(stdout + stderr, args.join(' ')).toContain(command)
    }
  })
})

it('apply keeps the permissions that a concurrent run has granted', async () => {
  const permissions = [{...fullAccess, configure: '^app'}]
  const proxy = await putBehindProxy(broker, async (request, response, proxy) => {
    if (request.method === 'POST') await apply(broker, {vhosts, permissions})
    return passThrough(request, response, proxy)
  })
  const options = {...asRmqctl, env: withoutGrant, stdin: JSON.stringify({vhosts})}
  expect(await runRmqctl(proxy, ['apply', '-'], options)).toMatchObject({exitCode: 0})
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

it('apply fills a new virtual host on 3.6.15, where its creator gets no permissions', async () => {
  const old = await startNode({version: '3.6.15'})
  onTestFinished(() => old.stop())
  expect(await apply(old, {vhosts, queues})).toMatchObject({exitCode: 0})
  expect(await sendRequest(old, 'GET', '/vhosts/new/permissions')).toEqual([])
  await sendRequest(old, 'PUT', '/permissions/new/guest', fullAccess)
  expect(await sendRequest(old, 'GET', '/queues/new')).toHaveLength(1)
})
