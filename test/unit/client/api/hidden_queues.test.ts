import {beforeEach, describe, expect, it} from 'vitest'

import {useFakeClock} from '../../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {createMessages, FakeBroker, type FakeQueue} from '../../../helpers/fake_broker.ts'
import {mockNetwork, omittedQueues} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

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
  describe.each([
    'move_messages local remote',
    'move_messages local remote --header kind=paid',
    'requeue_messages local',
  ])('%s', (line) => {
    const move = (...options: string[]) => run(...line.split(' '), ...options)
    beforeEach(() => {
      broker.addQueue('local', createMessages(3, {kind: 'paid', 'x-first-death-queue': 'remote'}))
      Object.assign(remote.arguments, {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'local'})
    })

    it('is refused, because the queue would drop messages if its node stopped', async () => {
      expect(await move()).toMatchObject({exitCode: 2, stderr: expect.stringContaining('if its node stops')})
      expect([broker.getPayloads('local'), broker.startedShovels]).toEqual([all, []])
    })

    it.each<[string, () => unknown, string[]]>([
      ['with --allow-data-loss', () => {}, ['--allow-data-loss']],
      ['to a synchronised mirror', () => (remote.overrides.synchronised_slave_nodes = ['rabbit@three']), []],
      ['to the node of the source', () => (remote.overrides.node = 'rabbit@one'), []],
      ['on 3.13', () => Object.assign(broker, {version: '3.13.7'}), []],
    ])('moves the messages %s', async (_, arrange, options) => {
      arrange()
      expect(await move(...options)).toMatchObject({exitCode: 0})
      expect([broker.getPayloads('remote'), broker.leftovers]).toEqual([all, []])
    })
  })

  it('gets no dead letters if it is found as their origin only during a requeue', async () => {
    broker.addQueue('local', createMessages(3, {'NServiceBus.FailedQ': 'remote'}), {'x-queue-type': 'quorum'})
    const outcome = await run('requeue_messages', 'local', '--yes')
    expect(outcome).toMatchObject({exitCode: 3, stderr: expect.stringContaining('if its node stops')})
    expect([broker.getPayloads('local'), broker.leftovers]).toEqual([all, []])
  })

  it.each<[string, number, object, string[], boolean]>([
    ['as a classic queue', 2, {}, [], true],
    ['as a quorum queue', 2, {type: 'quorum'}, [], false],
    ['with a synchronised mirror', 2, {}, ['rabbit@one'], false],
    ['on a single node', 1, {}, [], false],
  ])('is at risk when it is replaced %s', async (_, nodeCount, fields, mirrors, isAtRisk) => {
    const nodes = ['rabbit@two', 'rabbit@one'].slice(0, nodeCount).map((name) => ({name, running: true}))
    broker.on(/^GET \/nodes/, () => [200, nodes])
    remote.overrides.synchronised_slave_nodes = mirrors
    const queues = [{name: 'remote', arguments: {'x-max-length': 100}, ...fields}]
    const {stdout, stderr} = await run('diff', '-p', '/', writeDefinitionsFile(JSON.stringify({queues})))
    expect(stdout).toContain('remote')
    expect(`${stdout}${stderr}`.includes('if its node stops')).toBe(isAtRisk)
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
