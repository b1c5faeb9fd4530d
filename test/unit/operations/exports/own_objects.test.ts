import {readFileSync} from 'node:fs'
import {describe, expect, it} from 'vitest'
import {withoutOwnItems} from '../../../../src/operations/exports/own_objects.ts'
import {describeUnfinished} from '../../../../src/operations/exports/unfinished_replacements.ts'
import {checksumOf} from '../../../../src/operations/replace/journal.ts'
import {temporaryObjectName} from '../../../../src/operations/temporary.ts'
import {FakeBroker} from '../../../helpers/fake_broker.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {management} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {createItem, createJournal} from '../../../helpers/replacement.ts'
import {type RunOutcome, run, runAs} from '../../../helpers/run.ts'
import {writeTemporaryFile} from '../../../helpers/stub_broker.ts'

mockNetwork()

const readSample = (name: string) =>
  JSON.parse(readFileSync(new URL(`../../../data/stored/v1/${name}.json`, import.meta.url), 'utf8'))
const write = (definitions: object) => writeTemporaryFile('definitions.json', JSON.stringify(definitions))
const listNames = (items: {name: string}[]) => items.map(({name}) => name)
const admin = (...args: string[]) => runAs('rabbitmqadmin', {HOME: '/nonexistent'}, ...args)

const temporary = temporaryObjectName({kind: 'queue', name: 'orders'})
const journalName = 'rmqctl-replacing-myk58asw-be0def5e'
const queue = (name: string, vhost = '/') => ({vhost, name, durable: true, auto_delete: false, arguments: {}})
const binding = (destination: string, source = 'amq.topic') => ({
  vhost: '/',
  source,
  destination,
  destination_type: 'queue',
  routing_key: 'k',
  arguments: {},
})
const journal = (value: object) => ({name: journalName, value: {vhost: '/', items: [], blockedUsers: [], ...value}})

/** The ways to export and to import, each of which returns the outcome and the definitions that were written or sent. */
const transfers = {
  async export_definitions(definitions: object) {
    management()
      .get('/api/definitions')
      .reply(200, {rabbit_version: '4.2.5', ...definitions})
    management().get('/api/vhosts').query(true).reply(200, [])
    const outcome = await run('export_definitions', '-')
    return {...outcome, result: JSON.parse(outcome.stdout)}
  },
  async 'rabbitmqadmin export'(definitions: object) {
    management().get('/api/definitions').reply(200, definitions)
    const file = write({})
    return {...(await admin('export', file)), result: JSON.parse(readFileSync(file, 'utf8'))}
  },
  import_definitions: (definitions: object) => recordImport(() => run('import_definitions', write(definitions))),
  'rabbitmqadmin import': (definitions: object) => recordImport(() => admin('import', write(definitions))),
}

async function recordImport(runImport: () => Promise<RunOutcome>) {
  let text = ''
  const api = management().persist()
  api.get('/api/overview').query(true).optionally().reply(200, {rabbitmq_version: '4.2.5', node: 'rabbit@one'})
  api
    .get(/^\/api\/vhosts\/[^/]+$/)
    .optionally()
    .reply((request: Request) => [200, {name: new URL(request.url).pathname.split('/').at(-1)}])
  api
    .get(/^\/api\/(nodes|parameters)/)
    .optionally()
    .reply(200, [])
  api
    .get('/api/whoami')
    .optionally()
    .reply(200, {name: 'guest', tags: ['administrator']})
  api.post('/api/definitions').reply(async (request: Request) => {
    text = await request.text()
    return [204]
  })
  return {...(await runImport()), result: JSON.parse(text)}
}

