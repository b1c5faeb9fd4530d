// @versions 3.10.8 4.2.5 4.3

import {mkdtempSync, readFileSync, rmSync, statSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import amqp from 'amqplib'
import {afterAll, afterEach, describe, expect, it} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import {fillQueueByExchange} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, exportWithRabbitmqctl, runRmqctl, runRmqctlInNewProcess} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'
import {TcpProxy} from '../../helpers/tcp_proxy.ts'

const directory = mkdtempSync(join(tmpdir(), 'provisioning-'))
afterAll(() => rmSync(directory, {recursive: true}))

const vhost = 'shop/ä "1"'
const v = encodeURIComponent(vhost)
const user = 'clerk ü'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)

/** One of everything. */
async function populate() {
  const type = {default_queue_type: 'quorum', defaultqueuetype: 'quorum'}
  await send('PUT', `/vhosts/${v}`, {description: 'Shop', tags: 'a,b', ...type})
  await send('PUT', `/users/${encodeURIComponent(user)}`, {password: 's3cret', tags: 'management,monitoring'})
  await send('PUT', '/users/ghost', {password_hash: '', tags: ''})
  await send('PUT', `/user-limits/${encodeURIComponent(user)}/max-channels`, {value: 5})
  await send('PUT', `/permissions/${v}/${encodeURIComponent(user)}`, {configure: '^b', write: '.*', read: ''})
  await send('PUT', `/topic-permissions/${v}/${encodeURIComponent(user)}`, {
    exchange: 'amq.topic',
    write: '^a',
    read: '.*',
  })
  await send('PUT', `/vhost-limits/${v}/max-queues`, {value: 100})
  const upstream = {uri: 'amqp://u:pw-of-upstream@127.0.0.1:1', expires: 5}
  await send('PUT', `/parameters/federation-upstream/${v}/up`, {value: upstream})
  await send('PUT', `/operator-policies/${v}/cap`, {pattern: 'y', definition: {'max-length': 3}, 'apply-to': 'queues'})
  await send('PUT', `/policies/${v}/ttl`, {
    pattern: '^b',
    definition: {'message-ttl': 60000},
    priority: 2,
    'apply-to': 'queues',
  })
  await send('PUT', '/global-parameters/shop_map', {value: {b: {c: 'ä'}, a: 2.5}})
  await send('PUT', `/exchanges/${v}/events`, {
    type: 'topic',
    durable: true,
    arguments: {'alternate-exchange': 'amq.fanout'},
  })
  await send('PUT', `/queues/${v}/${encodeURIComponent('q/ä "2"')}`, {
    durable: true,
    arguments: {'x-queue-type': 'classic'},
  })
  await send('PUT', `/queues/${v}/quorum`, {durable: true, arguments: {'x-queue-type': 'quorum'}})
  await send('PUT', `/queues/${v}/stream`, {durable: true, arguments: {'x-queue-type': 'stream'}})
  await send('PUT', `/queues/${v}/plain`, {durable: true, arguments: {'x-queue-type': 'classic', 'x-max-length': 10}})
  await send('POST', `/bindings/${v}/e/events/q/plain`, {routing_key: 'a.#', arguments: {x: 1}})
  await send('POST', `/bindings/${v}/e/events/q/plain`, {routing_key: 'b/%2f', arguments: {}})
  await send('POST', `/bindings/${v}/e/amq.topic/q/quorum`, {routing_key: '', arguments: {}})
}

afterEach(async () => {
  const {body: vhosts} = await callApi(broker, 'GET', '/vhosts?columns=name')
  for (const {name} of vhosts) if (name !== '/') await callApi(broker, 'DELETE', `/vhosts/${encodeURIComponent(name)}`)
  const {body: users} = await callApi(broker, 'GET', '/users?columns=name')
  for (const {name} of users)
    if (name !== 'guest') await callApi(broker, 'DELETE', `/users/${encodeURIComponent(name)}`)
  await callApi(broker, 'DELETE', '/global-parameters/shop_map')
})

let files = 0
/** A definitions file with this content, which may be text. */
function fileOf(content: unknown, extension = typeof content === 'string' ? 'yaml' : 'json'): string {
  const path = join(directory, `${++files}.${extension}`)
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content))
  return path
}

