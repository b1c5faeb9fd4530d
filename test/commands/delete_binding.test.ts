import {beforeEach, describe, expect, it} from 'vitest'
import {accessRefused, FakeBroker} from '../helpers/fake_broker.ts'
import {FakeDirectory} from '../helpers/fake_directory.ts'
import {run} from '../helpers/run.ts'

let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
  broker.addExchange('events', 'direct')
  broker.addQueue('orders')
  for (const key of ['paid', 'sent']) broker.bind('events', 'orders', key)
})

describe('delete_binding', () => {
  it('exits with 64 without arguments, before any request', async () => {
    expect(await run('delete_binding')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('deletes the binding with the routing key, and no other', async () => {
    expect(await run('delete_binding', 'events', 'orders', '--routing-key', 'paid')).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
    expect(broker.bindings).toMatchObject([{routing_key: 'sent'}])
  })

  it('deletes nothing if several bindings match', async () => {
    expect(await run('delete_binding', 'events', 'orders')).toMatchObject({
      exitCode: 64,
      stderr: expect.stringContaining('2 bindings match'),
    })
    expect(broker.writes).toEqual([])
  })

  it('exits with 69 if the broker responds with 204 and keeps the binding', async () => {
    broker.on(/^DELETE /, () => [204])
    expect(await run('delete_binding', 'events', 'orders', '--routing-key', 'paid')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('still exists'),
    })
  })

  it('exits with 77 if the broker refuses access', async () => {
    broker.on(/^DELETE /, () => accessRefused)
    expect(await run('-q', 'delete_binding', 'events', 'orders', '--routing-key', 'paid')).toMatchObject({
      exitCode: 77,
      stdout: '',
    })
  })
})

it.each(['us', 'undefined'])('delete_binding tells two bindings apart by the argument %s', async (value) => {
  const broker = new FakeDirectory()
  broker.addExchange('events', 'headers')
  broker.addQueue('orders')
  broker.responses.set(
    '/bindings/e/events/q/orders',
    ['eu', value].map((region) => ({routing_key: '', arguments: {region}, properties_key: region})),
  )
  await run('delete_binding', 'events', 'orders', '--argument', `region=${value}`)
  expect(broker.writes).toEqual([`DELETE /bindings/e/events/q/orders/${value}`])
})
