import {beforeEach, describe, expect, it} from 'vitest'
import {buildUndoDefinitions} from '../../../../src/operations/definitions/apply/undo.ts'
import {listNeeds} from '../../../../src/operations/definitions/plan/plan.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {absent, planDefinitions} from '../../../helpers/plans.ts'

mockNetwork()

let broker: FakeDirectory
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
  broker.addQueue('q')
})

const newDefault = {vhosts: [{name: '/', default_queue_type: 'quorum'}]}
const newType = {queues: [{name: 'q', type: 'quorum'}]}
const connect = (fields = {}) =>
  broker.on(/^GET .*\/connections/, () => [
    200,
    [{name: 'c', vhost: '/', user: 'web', protocol: 'AMQP 0-9-1', ...fields}],
  ])
const breaksClients = async (definitions: object) =>
  (await planDefinitions(definitions)).changes.flatMap(listNeeds).includes('ignore-clients')

describe('a plan for a virtual host whose client consumes nothing', () => {
  it.each([
    ['only the default type', newDefault],
    ['only the type of a queue', newType],
  ])('needs --ignore-clients to change %s', async (_, definitions) => {
    expect(await breaksClients(definitions)).toBe(false)
    connect()
    expect(await breaksClients(definitions)).toBe(true)
  })

  it.each([
    ['both types together', {...newDefault, ...newType}],
    ['the default type and delete the classic queue', {...newDefault, ...absent({queues: [{name: 'q'}]})}],
    ['the description', {vhosts: [{name: '/', description: 'new', default_queue_type: 'classic'}]}],
  ])('may change %s', async (_, definitions) => {
    connect()
    expect((await planDefinitions(definitions)).changes).not.toEqual([])
    expect(await breaksClients(definitions)).toBe(false)
  })

  it.each([{exclusive: true}, {auto_delete: true}, {durable: false}, {type: 'quorum'}])(
    'may change the default type if the queue has %j',
    async (overrides) => {
      connect()
      broker.addQueue('q').overrides = overrides
      expect(await breaksClients(newDefault)).toBe(false)
    },
  )

  it.each(['Direct 0-9-1', 'MQTT 5-0'])('ignores a client that uses %s', async (protocol) => {
    connect({protocol})
    expect(await breaksClients(newDefault)).toBe(false)
  })
})

describe('quorum as the default type, without a listed client,', () => {
  const delay = {'x-message-ttl': 1000, 'x-dead-letter-exchange': ''}
  const disabled = {error: 'bad_request', reason: 'Stats in management UI are disabled on this node'}

  it.each<[string, () => unknown]>([
    ['an unbound delay exchange', () => broker.addExchange('delays', 'direct')],
    ['an unbound retry exchange', () => broker.addExchange('shop.retries', 'direct')],
    ['a delay queue that expires', () => broker.addQueue('wait', [], {...delay, 'x-expires': 11_000})],
    ['connections that cannot be listed', () => broker.on(/^GET .*\/connections/, () => [400, disabled])],
  ])('needs --ignore-clients because of %s', async (_, arrange) => {
    arrange()
    expect(await breaksClients(newDefault)).toBe(true)
  })

  it.each<[string, () => unknown]>([
    ['another unbound exchange', () => broker.addExchange('events', 'direct')],
    ['a delay exchange of another type', () => broker.addExchange('celery_delayed_0', 'topic')],
    [
      'a delay exchange with a permanent queue',
      () => [broker.addExchange('delays', 'direct'), broker.bind('delays', 'q')],
    ],
    ['a permanent delay queue', () => broker.addQueue('wait', [], delay)],
  ])('is only a notice despite %s', async (_, arrange) => {
    arrange()
    const [change] = (await planDefinitions(newDefault)).changes
    expect(change?.effects.behaviour).toMatchObject([
      {feature: 'default-queue-type', impact: 'notice'},
      {feature: 'declaration', impact: 'notice'},
    ])
  })
})

describe('the undo file of a new default type', () => {
  it.each([
    [undefined, 'classic'],
    ['stream', 'stream'],
  ])('restores %s as %s', async (before, restored) => {
    broker.vhosts[0] = {name: '/', metadata: {default_queue_type: before}}
    broker.responses.set('/vhosts', broker.vhosts[0])
    const {changes} = await planDefinitions(newDefault)
    expect(await buildUndoDefinitions(connectToMock(), changes)).toMatchObject({
      vhosts: [{default_queue_type: restored}],
    })
  })
})

describe('the policy that disables the delivery limit of a converted queue', () => {
  it.each([
    ['classic', false, []],
    ['classic', true, ['delivery-limit']],
    ['quorum', false, ['delivery-limit']],
  ])('is deleted for a queue that ends up %s (consumer: %s) with the risks %j', async (type, hasConsumer, causes) => {
    broker.addQueue('q', [{payload: 'm1'}], {'x-queue-type': 'quorum'})
    const policy = {name: 'unlimited', pattern: '.*', 'apply-to': 'quorum_queues', priority: 0}
    broker.policies.set(policy.name, {...policy, vhost: '/', definition: {'delivery-limit': -1}})
    if (hasConsumer) broker.setConsumer('q', 'web')
    const {risks} = await planDefinitions({queues: [{name: 'q', type}], ...absent({policies: [{name: policy.name}]})})
    expect(risks.map(({cause}) => cause)).toEqual(causes)
  })
})
