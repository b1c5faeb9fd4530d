import {beforeEach, describe, expect, it} from 'vitest'

import {useFakeClock} from '../../../helpers/clock.js'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.js'
import {createMessages, FakeBroker, type FakeQueue} from '../../../helpers/fake_broker.js'
import {mockNetwork, omittedQueues} from '../../../helpers/network.js'
import {run} from '../../../helpers/run.js'

mockNetwork()

const all = ['m1', 'm2', 'm3']
const outage = "queue 'remote' in vhost '/' is down on node rabbit@two"

let broker: FakeBroker
let remote: FakeQueue
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker('3.10.8')
  broker.addExchange('events', 'fanout')
  broker.addQueue('local', createMessages(3), {'x-dead-letter-exchange': 'events'})
  remote = broker.addQueue('remote')
  remote.overrides = {node: 'rabbit@two'}
  broker.bind('events', 'remote')
})

/** Does what 3.10.8 does when the node of a classic queue stops. test/safety/faults/degraded_cluster.slow.test.ts shows it on a real cluster. */
function stopNode(): void {
  remote.overrides.state = 'down'
  omittedQueues.push({name: 'remote', vhost: '/', type: 'classic', arguments: {}, ...remote.overrides})
  broker.bindings = broker.bindings.filter(({destination}) => destination !== 'remote')
}

const replaceExchange = () =>
  run(
    'apply',
    '-p',
    '/',
    '--replace',
    '--allow-data-loss',
    writeDefinitionsFile('{"exchanges":[{"name":"events","type":"topic"}]}'),
  )

describe('a classic queue on another node, before 3.13', () => {
  it('gets the messages of a move', async () => {
    expect(await run('move_messages', 'local', 'remote')).toMatchObject({exitCode: 0})
    expect(broker.getPayloads('remote')).toEqual(all)
    expect(broker.leftovers).toEqual([])
  })

  it('leaves them in the source if it stops during the move', async () => {
    broker.on(/^PUT \/parameters\/shovel/, stopNode)
    expect(await run('move_messages', 'local', 'remote')).toMatchObject({exitCode: 3})
    expect(broker.getPayloads('local')).toEqual(all)
    expect(broker.leftovers).toEqual([])
  })

  it('may be the dead-letter queue while it is down', async () => {
    stopNode()
    const outcome = await run('get_messages', 'local', '--reject')
    expect(outcome).toMatchObject({exitCode: 69, stderr: expect.stringContaining(outage)})
    expect(broker.getPayloads('local')).toEqual(all)
  })

  it('prevents the replacement of an exchange while it is down', async () => {
    stopNode()
    expect(await replaceExchange()).toMatchObject({exitCode: 2, stderr: expect.stringContaining(outage)})
    expect(broker.writes).toEqual([])
  })

  it.each([
    ['before the old exchange is deleted', /^PUT \/exchanges/],
    ['while the temporary exchange has the only binding', /^POST \/definitions/],
  ])('leaves the replacement for the next run if it stops %s', async (_, request) => {
    broker.on(/^GET \/users\/guest\/permissions/, () => [200, [{vhost: '/', configure: '.*', write: '.*', read: '.*'}]])
    // An import of only bindings gives the temporary exchange its own.
    broker.on(request, (body) => {
      if (!body.bindings || body.exchanges) stopNode()
    })
    expect(await replaceExchange()).toMatchObject({exitCode: 3})
    const deletions = broker.writes.filter((write) => write.startsWith('DELETE /exchanges'))
    expect(deletions).toEqual(request.test('PUT /exchanges') ? [] : ['DELETE /exchanges/events'])
  })
})