const rmqctl = (...args: string[]) => runRmqctl(broker, args, asRmqctl)

/** The JSON output of `diff` or `apply`. */
async function planOf(...args: string[]) {
  const {stdout, stderr, exitCode} = await rmqctl(...args, '--formatter', 'json')
  return {exitCode, stderr, ...(stdout === '' ? {} : JSON.parse(stdout))}
}

const textOf = (value: unknown): string =>
  JSON.stringify(value, (_, item) =>
    item && typeof item === 'object' && !Array.isArray(item) ? Object.fromEntries(Object.entries(item).sort()) : item,
  )

/** Everything that is declared, each list in one order. */
async function state() {
  const {users, vhosts, rabbit_version: _, ...rest} = await send('GET', '/definitions')
  const lists = Object.entries({users, vhosts, ...rest}).filter(([, items]) => Array.isArray(items))
  return Object.fromEntries(lists.map(([name, items]) => [name, (items as unknown[]).map(textOf).sort()]))
}

const depthOf = async (queue: string) => {
  const all = await send('GET', `/queues/${v}?disable_stats=true&enable_queue_totals=true`)
  return all.find(({name}: {name: string}) => name === queue)?.messages
}

const inFile = (queues: unknown[], extra = {}) => fileOf({rmqctl: {vhost}, queues, ...extra})

describe('an export of the broker', () => {
  it('has no differences, whether the API or rabbitmqctl wrote it', async () => {
    await populate()
    const exports = {api: await send('GET', '/definitions'), rabbitmqctl: await exportWithRabbitmqctl(broker)}
    for (const [name, definitions] of Object.entries(exports)) {
      const plan = await planOf('diff', '--prune', '--prune-users', '--prune-vhosts', fileOf(definitions))
      expect({name, changes: plan.changes, exitCode: plan.exitCode}).toEqual({name, changes: [], exitCode: 0})
    }
  })

  it('may have an exchange that was imported without auto_delete, which 3.10 reports as `undefined`', async () => {
    await send('PUT', `/vhosts/${v}`, {})
    const odd = {vhost, name: 'odd', type: 'direct', durable: true, internal: false, arguments: {}}
    // What other versions make of it does not matter here.
    await callApi(broker, 'POST', '/definitions', {exchanges: [odd]})
    const definitions = await send('GET', '/definitions')
    expect(await planOf('diff', '--prune', fileOf(definitions))).toMatchObject({changes: [], exitCode: 0, stderr: ''})
  })

  it('omits the bindings of exclusive queues that are gone', async () => {
    await populate()
    const client = await amqp.connect(`${broker.amqpUrl}/${v}`)
    const channel = await client.createChannel()
    for (const name of ['reply ä', '']) {
      const {queue} = await channel.assertQueue(name, {exclusive: true})
      await channel.bindQueue(queue, 'events', 'reply')
    }
    const file = fileOf(await exportWithRabbitmqctl(broker))
    expect(await planOf('diff', file)).toMatchObject({changes: [], exitCode: 0})
    await client.close()
    const {changes, stderr, exitCode} = await planOf('apply', file)
    expect({changes, exitCode}).toEqual({changes: [], exitCode: 0})
    // From 4.3.8 and 4.4.1 on, the broker does not export them.
    if (isVersionAtLeast('4.3.8')) return expect(stderr).toBe('')
    // Only a name that someone has chosen may be a typo.
    expect(stderr).toMatch(/^Note: .* needs the queue "reply ä".*\n$/)
    expect((await rmqctl('apply', file)).stdout).toContain('2 bindings in the export ignored')
  })

  it('may have an exchange whose name cannot be part of a path', async () => {
    await populate()
    const client = await amqp.connect(`${broker.amqpUrl}/${v}`)
    const channel = await client.createChannel()
    await channel.assertExchange('..', 'fanout')
    await channel.bindExchange('events', '..', 'a')
    const plan = await planOf('diff', '--prune', fileOf(await exportWithRabbitmqctl(broker)))
    await channel.deleteExchange('..')
    await client.close()
    expect(plan).toMatchObject({changes: [], exitCode: 0})
  })

  it('is also understood as RabbitMQ 3.7 wrote it: tags as text, virtual hosts with a name alone', async () => {
    await populate()
    const {users, vhosts, rabbitmq_version: _, ...rest} = await send('GET', '/definitions')
    const old = {
      rabbit_version: '3.7.28',
      ...rest,
      users: users.map(({limits: _, tags, ...extra}: {limits: object; tags: string | string[]}) => ({
        ...extra,
        tags: String(tags),
      })),
      vhosts: vhosts.map(({name}: {name: string}) => ({name})),
    }
    expect(await planOf('diff', fileOf(old))).toMatchObject({changes: [], exitCode: 0})
    await send('DELETE', `/vhosts/${v}`)
    await send('DELETE', `/users/${encodeURIComponent(user)}`)
    expect((await planOf('apply', fileOf(old))).exitCode).toBe(0)
    expect((await send('GET', `/users/${encodeURIComponent(user)}`)).tags.toString()).toBe('management,monitoring')
    expect(await planOf('diff', fileOf(old))).toMatchObject({changes: [], exitCode: 0})
  })

  it('restores everything on an empty broker', async () => {
    await populate()
    const before = await state()
    const file = fileOf(await send('GET', '/definitions'))
    await send('DELETE', `/vhosts/${v}`)
    for (const name of [user, 'ghost']) await send('DELETE', `/users/${encodeURIComponent(name)}`)
    const applied = await planOf('apply', file)
    expect(applied.changes.filter(({result}: {result: string}) => result !== 'done')).toEqual([])
    expect(await state()).toEqual(before)
    expect(applied.exitCode).toBe(0)
  })
})

