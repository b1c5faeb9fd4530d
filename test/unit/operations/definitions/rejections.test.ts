import {describe, expect, it} from 'vitest'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {toFile} from '../../../helpers/plans.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

function startBroker(version: string) {
  const broker = new FakeDirectory(version)
  const overview = {node: 'rabbit@one', cluster_name: 'mq', rabbitmq_version: version}
  broker.responses.set('/overview', {...overview, exchange_types: [{name: 'direct'}, {name: 'x-random'}]})
  const state = version === '4.3.6' ? 'denied' : 'permitted'
  broker.responses.set(
    '/deprecated-features',
    ['transient_nonexcl_queues', 'queue_master_locator'].map((name) => ({name, state})),
  )
  broker.addQueue('q')
  broker.addUser('service', ['protected'])
  return broker
}

const policy = (definition: object) => ({policies: [{name: 'p', pattern: '^none$', definition}]})
const parameter = (component: string, value: object) => ({parameters: [{component, name: 'limits', value}]})
const operatorPolicy = (definition: object) => parameter('operator_policy', {pattern: '^none$', definition})
const shovel = (value: object) =>
  parameter('shovel', {'src-uri': 'amqp://a', 'src-queue': 'a', 'dest-uri': 'amqp://b', 'dest-queue': 'b', ...value})
const queue = (fields: object) => ({rabbit_version: '3.8.9', queues: [{vhost: '/', name: 'new', ...fields}]})
const binding = (source: string, fields: object) => ({bindings: [{source, destination: 'q', ...fields}]})
const user = (fields: object) => ({users: [{name: 'new', ...fields}]})

/** Each row has definitions that the version rejects, and a neighbour that it accepts. */
const cases: [version: string, reason: string, rejected: object, accepted: object][] = [
  ['4.2.5', 'a policy cannot set x-queue-type', policy({'x-queue-type': 'quorum'}), policy({colour: 'red'})],
  ['4.2.5', 'in a policy, write max-length', policy({'x-max-length': 5}), policy({'max-length': 5})],
  ['4.2.5', 'the definition is empty', policy({}), policy({'shards-per-node': 1})],
  [
    '3.13.7',
    'needs the number of replicas',
    policy({'ha-mode': 'exactly'}),
    policy({'ha-mode': 'exactly', 'ha-params': 2}),
  ],
  [
    '3.13.7',
    'needs a list of node names',
    policy({'ha-mode': 'nodes'}),
    policy({'ha-mode': 'nodes', 'ha-params': ['a']}),
  ],
  ['3.13.7', 'takes no ha-params', policy({'ha-mode': 'all', 'ha-params': 2}), policy({'ha-mode': 'all'})],
  ['3.13.7', 'needs ha-mode', policy({'ha-sync-mode': 'manual'}), policy({'ha-mode': 'all', 'ha-sync-mode': 'manual'})],
  ['3.13.7', 'a negative delivery-limit', policy({'delivery-limit': -1}), policy({'delivery-limit': 0})],
  [
    '4.2.5',
    'only one of',
    policy({'federation-upstream': 'a', 'federation-upstream-set': 'all'}),
    policy({expires: 1}),
  ],
  [
    '4.3.6',
    'use queue-leader-locator',
    policy({'queue-master-locator': 'random'}),
    policy({'queue-leader-locator': 'random'}),
  ],
  ['4.2.5', 'cannot have max-age', operatorPolicy({'max-age': '1D'}), operatorPolicy({overflow: 'drop-head'})],
  ['3.10.8', 'cannot have overflow', operatorPolicy({overflow: 'drop-head'}), operatorPolicy({expires: 1})],
  [
    '4.2.5',
    'not max-channels',
    parameter('vhost-limits', {'max-channels': 1}),
    parameter('vhost-limits', {'max-queues': 9}),
  ],
  ['4.2.5', 'has no dest-uri', shovel({'dest-uri': undefined}), shovel({'dest-queue': undefined})],
  ['4.2.5', 'must be a number', shovel({'reconnect-delay': '5'}), shovel({'reconnect-delay': 5})],
  [
    '4.2.5',
    'both src-queue and src-exchange',
    shovel({'src-exchange': 'e'}),
    shovel({'src-queue': undefined, 'src-exchange': 'e'}),
  ],
  ['4.2.5', 'needs dest-address', shovel({'dest-protocol': 'amqp10'}), shovel({'dest-protocol': 'amqp091'})],
  [
    '4.2.5',
    'must start with amqp://',
    shovel({'src-uri': ['amqp://a', 'b:5672']}),
    shovel({'src-uri': ['amqp://a', 'amqps://b']}),
  ],
  ['4.2.5', 'write quorum', queue({type: 'Quorum'}), queue({type: 'delayed'})],
  ['4.2.5', 'at most 255 bytes', queue({name: 'ä'.repeat(128)}), queue({name: 'a'.repeat(255)})],
  [
    '4.2.5',
    'x-max-age must be',
    queue({type: 'stream', arguments: {'x-max-age': '7d'}}),
    queue({type: 'quorum', arguments: {'x-delivery-limit': '5'}}),
  ],
  ['4.3.6', 'denies transient queues', queue({durable: false}), queue({durable: true})],
  [
    '4.2.5',
    'no exchange type x-delayed-message',
    {exchanges: [{name: 'e', type: 'x-delayed-message'}]},
    {exchanges: [{name: 'e', type: 'x-random'}]},
  ],
  [
    '4.2.5',
    'x-match must be',
    binding('amq.match', {arguments: {'x-match': 'some'}}),
    binding('amq.direct', {arguments: {'x-match': 'some'}}),
  ],
  [
    '4.3.6',
    'at most two # wildcards',
    binding('amq.topic', {routing_key: '#.#.#'}),
    binding('amq.direct', {routing_key: '#.#.#'}),
  ],
  ['4.2.5', 'a new user needs a password', user({}), user({password_hash: ''})],
  [
    '4.2.5',
    'not max-queues',
    user({password: 's3cret', limits: {'max-queues': 1}}),
    user({password: 's3cret', limits: {'max-channels': 1}}),
  ],
  [
    '4.2.5',
    'the tag protected',
    user({name: 'service', tags: []}),
    user({name: 'service', limits: {'max-channels': 1}}),
  ],
  [
    '4.2.5',
    'write quorum',
    {vhosts: [{name: '/', default_queue_type: 'qourum'}]},
    {vhosts: [{name: '/', description: 'a'}]},
  ],
]

describe.each(cases)('on %s, a plan that would fail with "%s"', (version, reason, rejected, accepted) => {
  it('is refused before any change', async () => {
    const broker = startBroker(version)
    for (const command of ['diff', 'apply'])
      expect(await run(command, toFile(rejected))).toMatchObject({exitCode: 2, stderr: expect.stringContaining(reason)})
    expect(broker.writes).toEqual([])
  })

  it('has a neighbour that passes', async () => {
    startBroker(version)
    expect(await run('diff', toFile(accepted))).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/1 to (create|change)/),
    })
  })
})

it('a binding of an export whose queue is missing is named, unless the broker had named that queue', async () => {
  startBroker('4.2.5')
  const bindings = ['qq', 'amq.gen-a'].map((destination) => ({vhost: '/', source: 'amq.fanout', destination}))
  const {exitCode, stderr} = await run('diff', toFile({rabbit_version: '4.2.5', bindings}))
  expect({exitCode, stderr}).toEqual({
    exitCode: 0,
    stderr: expect.stringMatching(/^Note: [^\n]* needs the queue "qq"[^\n]*\n$/),
  })
})
