import {beforeEach, describe, expect, it} from 'vitest'
import {accessRefused, FakeBroker} from '../helpers/fake_broker.ts'
import {run} from '../helpers/run.ts'

let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
})

describe('declare_exchange', () => {
  it('exits with 64 without arguments, before any request', async () => {
    expect(await run('declare_exchange')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('creates an exchange with its type and properties', async () => {
    const outcome = await run('declare_exchange', 'events', '--type', 'topic', '--internal')
    expect(outcome).toEqual({
      exitCode: 0,
      stdout: "Declaring exchange 'events' in vhost '/' ...\nThe exchange was created\n",
      stderr: '',
    })
    expect(broker.exchanges.get('events')).toMatchObject({
      type: 'topic',
      internal: true,
      durable: true,
      auto_delete: false,
    })
  })

  it('changes nothing if the exchange exists with another type', async () => {
    broker.addExchange('events', 'topic')
    expect(await run('declare_exchange', 'events')).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining('type is "topic" and not "direct"'),
    })
    expect(broker.writes).toEqual([])
  })

  it('exits with 77 if the broker refuses access', async () => {
    broker.on(/^PUT /, () => accessRefused)
    expect(await run('-q', 'declare_exchange', 'events')).toMatchObject({exitCode: 77, stdout: ''})
  })
})