describe('apply', () => {
  it('is idempotent', async () => {
    await send('PUT', `/vhosts/${v}`, {})
    const file = fileOf(`
rmqctl: {vhost: 'shop/ä "1"'}
users: [{name: clerk ü, password: geheim, tags: [management]}]
exchanges: [{name: events, type: topic}]
queues: [{name: plain, type: classic}, {name: big, type: quorum, arguments: {x-max-length: 5}}]
bindings: [{source: events, destination: big, routing_key: 'a.#', arguments: {y: 2, x: 1.0}}]
policies: [{name: ttl, pattern: ^p, definition: {message-ttl: 5}}]
parameters: [{component: federation-upstream, name: up, value: {uri: [amqp://h]}}]
`)
    expect((await rmqctl('apply', file)).exitCode).toBe(0)
    const {stdout, stderr, exitCode} = await rmqctl('apply', file, '--trace-http')
    expect(stdout).toMatch(/^There is nothing to change; 7 unchanged/)
    expect(stderr).not.toMatch(/\b(PUT|POST|DELETE) /)
    expect(exitCode).toBe(0)
  })

  it('assumes classic queues if a virtual host has no default queue type', async () => {
    await send('PUT', `/vhosts/${v}`, {})
    const file = fileOf({vhosts: [{name: vhost, default_queue_type: 'classic', description: 'Shop'}]})
    expect((await planOf('apply', file)).changes).toMatchObject([{fields: [{path: 'description'}], result: 'done'}])
  })

  it('undoes manual changes, which diff prints with both values', async () => {
    await populate()
    const file = fileOf(await send('GET', '/definitions'))
    const changed = {pattern: '^b', definition: {'message-ttl': 5}, priority: 2, 'apply-to': 'queues'}
    await send('PUT', `/policies/${v}/ttl`, changed)
    const {stdout, exitCode} = await rmqctl('diff', '--exit-code', file)
    expect(stdout).toContain('definition.message-ttl: 5 → 60000')
    expect(exitCode).toBe(2)
    expect((await rmqctl('apply', file)).exitCode).toBe(0)
    expect((await send('GET', `/policies/${v}/ttl`)).definition).toEqual({'message-ttl': 60000})
  })

  it('distinguishes bindings by their arguments', async () => {
    await populate()
    const source = {source: 'amq.headers', destination: 'plain'}
    const bindings = ['all', 'any'].map((match) => ({...source, arguments: {'x-match': match, level: 1}}))
    const {stdout} = await rmqctl('diff', inFile([], {queues: undefined, bindings}))
    expect(stdout).toMatch(/\+ binding +amq\.headers → plain +x-match: all, level: 1\n/)
    expect(stdout).toMatch(/\+ binding +amq\.headers → plain +x-match: any, level: 1\n/)
  })

  it('replaces a queue only if --replace allows it, and keeps its messages and bindings', async () => {
    await populate()
    await fillQueueByExchange(broker, vhost, 'plain', 1)
    const file = inFile([{name: 'plain', type: 'classic', arguments: {'x-max-length': 20}}])
    const before = await state()
    for (const options of [[], ['--allow-data-loss']]) {
      const {exitCode, changes} = await planOf('apply', ...options, file)
      expect({exitCode, messages: changes[0].messages}).toEqual({exitCode: 2, messages: 1})
    }
    expect(await state()).toEqual(before)
    expect(await depthOf('plain')).toBe(1)
    expect((await planOf('apply', '--replace', file)).changes).toMatchObject([{action: 'replace', result: 'done'}])
    expect(await depthOf('plain')).toBe(1)
    const lasting = {arguments: {}, destination: 'plain', destination_type: 'queue', routing_key: ''}
    const added = JSON.stringify({...lasting, source: 'plain.rmqctl', vhost})
    expect((await state()).bindings).toEqual([before.bindings, added].flat().sort())
    expect((await send('GET', `/queues/${v}/plain`)).arguments).toMatchObject({'x-max-length': 20})
  })

  it('never deletes a stream without --allow-data-loss, even if it looks empty', async () => {
    await populate()
    const file = inFile([], {rmqctl: {vhost, absent: {queues: [{name: 'stream'}]}}})
    expect((await planOf('apply', '--prune', '--replace', file)).exitCode).toBe(2)
    expect((await callApi(broker, 'GET', `/queues/${v}/stream`)).status).toBe(200)
    expect((await planOf('apply', '--allow-data-loss', file)).exitCode).toBe(0)
    expect((await callApi(broker, 'GET', `/queues/${v}/stream`)).status).toBe(404)
  })

  it('prunes only within its scope', async () => {
    await populate()
    await send('PUT', '/vhosts/other', {})
    await send('PUT', '/queues/other/q', {durable: true, arguments: {}})
    await send('PUT', `/queues/${v}/temporary`, {
      durable: true,
      auto_delete: true,
      arguments: {'x-queue-type': 'classic'},
    })
    const plan = await planOf(
      'apply',
      '--prune',
      '--allow-data-loss',
      inFile([{name: 'plain', type: 'classic', arguments: {'x-max-length': 10}}]),
    )
    expect(plan.changes.map(({action, name}: Record<string, string>) => `${action} ${name}`).sort()).toEqual([
      'delete q/ä "2"',
      'delete quorum',
      'delete stream',
    ])
    const left = (await send('GET', '/queues?columns=name')).map(({name}: {name: string}) => name)
    expect(left.sort()).toEqual(['plain', 'q', 'temporary'])
    expect((await send('GET', `/policies/${v}`)).length).toBe(1)
  })

  it('keeps the password and the permissions of the user that it logs in as', async () => {
    const before = await state()
    const file = fileOf({
      users: [{name: 'guest'}],
      permissions: [{user: 'guest', vhost: '/', configure: '.*', write: '.*', read: '.*'}],
    })
    expect((await planOf('apply', '--prune', '--prune-users', file)).changes).toEqual([])
    expect(await state()).toEqual(before)
  })

  it('writes an undo file with mode 0600 that restores the old state', async () => {
    await populate()
    const before = await state()
    const undo = join(directory, 'undo.yaml')
    const file = fileOf(`
rmqctl: {vhost: 'shop/ä "1"', absent: {exchanges: [{name: events}], users: [{name: ghost}]}}
users: [{name: clerk ü, password: neu, tags: []}]
queues: [{name: plain, type: classic}, {name: new}]
policies: [{name: ttl, pattern: '^c', definition: {max-length: 1}}]
`)
    expect(
      (await planOf('apply', '--prune', '--replace', '--allow-data-loss', '--undo-file', undo, file)).exitCode,
    ).toBe(0)
    expect(statSync(undo).mode & 0o777).toBe(0o600)
    expect(await state()).not.toEqual(before)
    const {exitCode, stderr} = await planOf('apply', '--replace', '--allow-data-loss', undo)
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
    expect(await state()).toEqual(before)
  })

  it('changes nothing if the plan differs from the reviewed one', async () => {
    await populate()
    const file = inFile([{name: 'new', type: 'classic'}])
    const reviewed = fileOf((await rmqctl('diff', '--formatter', 'json', file)).stdout, 'json')
    const other = inFile([{name: 'newer', type: 'classic'}])
    expect((await planOf('apply', '--expect', reviewed, other)).exitCode).toBe(2)
    expect((await planOf('apply', '--expect', reviewed, file)).exitCode).toBe(0)
  })

  it('exits with 78 if the files are for another cluster', async () => {
    const file = fileOf({rmqctl: {cluster: 'mq-prod'}, queues: []})
    expect((await rmqctl('apply', file)).exitCode).toBe(78)
  })

  it('creates a queue if the user may do only that, and refuses other files before any change', async () => {
    await populate()
    await send('PUT', '/users/builder', {password: 'b', tags: 'management'})
    await send('PUT', `/permissions/${v}/builder`, {configure: '.*', write: '.*', read: '.*'})
    const credentialArgs = ['--username', 'builder', '--password', 'b']
    const queues = [{name: 'built', type: 'classic'}]
    expect((await planOf('apply', ...credentialArgs, inFile(queues))).exitCode).toBe(0)
    const policies = [{name: 'p', pattern: 'x', definition: {'max-length': 1}}]
    const refused = await planOf('apply', ...credentialArgs, inFile([...queues, {name: 'more'}], {policies}))
    expect(refused.exitCode).toBe(77)
    expect((await callApi(broker, 'GET', `/queues/${v}/more`)).status).toBe(404)
  })
})

