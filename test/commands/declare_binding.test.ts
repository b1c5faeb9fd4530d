import {setTimeout} from 'node:timers/promises'
import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'
import {accessRefused, FakeBroker} from '../helpers/fake_broker.ts'
import {notFound} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
  broker.addExchange('events', 'direct')
  broker.addQueue('orders')
})

describe('declare_binding', () => {
  it('exits with 64 without arguments, before any request', async () => {
    expect(await run('declare_binding')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('creates a binding once', async () => {
    const declare = () => run('declare_binding', 'events', 'orders', '--routing-key', 'paid')
    expect(await declare()).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/\nThe binding was created\n$/),
      stderr: '',
    })
    expect(await declare()).toMatchObject({exitCode: 0, stdout: expect.stringContaining('already exists')})
    expect(broker.writes).toEqual(['POST /bindings/e/events/q/orders'])
    expect(broker.bindings).toMatchObject([{routing_key: 'paid'}])
  })

  it.each([
    ['topic', 'disabled', 3],
    ['topic', 'enabled', 0],
    ['direct', 'disabled', 0],
  ])('after an interrupted request for a %s exchange with Khepri %s, exits with %i', async (type, state, exitCode) => {
    useFakeClock()
    broker.addExchange('events', type)
    broker.on(/^GET \/feature-flags/, () => [200, [{name: 'khepri_db', state}]])
    broker.once(/^POST \/bindings/, () => [502])
    expect(await run('declare_binding', 'events', 'orders', '--routing-key', 'paid', '--retries', '1')).toMatchObject({
      exitCode,
    })
    expect(broker.bindings).toMatchObject([{routing_key: 'paid'}])
  })

  it('exits with 65 if the queue does not exist', async () => {
    expect(await run('-q', 'declare_binding', 'events', 'other')).toEqual({
      exitCode: 65,
      stdout: '',
      stderr: "Error: there is no queue 'other' in vhost '/'.\n",
    })
  })

  it('names the exchange if both ends are missing, although the queue is reported first', async () => {
    broker.on(/^GET \/exchanges/, () => setTimeout<[number, object]>(20, [404, notFound]))
    expect((await run('declare_binding', 'nosuch', 'other')).stderr).toContain("there is no exchange 'nosuch'")
  })

  it('exits with 77 if the broker refuses access', async () => {
    broker.on(/^POST /, () => accessRefused)
    expect(await run('-q', 'declare_binding', 'events', 'orders')).toMatchObject({exitCode: 77, stdout: ''})
  })
})
