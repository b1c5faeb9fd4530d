// @versions 3.13.7 4.2.5 4.3

import {dirname, join} from 'node:path'
import {afterEach, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'
import {TcpProxy} from '../../helpers/tcp_proxy.ts'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)

const usesKhepri = () => isVersionAtLeast('4.2')
const needsExchange = () => isVersionAtLeast('4.3')

const grant = {vhost: 'restricted', user: 'clerk', exchange: 'events', write: '^own\\.', read: ''}
const header = 'rmqctl:\n  vhost: restricted\n'
const asClerk = {RMQCTL_USERNAME: 'clerk', RMQCTL_PASSWORD: 's3cret'}

const apply = (definitions: string, options: string[] = [], env: Record<string, string> = {}) =>
  runRmqctl(broker, ['apply', '--prune', ...options, writeDefinitionsFile(`${header}${definitions}`)], {
    ...asRmqctl,
    env,
  })

const listGrants = () => send('GET', '/vhosts/restricted/topic-permissions')
const exists = async (name = 'events') => (await callApi(broker, 'GET', `/exchanges/restricted/${name}`)).status === 200
const newUndoFile = () => join(dirname(writeDefinitionsFile('')), `undo-${crypto.randomUUID()}.yaml`)

/** Declares the exchange as an application would, and publishes with a key that the grant denies. */
async function isRestricted(): Promise<boolean> {
  await callApi(broker, 'PUT', '/exchanges/restricted/events', {type: 'topic', durable: true})
  const args = ['publish_message', 'x', '-p', 'restricted', '--exchange', 'events', '--routing-key', 'other.key']
  const {stderr} = await runRmqctl(broker, args, {...asRmqctl, env: asClerk})
  return /topic/.test(stderr)
}

beforeEach(async () => {
  await send('PUT', '/users/clerk', {password: 's3cret', tags: 'policymaker'})
  await createVhost(broker, 'restricted', ['guest', 'clerk'])
  await send('PUT', '/exchanges/restricted/events', {type: 'topic', durable: true})
  await send('PUT', '/topic-permissions/restricted/clerk', grant)
})
afterEach(async () => {
  await send('DELETE', '/vhosts/restricted')
  await callApi(broker, 'DELETE', '/users/clerk')
})

describe('the topic permissions of a pruned exchange', () => {
  it('stay, or are a risk if the broker needs the exchange', async () => {
    const {exitCode, stdout} = await apply('exchanges: []')
    expect({exitCode, exists: await exists()}).toEqual({exitCode: needsExchange() ? 2 : 0, exists: needsExchange()})
    expect(/Risk of wider access:\n.*topic permissions.*\n +exchange events\n/.test(stdout)).toBe(needsExchange())
    expect(await listGrants()).toEqual([grant])
    expect(await isRestricted()).toBe(true)
  })

  it('stay if it is an auto-delete exchange that goes with a pruned queue', async () => {
    await send('DELETE', '/exchanges/restricted/events')
    await send('PUT', '/exchanges/restricted/events', {type: 'topic', durable: true, auto_delete: true})
    await send('PUT', '/topic-permissions/restricted/clerk', grant)
    for (const queue of ['one', 'two']) {
      await send('PUT', `/queues/restricted/${queue}`, {durable: true})
      await send('POST', `/bindings/restricted/e/events/q/${queue}`, {})
    }
    expect(await apply('queues: []')).toMatchObject({exitCode: needsExchange() ? 2 : 0})
    expect({exists: await exists(), grants: await listGrants()}).toEqual({exists: needsExchange(), grants: [grant]})
  })

  it.each(['topic_permissions: []', '  absent: {users: [{name: clerk}]}'])(
    'go without an option if the plan deletes them: %s',
    async (definitions) => {
      expect(await apply(`${definitions}\nexchanges: []`)).toMatchObject({exitCode: 0})
      expect({exists: await exists(), grants: await listGrants()}).toEqual({exists: false, grants: []})
    },
  )

  it('are no risk to another exchange', async () => {
    await send('PUT', '/exchanges/restricted/other', {type: 'topic', durable: true})
    expect(await apply('exchanges: [{name: events, type: topic}]')).toMatchObject({exitCode: 0})
    expect({exists: await exists('other'), grants: await listGrants()}).toEqual({exists: false, grants: [grant]})
  })

  it('come back with the undo file', async () => {
    const file = newUndoFile()
    const options = ['--undo-file', file, ...(needsExchange() ? ['--allow-data-loss-for', 'events'] : [])]
    expect(await apply('exchanges: []', options)).toMatchObject({exitCode: 0})
    expect(await listGrants()).toEqual(needsExchange() ? [] : [grant])
    expect(await runRmqctl(broker, ['apply', file], asRmqctl)).toMatchObject({exitCode: 0})
    expect({exists: await exists(), grants: await listGrants()}).toEqual({exists: true, grants: [grant]})
  })

  it('are no risk to a user who cannot see them', async () => {
    expect(await apply('exchanges: []', ['--undo-file', newUndoFile()], asClerk)).toMatchObject({exitCode: 0})
    expect({exists: await exists(), grants: await listGrants()}).toEqual({
      exists: false,
      grants: usesKhepri() ? [] : [grant],
    })
  })

  it('are printed if the broker becomes unreachable after the deletion', async ({skip}) => {
    if (!usesKhepri() || needsExchange()) skip()
    const proxy = new TcpProxy(broker.managementPort)
    await proxy.open()
    onTestFinished(() => proxy.close())
    proxy.onRequest = (request) => {
      if (request.startsWith('PUT /api/topic-permissions/')) proxy.close()
    }
    const {exitCode, stdout} = await apply('exchanges: []', [], {RMQCTL_URL: proxy.url, RMQCTL_RETRIES: '0'})
    expect(exitCode).toBe(3)
    const [, definitions = ''] = /To restore them, apply (.*)/.exec(stdout) ?? []
    expect(JSON.parse(definitions)).toEqual({topic_permissions: [grant]})
    expect(await runRmqctl(broker, ['apply', writeDefinitionsFile(definitions)], asRmqctl)).toMatchObject({exitCode: 0})
    expect(await listGrants()).toEqual([grant])
  })
})