describe('apply under interference', () => {
  const big = () =>
    fileOf({
      vhosts: [{name: vhost}],
      users: [{name: user, password: 'x'}],
      permissions: ['guest', user].map((each) => ({vhost, user: each, configure: '.*', write: '.*', read: '.*'})),
      exchanges: [{vhost, name: 'e'}],
      policies: [{vhost, name: 'p', pattern: 'q', definition: {'max-length': 5}}],
      queues: Array.from({length: 30}, (_, at) => ({vhost, name: `q${at}`, type: 'classic'})),
      bindings: Array.from({length: 30}, (_, at) => ({vhost, source: 'e', destination: `q${at}`, routing_key: 'k'})),
    })

  it('reports its progress if the broker becomes unavailable midway, and resumes from there', async () => {
    const file = big()
    const gate = new TcpProxy(broker.managementPort)
    await gate.open()
    gate.onRequest = (request) => {
      if (request.startsWith('PUT /api/policies')) gate.close()
    }
    const env = {RMQCTL_URL: gate.url, RMQCTL_RETRIES: '0'}
    const {stdout, exitCode} = await runRmqctl(broker, ['apply', '--formatter', 'json', file], {...asRmqctl, env})
    gate.close()
    const results = JSON.parse(stdout).changes.map(({kind, result}: Record<string, string>) => `${kind} ${result}`)
    expect([...new Set(results)].sort()).toEqual([
      'binding skipped',
      'exchange done',
      'permission done',
      'policy failed',
      'queue skipped',
      'user done',
      'vhost done',
    ])
    expect(exitCode).toBe(3)
    expect((await planOf('apply', file)).exitCode).toBe(0)
    expect((await planOf('diff', '--prune', file)).changes).toEqual([])
  })

  it('converges if two runs are concurrent', async () => {
    const file = big()
    const both = await Promise.all([1, 2].map(() => runRmqctlInNewProcess(broker, ['apply', file], asRmqctl)))
    for (const {exitCode, stdout, stderr} of both) expect({exitCode, stderr}, stdout).toEqual({exitCode: 0, stderr: ''})
    expect((await planOf('diff', '--prune', file)).changes).toEqual([])
  })
})

