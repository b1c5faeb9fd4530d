import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {accessRefused} from '../../../helpers/fake_broker.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {absent, createShovel, planDefinitions, toFile} from '../../../helpers/plans.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeDirectory()
  for (const name of ['in', 'out', 'other']) broker.addQueue(name)
  for (const name of ['events', 'copies']) broker.addExchange(name, 'direct')
  broker.bind('copies', 'out', 'paid')
  broker.bind('copies', 'other', 'sent')
})

const toQueue = {'src-queue': 'in', 'dest-queue': 'out'}
const toExchange = {'src-exchange': 'events', 'src-exchange-key': 'paid', 'dest-exchange': 'copies'}
const queue = (name: string) => ({queues: [{name}]})
const exchange = (name: string) => ({exchanges: [{name}]})
const binding = (destination: string, key: string) => ({bindings: [{source: 'copies', destination, routing_key: key}]})

const listRisks = async (definitions: object) =>
  (await planDefinitions(definitions)).risks.map(({cause, kind, name}) => `${cause} ${kind} ${name}`)

describe('a shovel that stays', () => {
  it.each<[string, object, object, string]>([
    ['its destination queue', toQueue, queue('out'), 'queue out'],
    ['its source queue', toQueue, queue('in'), 'queue in'],
    ['its destination exchange', toExchange, exchange('copies'), 'exchange copies'],
    ['its source exchange', toExchange, exchange('events'), 'exchange events'],
    ['the queue behind its destination', toExchange, queue('out'), 'exchange copies'],
    ['the binding for its key', toExchange, binding('out', 'paid'), 'exchange copies'],
    [
      'a binding for any key',
      {'src-queue': 'in', 'dest-exchange': 'copies'},
      binding('other', 'sent'),
      'exchange copies',
    ],
    [
      'a binding of the exchange that it keeps',
      {'src-uri': 'amqp://blue', 'src-exchange': 'copies'},
      queue('out'),
      'exchange copies',
    ],
    [
      'the queue of the local protocol',
      {...toQueue, 'dest-protocol': 'local', 'dest-uri': 'amqp://a'},
      queue('out'),
      'queue out',
    ],
  ])('is a risk for a plan that deletes %s', async (_, ends, objects, expected) => {
    broker.setParameters(createShovel(ends))
    expect(await listRisks(absent(objects))).toEqual([`shovel-route ${expected}`])
  })

  it.each<[string, object, object]>([
    ['another queue', toQueue, queue('other')],
    ['a binding of its destination queue', toQueue, binding('out', 'paid')],
    ['the binding for another key', toExchange, binding('other', 'sent')],
    ['a queue with the name of a remote one', {...toQueue, 'dest-uri': 'amqp://blue'}, queue('out')],
    ['a queue with the name of one in another virtual host', {...toQueue, 'dest-uri': 'amqp:///b'}, queue('out')],
  ])('is no risk for a plan that deletes %s', async (_, ends, objects) => {
    broker.setParameters(createShovel(ends))
    expect(await planDefinitions(absent(objects))).toMatchObject({changes: [{action: 'delete'}], risks: []})
  })

  it.each([
    ['amqp://app:s3cret@localhost', undefined, true],
    ['amqps://One/%2F?heartbeat=5', undefined, true],
    ['amqp://localhost:5673', undefined, false],
    ['amqp://localhost/other', undefined, false],
    ['amqp://[::1]:5673', 5673, true],
    ['amqp://two:5673', 5673, true],
    ['amqp://localhost', 5673, false],
    ['amqp://blue:5673', 5673, false],
  ])('with %s, beside a listener on port %s, leads to this cluster: %s', async (uri, port, isOwn) => {
    const listeners = port && [{node: 'rabbit@two', protocol: 'amqp', port}]
    broker.responses.set('/overview', {node: 'rabbit@one', cluster_name: 'mq', rabbitmq_version: '4.2.5', listeners})
    broker.setParameters(createShovel({...toQueue, 'dest-uri': uri}))
    expect(await listRisks(absent(queue('out')))).toEqual(isOwn ? ['shovel-route queue out'] : [])
  })

  it('counts if it is stored in another virtual host', async () => {
    broker.setParameters({...createShovel(toQueue), vhost: 'links'})
    expect(await listRisks(absent(queue('out')))).toEqual(['shovel-route queue out'])
  })

  it('counts if the plan creates it', async () => {
    const definitions = {...absent(queue('out')), parameters: [createShovel(toQueue)]}
    expect(await listRisks(definitions)).toEqual(['shovel-route queue out'])
  })

  it('stops apply --prune, unless the loss is accepted', async () => {
    broker.setParameters(createShovel(toQueue))
    const argv = ['apply', '--prune', toFile({queues: [{name: 'in'}, {name: 'other'}]})]
    expect(await run(...argv)).toMatchObject({exitCode: 2, stdout: expect.stringContaining("the shovel 'feed'")})
    expect(broker.writes).toEqual([])
    expect(await run(...argv, '--allow-data-loss-for', 'out')).toMatchObject({exitCode: 0})
  })

  it('stops the deletion if it appears after the plan', async () => {
    broker.once(/^PUT \/queues\/new|^POST \/definitions/, () => void broker.setParameters(createShovel(toQueue)))
    expect(await run('apply', toFile({...absent(queue('out')), ...queue('new')}))).toMatchObject({exitCode: 3})
    expect(broker.queues.has('out')).toBe(true)
  })
})

it('a shovel is no risk if the plan deletes or redirects it', async () => {
  broker.setParameters(createShovel(toQueue))
  expect(await listRisks(absent(queue('out')))).toEqual(['shovel-route queue out'])
  expect(await listRisks(absent({...queue('out'), parameters: [createShovel(toQueue)]}))).toEqual([])
  const redirected = createShovel({...toQueue, 'dest-queue': 'other'})
  expect(await listRisks({...absent(queue('out')), parameters: [redirected]})).toEqual([])
})

it('a user who may not list shovels can delete a queue', async () => {
  broker.on(/^GET \/parameters/, () => accessRefused)
  expect(await planDefinitions(absent(queue('out')))).toMatchObject({changes: [{action: 'delete'}], risks: []})
  expect(broker.requests).toContainEqual(expect.stringMatching(/^GET \/parameters/))
})
