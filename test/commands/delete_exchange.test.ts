import {describe, expect, it} from 'vitest'
import {testSelection} from '../helpers/base_commands.ts'
import {FakeBroker} from '../helpers/fake_broker.ts'
import {management, mockWhoami, notFound} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

describe('delete_exchange', () => {
  it('exits with 64 without arguments, before any request', async () => {
    expect(await run('delete_exchange')).toMatchObject({exitCode: 64, stdout: ''})
  })

  testSelection({
    argv: ['delete_exchange', '-p', 'orders'],
    isExtension: true,
    pluralNoun: 'exchanges',
    pastParticiple: 'deleted',
    list: (names) => {
      management().get('/api/whoami').optionally().reply(200, {name: 'guest', tags: []})
      const exchanges = names.map((name) => ({name, type: 'fanout'}))
      management()
        .get('/api/exchanges/orders')
        .query({columns: 'name,type', disable_stats: 'true'})
        .reply(200, exchanges)
    },
    remove: (name) => {
      management().get(`/api/exchanges/orders/${name}`).reply(200, {name: 'found'})
      return management().delete(`/api/exchanges/orders/${name}`)
    },
  })
})

it.each([
  [404, 0],
  [200, 65],
])(
  'after a 400 for the deletion and a %i for the exchange, delete_exchange exits with %i',
  async (status, exitCode) => {
    mockWhoami([])
    management().get('/api/exchanges/%2F/events').twice().reply(200, {name: 'events'})
    management().delete('/api/exchanges/%2F/events').reply(400, {error: 'bad_request', reason: 'function_clause'})
    management()
      .get('/api/exchanges/%2F/events')
      .reply(status, status === 200 ? {name: 'events'} : notFound)
    expect(await run('delete_exchange', 'events')).toMatchObject({exitCode})
  },
)

describe('delete_exchange --if-unused', () => {
  it.each([['events'], ['--match', '^events', '--yes']])('keeps an exchange with a binding: %s', async (...args) => {
    const broker = new FakeBroker()
    broker.addExchange('events', 'direct')
    broker.bind('events', 'orders')
    expect(await run('delete_exchange', '--if-unused', ...args)).toMatchObject({exitCode: 65})
    expect(broker.writes).toEqual([])
  })

  it('has the broker check for bindings too', async () => {
    new FakeBroker().addExchange('events', 'direct')
    expect((await run('delete_exchange', '--if-unused', 'events', '--trace-http')).stderr).toMatch(
      /DELETE \S+\?if-unused=true 204/,
    )
  })
})

it('delete_exchange does not blame permissions for a built-in exchange', async () => {
  management().get('/api/exchanges/%2F/amq.direct').reply(200, {name: 'amq.direct'})
  const stderr = "Error: exchange 'amq.direct' is built in, so it cannot be deleted.\n"
  expect(await run('delete_exchange', 'amq.direct')).toMatchObject({exitCode: 77, stderr})
})
