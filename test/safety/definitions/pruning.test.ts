// @versions 3.13.7 4.2.5

import {mkdirSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {dirname, join} from 'node:path'
import {afterAll, afterEach, beforeEach, describe, expect, it} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {TcpProxy} from '../../helpers/tcp_proxy.ts'

const directory = mkdtempSync(join(tmpdir(), 'pruning-'))
afterAll(() => rmSync(directory, {recursive: true}))

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)

const all = {configure: '.*', write: '.*', read: '.*'}
const queue = {durable: true, arguments: {}}
const policy = {pattern: '^x', definition: {'max-length': 9}}
const vhosts = ['prune-a', 'prune-b']

beforeEach(async () => {
  for (const vhost of vhosts) {
    await send('PUT', `/vhosts/${vhost}`)
    await send('PUT', `/permissions/${vhost}/guest`, all)
    await send('PUT', `/queues/${vhost}/q`, queue)
    await send('PUT', `/policies/${vhost}/p`, policy)
  }
  await send('PUT', '/users/prune-user', {password: 's3cret-1', tags: ''})
  await send('PUT', '/permissions/prune-a/prune-user', all)
})
afterEach(async () => {
  for (const vhost of [...vhosts, 'prune-c']) await callApi(broker, 'DELETE', `/vhosts/${vhost}`)
  await callApi(broker, 'DELETE', '/users/prune-user')
})

/** Writes files into an empty directory. */
function filesOf(files: Record<string, string>): string {
  const path = mkdtempSync(join(directory, 'files-'))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(path, name)), {recursive: true})
    writeFileSync(join(path, name), text)
  }
  return path
}

async function prune(path: string, ...options: string[]) {
  const argv = ['apply', '--prune', ...options, '--formatter', 'json', path]
  const {stdout, stderr, exitCode} = await runRmqctl(broker, argv, asRmqctl)
  const {changes = []} = JSON.parse(stdout || '{}')
  const deleted = changes.map((change: Record<string, string>) =>
    [change.action, change.kind, change.vhost, change.name ?? change.user].join(' '),
  )
  return {exitCode, stderr, deleted}
}

const nothing = {exitCode: 0, stderr: '', deleted: []}

describe('apply --prune deletes only what a file lists:', () => {
  it('not the queues of a virtual host for which another file lists policies', async () => {
    const path = filesOf({
      'a.yaml': 'rmqctl: {vhost: prune-a}\nqueues: [{name: q}]',
      'b.yaml': "rmqctl: {vhost: prune-b}\npolicies: [{name: p, pattern: '^x', definition: {max-length: 9}}]",
    })
    expect(await prune(path)).toEqual(nothing)
  })

  it('not the queues of a virtual host for which the same file lists policies', async () => {
    const path = filesOf({
      'a.yaml': `
queues: [{vhost: prune-a, name: q}]
policies: [{vhost: prune-b, name: p, pattern: '^x', definition: {max-length: 9}}]`,
    })
    expect(await prune(path)).toEqual(nothing)
  })

  it('not the queues of a virtual host that is only named', async () => {
    const path = filesOf({'a.yaml': 'vhosts: [{name: prune-b}]\nqueues: [{vhost: prune-a, name: q}]'})
    expect(await prune(path)).toEqual(nothing)
  })

  it('nothing that an export of one virtual host does not have', async () => {
    const file = join(directory, 'export.json')
    await runRmqctl(broker, ['export_definitions', '-q', '-p', 'prune-a', file], asRmqctl)
    expect(await prune(file, '--prune-users', '--vhost', 'prune-a')).toEqual(nothing)
  })

  it('everything for which a handwritten file has an empty list', async () => {
    const path = filesOf({'a.yaml': 'rmqctl: {vhost: prune-a}\npolicies: []'})
    expect(await prune(path)).toMatchObject({exitCode: 0, deleted: ['delete policy prune-a p']})
    const file = join(filesOf({'b.yaml': 'queues: []'}), 'b.yaml')
    expect(await prune(file, '--vhost', 'prune-b')).toMatchObject({exitCode: 0, deleted: ['delete queue prune-b q']})
    expect(await prune(file)).toEqual({...nothing, stderr: expect.stringContaining('queues has no effect')})
  })

  it('in the virtual host of the file, also for its second document', async () => {
    const definition = "{pattern: '^x', definition: {max-length: 9}}"
    const path = filesOf({
      'a.yaml': `rmqctl: {vhost: prune-a, owns: {name: '^mine'}}\nqueues: []\n---\npolicies: [${definition.replace('{', '{name: mine, ')}]\n`,
    })
    expect(await prune(path)).toMatchObject({exitCode: 0, deleted: ['create policy prune-a mine']})
  })

  it('not what another run needs while it replaces a queue', async () => {
    const name = 'rmqctl-queue-0123456789abcdef'
    await send('PUT', `/queues/prune-a/${name}`, queue)
    await send('PUT', `/policies/prune-a/${name}`, policy)
    await send('PUT', `/exchanges/prune-a/${name}-out`, {type: 'fanout'})
    await send('POST', `/bindings/prune-a/e/${name}-out/q/q`, {})
    const path = filesOf({
      'a.yaml': 'rmqctl: {vhost: prune-a}\nqueues: [{name: q}]\nexchanges: []\npolicies: []\nbindings: []',
    })
    expect(await prune(path, '--allow-data-loss')).toMatchObject({deleted: ['delete policy prune-a p']})
  })

  it('not the subscriptions of offline clients', async () => {
    const names = ['mqtt-subscription-meterqos1', 'stomp-subscription-PcuNq2pNLFaDSq7zr2lkQA', 'sharding: e - n - 0']
    for (const name of names) {
      await send('PUT', `/queues/prune-a/${encodeURIComponent(name)}`, queue)
      await send('POST', `/bindings/prune-a/e/amq.topic/q/${encodeURIComponent(name)}`, {routing_key: 'news'})
    }
    const path = filesOf({'a.yaml': 'rmqctl: {vhost: prune-a}\nqueues: [{name: q}]\nbindings: []'})
    expect(await prune(path)).toEqual(nothing)
  })
})