describe.each([
  ['events', 'other'],
  ['--match=^events$', '--match=^other$'],
])('delete_exchange %s', (events, other) => {
  const remove = (target: string) =>
    runRmqctl(
      broker,
      ['delete_exchange', '-p', 'restricted', target, ...(target.startsWith('--') ? ['--yes'] : [])],
      asRmqctl,
    )

  it('keeps the topic permissions, or refuses until they are cleared', async () => {
    const {exitCode, stderr} = await remove(events)
    expect({exitCode, exists: await exists()}).toEqual({exitCode: needsExchange() ? 2 : 0, exists: needsExchange()})
    expect(stderr.includes('clear_topic_permissions -p restricted clerk events')).toBe(needsExchange())
    expect(await listGrants()).toEqual([grant])
    expect(await isRestricted()).toBe(true)
    await send('DELETE', '/topic-permissions/restricted/clerk/events')
    expect(await remove(events)).toMatchObject({exitCode: 0})
    expect({exists: await exists(), grants: await listGrants()}).toEqual({exists: false, grants: []})
  })

  it('deletes another topic exchange', async () => {
    await send('PUT', '/exchanges/restricted/other', {type: 'topic', durable: true})
    expect(await remove(other)).toMatchObject({exitCode: 0})
    expect({exists: await exists('other'), grants: await listGrants()}).toEqual({exists: false, grants: [grant]})
  })
})

it('delete_binding keeps the topic permissions of an auto-delete exchange, or refuses', async () => {
  await send('DELETE', '/exchanges/restricted/events')
  await send('PUT', '/exchanges/restricted/events', {type: 'topic', durable: true, auto_delete: true})
  await send('PUT', '/topic-permissions/restricted/clerk', grant)
  await send('PUT', '/queues/restricted/one', {durable: true})
  await send('POST', '/bindings/restricted/e/events/q/one', {routing_key: '#'})
  const {exitCode} = await runRmqctl(broker, ['delete_binding', '-p', 'restricted', 'events', 'one'], asRmqctl)
  expect({exitCode, exists: await exists()}).toEqual({exitCode: needsExchange() ? 2 : 0, exists: needsExchange()})
  expect(await listGrants()).toEqual([grant])
})

describe('the topic permissions of a replaced exchange', () => {
  const replaced = 'exchanges: [{name: events, type: topic, arguments: {alternate-exchange: amq.fanout}}]'

  it('stay', async () => {
    expect(await apply(replaced, ['--replace'])).toMatchObject({exitCode: 0})
    expect(await listGrants()).toEqual([grant])
    expect(await isRestricted()).toBe(true)
  })

  it('go if the plan deletes them', async () => {
    expect(await apply(`${replaced}\ntopic_permissions: []`, ['--replace'])).toMatchObject({exitCode: 0})
    expect(await listGrants()).toEqual([])
    expect(await isRestricted()).toBe(false)
  })
})
