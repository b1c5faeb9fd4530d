import {beforeEach, describe, expect, it} from 'vitest'
import {createMessages, FakeBroker} from '../helpers/fake_broker.ts'
import {run} from '../helpers/run.ts'

const original = {pattern: '^orders', 'apply-to': 'queues', priority: 7, definition: {'message-ttl': 60_000}}

let broker: FakeBroker
let stored: object
beforeEach(() => {
  broker = new FakeBroker()
  stored = original
  broker.on(/^GET \/operator-policies/, () => [200, [{vhost: '/', name: 'ceiling', ...stored}]])
  broker.on(/^PUT \/operator-policies\/ceiling$/, (body) => {
    stored = body
    return [204]
  })
})

describe('update_operator_policy', () => {
  it('adds a key and keeps the rest', async () => {
    expect(await run('update_operator_policy', 'ceiling', 'max-length=5')).toMatchObject({exitCode: 0, stderr: ''})
    expect(stored).toEqual({...original, definition: {'message-ttl': 60_000, 'max-length': 5}})
  })

  it('refuses to drop messages', async () => {
    broker.addQueue('orders', createMessages(10))
    expect(await run('update_operator_policy', 'ceiling', 'max-length=5')).toMatchObject({exitCode: 2})
    expect(broker.writes).toEqual([])
  })

  it('does not create a policy', async () => {
    expect(await run('update_operator_policy', 'other', 'max-length=5')).toMatchObject({
      exitCode: 65,
      stderr: "Error: there is no operator policy 'other' in vhost '/': create it with set_operator_policy.\n",
    })
  })
})