describe('secrets', () => {
  it('appear in no plan, with any formatter', async () => {
    await populate()
    writeFileSync(join(directory, 'token'), 'geheim-in-file\n')
    const file = fileOf(`
rmqctl: {vhost: 'shop/ä "1"'}
users: [{name: clerk ü, password: '\${env:TEST_PW}'}]
parameters:
  - {component: federation-upstream, name: up, value: {uri: 'amqp://u:\${file:token}@127.0.0.1:2'}}
queues: [{name: plain, type: classic, arguments: {x-max-length: '\${env:TEST_MAX}'}}]
`)
    const env = {TEST_PW: 'geheim-in-env', TEST_MAX: '271828'}
    for (const formatter of ['string', 'json', 'yaml', 'erlang', 'csv', 'table']) {
      const {stdout, stderr, exitCode} = await runRmqctl(broker, ['diff', '--formatter', formatter, file], {
        ...asRmqctl,
        env,
      })
      expect(exitCode).toBe(0)
      expect(stdout).toContain('up')
      expect(stdout + stderr).not.toMatch(/geheim|271828|pw-of-upstream/)
    }
    const {exitCode, stdout} = await runRmqctl(broker, ['apply', '--replace', file], {...asRmqctl, env})
    expect({exitCode, stdout}).toEqual({exitCode: 0, stdout: expect.not.stringMatching(/geheim|271828/)})
    expect((await send('GET', `/queues/${v}/plain`)).arguments['x-max-length']).toBe(271828)
    expect((await send('GET', `/parameters/federation-upstream/${v}/up`)).value.uri).toBe(
      'amqp://u:geheim-in-file@127.0.0.1:2',
    )
  })
})

