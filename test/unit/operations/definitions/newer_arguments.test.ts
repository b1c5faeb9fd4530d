import {beforeEach, expect, it} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {accessRefused, FakeBroker} from '../../../helpers/fake_broker.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {planDefinitions, toFile} from '../../../helpers/plans.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
})

it.each([
  ['4.3.6', '24h', []],
  ['4.3.6', '25h', ['replace']],
  ['4.2.5', '24h', ['replace']],
])('on RabbitMQ %s, x-max-age %s instead of 1D leads to %j', async (version, age, actions) => {
  new FakeDirectory(version).addQueue('log', [], {'x-queue-type': 'stream', 'x-max-age': '1D'})
  const {changes} = await planDefinitions({queues: [{name: 'log', arguments: {'x-max-age': age}}]})
  expect(changes.map(({action}) => action)).toEqual(actions)
})

it('x-name-prefix is no difference, and does not keep a queue from being replaced', async () => {
  const broker = new FakeDirectory()
  broker.addQueue('new')
  expect((await planDefinitions({queues: [{name: 'new', arguments: {'x-name-prefix': 'a'}}]})).changes).toEqual([])
  broker.addQueue('old', [], {'x-name-prefix': 'a'})
  const file = toFile({queues: [{name: 'old', arguments: {'x-name-prefix': 'a', 'x-note': 1}}]})
  expect(await run('apply', file, '--replace')).toMatchObject({exitCode: 0})
})

it.each([
  ['4.4.2', 'stream', {'x-stream-initial-offset': 5}, false],
  ['4.4.2', 'quorum', {'x-stream-initial-offset': 5}, true],
  ['4.3.6', 'classic', {'x-member-placement-tag': 'zone'}, false],
  ['4.4.2', 'quorum', {'x-member-placement-tag': 'zone'}, false],
  ['4.4.2', 'classic', {'x-member-placement-tag': 'zone'}, true],
])('on RabbitMQ %s, a %s queue with %j is refused: %s', async (version, type, args, isRefused) => {
  new FakeBroker(version)
  const [change] = (await planDefinitions({queues: [{name: 'q', type, arguments: args}]})).changes
  expect(change?.blocker).toEqual(isRefused ? expect.stringContaining('rejects') : undefined)
})

it.each([
  ['other', 2, undefined],
  ['own', 0, 1],
])('an empty queue with the dead-letter routing key %s is replaced with exit code %i', async (key, exitCode, note) => {
  const broker = new FakeDirectory()
  const route = {'x-dead-letter-exchange': 'amq.topic', 'x-dead-letter-routing-key': key}
  broker.addQueue('q', [], route)
  broker.on(/^PUT \/queues/, (body) => (JSON.stringify(body).includes('"other"') ? accessRefused : undefined))
  const file = toFile({queues: [{name: 'q', arguments: {...route, 'x-note': 1}}]})
  expect(await run('apply', file, '--replace')).toMatchObject({exitCode})
  expect(broker.queues.get('q')?.arguments).toMatchObject(route)
  expect([broker.queues.get('q')?.arguments['x-note'], broker.leftovers]).toEqual([note, []])
})