describe('apply revalidates right before a change:', () => {
  /** Runs apply, and does something at the first request whose method and path begin like this. */
  async function applyWhile(text: string, start: string, act: () => Promise<unknown>, ...options: string[]) {
    const gate = new TcpProxy(broker.managementPort)
    await gate.open()
    let done: Promise<unknown> | undefined
    gate.onRequest = (request) => {
      if (!request.startsWith(start)) return undefined
      done ??= act()
      return done
    }
    const argv = ['apply', ...options, '--formatter', 'json', filesOf({'a.yaml': text})]
    const {stdout, exitCode} = await runRmqctl(broker, argv, {...asRmqctl, env: {RMQCTL_URL: gate.url}})
    await done
    gate.close()
    expect(done).toBeDefined()
    const {changes = []} = JSON.parse(stdout || '{}')
    return {exitCode, errors: changes.flatMap(({error}: {error?: string}) => error ?? [])}
  }

  it('a password that was changed meanwhile stays', async () => {
    const text = 'vhosts: [{name: prune-c}]\nusers: [{name: prune-user, password: s3cret-2}]'
    const act = () => send('PUT', '/users/prune-user', {password: 's3cret-3', tags: ''})
    expect(await applyWhile(text, 'POST /api/definitions', act)).toEqual({
      exitCode: 3,
      errors: ['it has changed since the plan was made. Run the command again.'],
    })
    const login = {url: broker.url, username: 'prune-user', password: 's3cret-3'}
    // It has no tag for the management API, which is not a wrong password.
    expect((await callApi(login, 'GET', '/whoami')).body.reason).toMatch(/Not.*management user|not management/i)
  })

  it('a virtual host that was filled meanwhile stays', async () => {
    await send('DELETE', '/vhosts/prune-b')
    await send('PUT', '/vhosts/prune-b')
    await send('PUT', '/permissions/prune-b/guest', all)
    const text = 'rmqctl: {absent: {vhosts: [{name: prune-b}]}}\nvhosts: [{name: prune-c}]'
    const act = () => send('PUT', '/queues/prune-b/new', queue)
    expect(await applyWhile(text, 'POST /api/definitions', act)).toEqual({
      exitCode: 3,
      errors: ['it has gained the queue "new" since the plan was made. Run the command again.'],
    })
    expect((await callApi(broker, 'GET', '/queues/prune-b/new')).status).toBe(200)
  })

  it('messages that have arrived meanwhile stay', async () => {
    const text = `
vhosts: [{name: prune-c}]
policies: [{vhost: prune-a, name: small, pattern: '^q$', definition: {max-length: 1}}]`
    const message = {routing_key: 'q', payload: 'x', payload_encoding: 'string', properties: {}}
    const act = async () => {
      for (let index = 0; index < 3; index++) await send('POST', '/exchanges/prune-a/amq.default/publish', message)
    }
    expect(await applyWhile(text, 'POST /api/definitions', act)).toEqual({
      exitCode: 3,
      errors: ['the queue "q" would now lose messages. Run the command again.'],
    })
    const taken = {count: 9, ackmode: 'ack_requeue_false', encoding: 'auto'}
    expect(await send('POST', '/queues/prune-a/q/get', taken)).toHaveLength(3)
  })
})

it.each([
  ['apply', '--prune'],
  ['delete_exchange', '--match', '^link', '--yes'],
])('%s deletes a chain of bound exchanges', async (command, ...options) => {
  const names = Array.from({length: 400}, (_, index) => `link${String(index).padStart(3, '0')}`)
  await send('POST', '/definitions/prune-a', {
    exchanges: names.map((name) => ({name, type: 'fanout', durable: true, auto_delete: false, arguments: {}})),
    bindings: names.slice(1).map((destination, index) => ({
      source: names[index],
      destination,
      destination_type: 'exchange',
      routing_key: '',
      arguments: {},
    })),
  })
  const files = command === 'apply' ? [filesOf({'a.yaml': 'exchanges: []'})] : []
  const outcome = await runRmqctl(broker, [command, '-p', 'prune-a', ...options, ...files], asRmqctl)
  expect(outcome).toMatchObject({exitCode: 0, stdout: expect.stringMatching(/400 (exchanges were )?deleted/)})
  expect(JSON.stringify(await send('GET', '/exchanges/prune-a'))).not.toContain('link')
})
