import {beforeEach, describe, expect, it} from 'vitest'
import {accessRefused, FakeBroker} from '../helpers/fake_broker.ts'
import {run} from '../helpers/run.ts'

let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
})

describe('declare_queue', () => {
  it('exits with 64 without arguments, before any request', async () => {
    expect(await run('declare_queue')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('creates a queue with its type and arguments', async () => {
    const outcome = await run('declare_queue', 'orders', '--type', 'quorum', '--argument', 'x-max-length=10')
    expect(outcome).toEqual({
      exitCode: 0,
      stdout: "Declaring queue 'orders' in vhost '/' ...\nThe queue was created\n",
      stderr: '',
    })
    expect(broker.queues.get('orders')?.arguments).toEqual({'x-queue-type': 'quorum', 'x-max-length': 10})
  })

  it('quotes the name of an argument that could pass for advice', async () => {
    broker.addQueue('orders', [], {'x-lock. To unlock it, run: sh': 1})
    expect((await run('declare_queue', 'orders')).stderr).toContain('"arguments.x-lock. To unlock it, run: sh" is 1')
  })

  it('changes nothing if the queue exists, and names a property that differs', async () => {
    broker.addQueue('orders')
    expect(await run('declare_queue', 'orders')).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('already exists'),
    })
    expect(await run('declare_queue', 'orders', '--transient')).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining('durable is true and not false'),
    })
    expect(broker.writes).toEqual([])
  })

  it('exits with 77 if the broker refuses access', async () => {
    broker.on(/^PUT /, () => accessRefused)
    expect(await run('-q', 'declare_queue', 'orders')).toMatchObject({exitCode: 77, stdout: ''})
  })
})