describe.each(Object.entries(transfers))('%s', (_, transfer) => {
  it('omits the objects of a move, and keeps its lasting exchange', async () => {
    const {exitCode, stderr, result} = await transfer(readSample('move').definitions)
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
    expect(listNames(result.policies)).toEqual(['retries'])
    expect(listNames(result.queues).sort()).toEqual(['invoices', 'parked'])
    expect(listNames(result.exchanges)).toEqual(['invoices.rmqctl'])
    expect(result.bindings).toMatchObject([{source: 'invoices.rmqctl', destination: 'invoices'}])
  })

  it.each(['old', 'new'])('omits the objects of a migration on the %s cluster', async (side) => {
    const {exitCode, result} = await transfer(readSample('migration')[side].definitions)
    expect([exitCode, result.queues.length]).toEqual([0, 2])
    expect(JSON.stringify(result)).not.toContain('rmqctl-')
  })

  it.each([
    ['replacement', 'invoices'],
    ['conversion', 'invoices'],
    ['exchange', 'events'],
  ])('exits with 3 after its work, beside an unfinished %s', async (sample, name) => {
    const {exitCode, stderr, result} = await transfer(readSample(sample).definitions)
    expect(exitCode).toBe(3)
    expect(stderr).toContain(`'${name}' in vhost '${sample}'`)
    expect(JSON.stringify(result)).not.toContain('rmqctl-')
  })

  it.each([
    ['the limit of a verified journal', 7],
    ['the block if the journal is forged', 0],
  ])('gives a user %s', async (_, limit) => {
    const {definitions} = readSample('conversion')
    if (limit === 0) definitions.global_parameters[0].value.blockedUsers[0].limit = 8
    expect((await transfer(definitions)).result.users).toMatchObject([
      {name: 'billing', limits: {'max-connections': limit}},
    ])
  })
})

describe('withoutOwnItems', () => {
  it.each(['restart', 'purge'])('omits what a %s leaves', (sample) => {
    const {nodes: _, definitions, ...lists} = readSample(sample)
    expect(JSON.stringify(definitions ?? lists)).toContain('rmqctl-')
    expect(JSON.stringify(withoutOwnItems(definitions ?? lists))).not.toContain('rmqctl-')
  })

  it("removes the block of a user who had no limit, in the format of rabbitmqctl's export", () => {
    const journal = createJournal({blockedUsers: [{user: 'app', limit: null}]})
    const value = Object.entries({...journal, blockedUsers: [{user: 'app', limit: 'null'}]})
    const users = [
      {name: 'app', limits: {'max-channels': 5, 'max-connections': 0}},
      {name: 'banned', limits: {'max-connections': 0}},
      {name: journalName, tags: [checksumOf({name: journalName, journal})]},
    ]
    const definitions = JSON.parse(JSON.stringify({users, global_parameters: [{name: journalName, value}]}))
    expect(withoutOwnItems(definitions).users).toEqual([{name: 'app', limits: {'max-channels': 5}}, users[1]])
  })

  it('omits a tap and the policy copy of an apply', () => {
    const tap = 'rmqctl-trace-off-1b9d6bcd-bbfd-4b2d-9b5d-ab8dfbbd4bed'
    const policies = [{name: `rmqctl-stand-in-${'a'.repeat(32)}-0`}]
    const definitions = {queues: [queue(tap)], bindings: [binding(tap)], policies}
    expect(withoutOwnItems(definitions)).toEqual({queues: [], bindings: [], policies: []})
  })

  it('keeps what people have named alike, and what the broker must reject', () => {
    const definitions = {
      users: [{name: 'rmqctl-migrate-admin'}, {name: 'rmqctl'}, {name: 'rmqctl-ci-0123abcd'}],
      permissions: [{user: 'rmqctl-migrate-admin', vhost: '/'}],
      vhosts: [{name: temporary}],
      queues: [queue('rmqctl-queue-metrics'), null, 5],
      bindings: [binding('rmqctl-queue-metrics')],
      policies: 'none',
    }
    expect(withoutOwnItems(definitions)).toEqual(definitions)
  })

  it.each([[[]], [[binding('orders')]]])('gives a queue its binding back once, beside %j', (others) => {
    const definitions = {queues: [queue('orders'), queue(temporary)], bindings: [binding(temporary), ...others]}
    expect(withoutOwnItems(definitions)).toEqual({queues: [queue('orders')], bindings: [binding('orders')]})
  })

  it('gives no binding to the queue of another virtual host', () => {
    const definitions = {queues: [queue('orders', 'other'), queue(temporary)], bindings: [binding(temporary)]}
    expect(withoutOwnItems(definitions).bindings).toEqual([])
  })

  it('gives an exchange its bindings and topic permissions back', () => {
    const {definitions} = readSample('exchange')
    definitions.exchanges.push({vhost: 'exchange', name: 'events'})
    expect(withoutOwnItems(definitions)).toMatchObject({
      bindings: [{source: 'events', destination: 'invoices'}],
      topic_permissions: [{exchange: 'events', write: '^invoice'}],
    })
  })
})