describe('dump', () => {
  it('sorts by virtual host and name, keeps the type of classic queues, and omits temporary objects', async () => {
    await send('PUT', `/vhosts/${v}`, {})
    for (const name of ['z', 'a', 'm'])
      await send('PUT', `/queues/${v}/${name}`, {durable: true, arguments: {'x-queue-type': 'classic'}})
    await send('PUT', `/exchanges/${v}/brief`, {type: 'topic', auto_delete: true})
    await send('PUT', `/queues/${v}/brief`, {durable: true, auto_delete: true})
    await send('POST', `/bindings/${v}/e/brief/q/brief`, {routing_key: 'k'})
    const {stdout, stderr} = await rmqctl('dump', '-p', vhost)
    expect(stdout).toContain(
      ['a', 'm', 'z'].map((name) => `  - {name: ${name}, arguments: {x-queue-type: classic}}\n`).join(''),
    )
    expect(stdout).not.toContain('brief')
    expect(stderr).toBe('')
  })

  it('omits the bindings of server-named queues', async () => {
    await send('PUT', `/vhosts/${v}`, {})
    await send('PUT', `/permissions/${v}/${broker.username}`, {configure: '.*', write: '.*', read: '.*'})
    const client = await amqp.connect(`${broker.amqpUrl}/${v}`)
    try {
      const channel = await client.createChannel()
      const {queue} = await channel.assertQueue('', {durable: true, exclusive: false})
      await channel.bindQueue(queue, 'amq.topic', 'orders.#')
      expect((await rmqctl('dump', '-p', vhost)).stdout).toContain('bindings: []')
    } finally {
      await client.close()
    }
  })

  it('writes a file without differences, also when it is applied to a new virtual host', async () => {
    await populate()
    const file = join(directory, 'dump.yaml')
    expect((await rmqctl('dump', file)).exitCode).toBe(0)
    const text = readFileSync(file, 'utf8')
    expect(text).not.toMatch(/pw-of-upstream|s3cret|amq\.direct|auto_delete/)
    const env = {[String(text.match(/DEFINITIONS_UP_URI_PASSWORD\w*/))]: 'pw-of-upstream'}
    const same = await runRmqctl(broker, ['diff', '--exit-code', '--prune', file], {...asRmqctl, env})
    expect(same).toMatchObject({stdout: expect.stringMatching(/^There is nothing to change/), exitCode: 0})
    const dumpFile = join(directory, 'own.yaml')
    await rmqctl('dump', '-p', vhost, dumpFile)
    await send('PUT', '/vhosts/copy', {})
    expect(await runRmqctl(broker, ['apply', '-p', 'copy', dumpFile], {...asRmqctl, env})).toMatchObject({exitCode: 0})
    const names = async (of: string) =>
      (await send('GET', `/queues/${of}?columns=name`)).map(({name}: {name: string}) => name).sort()
    expect(await names('copy')).toEqual(await names(v))
  })
})