describe('describeUnfinished', () => {
  const queues = [queue('orders'), queue(temporary)]

  it.each([
    ['bindings whose journal is lost', {queues, bindings: [binding(temporary)]}, "'orders' in vhost '/'"],
    ['a journal of an unknown format', {global_parameters: [journal({compressed: 'AA=='})]}, "objects in vhost '/'"],
    ['blocked users', {global_parameters: [journal({blockedUsers: [{user: 'a'}]})]}, "objects in vhost '/'"],
  ])('finds %s, but not from another virtual host', (_, definitions, subject) => {
    expect(describeUnfinished(definitions)).toContain(`replacement of ${subject}, so`)
    expect(describeUnfinished(definitions, 'other')).toBeUndefined()
  })

  it.each([
    ['messages that stayed after the replacement', {queues, bindings: [binding('orders')]}],
    ['their move', {queues, bindings: [binding(temporary, 'rmqctl-move-myk58g9e-f58c8009')]}],
    ['an empty journal', {global_parameters: [journal({})]}],
    ['an invalid journal', {global_parameters: [{name: journalName, value: null}]}],
  ])('ignores %s', (_, definitions) => {
    expect(describeUnfinished(definitions)).toBeUndefined()
  })
})

describe.each([
  ['dump', ['dump']],
  ['dump of a virtual host', ['dump', '-p', '/']],
  ['export of a virtual host', ['export_definitions', '-p', '/', '-']],
])('a %s', (_, args) => {
  it.each([
    ['/', 3],
    ['other', args.includes('-p') ? 0 : 3],
  ])('beside a replacement in %s exits with %i', async (vhost, exitCode) => {
    const broker = new FakeDirectory()
    broker.addQueue('kept')
    broker.responses.set('/definitions', {vhosts: [{name: '/'}], queues: [queue('kept')]})
    broker.globalParameters.set(journalName, {vhost, items: [{...createItem(), vhost}], blockedUsers: []})
    expect(await run(...args)).toMatchObject({exitCode, stdout: expect.stringContaining('kept')})
  })
})

it('dump gives a blocked user its own limit', async () => {
  const broker = new FakeDirectory()
  const journal = createJournal({blockedUsers: [{user: 'guest', limit: 7}]})
  broker.globalParameters.set(journalName, journal)
  broker.addUser(journalName, [checksumOf({name: journalName, journal})])
  broker.responses.set('/user-limits', [{user: 'guest', value: {'max-connections': 0}}])
  const {exitCode, stdout} = await run('dump', '--json')
  expect([exitCode, JSON.parse(stdout).users]).toMatchObject([3, [{name: 'guest', limits: {'max-connections': 7}}]])
})

it('dump names a queue whose temporary queue has its bindings', async () => {
  const broker = new FakeBroker()
  for (const name of ['orders', temporary]) broker.addQueue(name)
  broker.addExchange('events', 'topic')
  broker.bind('events', temporary, 'k')
  expect(await run('dump')).toMatchObject({exitCode: 3, stderr: expect.stringContaining("of 'orders' in vhost '/'")})
})

it('apply takes the bindings of a temporary queue in an export for those of its queue', async () => {
  const broker = new FakeBroker()
  broker.addExchange('amq.topic', 'topic')
  broker.addQueue('orders')
  broker.bind('amq.topic', 'orders', 'old')
  const queues = [queue('orders'), queue(temporary)]
  const {stdout} = await run('diff', '--json', write({rabbit_version: '4.2.5', queues, bindings: [binding(temporary)]}))
  expect(JSON.parse(stdout).changes).toMatchObject([{action: 'create', kind: 'binding'}])
})

describe('the JSON of a dump', () => {
  it.each([
    ['rmqctl', ['import_definitions'], 2],
    ['rmqctl', ['import_definitions', '-p', '/'], 2],
    ['rmqctl', ['import_definitions', '--dry-run'], 2],
    ['rabbitmqctl', ['import_definitions'], 2],
    ['rabbitmqadmin', ['import'], 1],
  ])('is refused by %s %j', async (tool, args, exitCode) => {
    const broker = new FakeDirectory()
    const file = write(JSON.parse((await run('dump', '--json')).stdout))
    const outcome = await runAs(tool, {HOME: '/nonexistent'}, ...args, file)
    expect(outcome).toMatchObject({exitCode, stderr: expect.stringContaining('Use rmqctl apply.')})
    expect(broker.writes).toEqual([])
  })
})
