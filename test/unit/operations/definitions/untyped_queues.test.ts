import {beforeEach, describe, expect, it} from 'vitest'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {planDefinitions} from '../../../helpers/plans.ts'

mockNetwork()

beforeEach(() => {
  const broker = new FakeDirectory()
  const overview = {node: 'rabbit@one', cluster_name: 'mq', rabbitmq_version: '4.2.5', default_queue_type: 'quorum'}
  broker.responses.set('/overview', overview)
  broker.responses.set('/vhosts/new', undefined)
  for (const type of ['classic', 'quorum'])
    broker.addVhost(type, {default_queue_type: type, metadata: {default_queue_type: type}})
})

describe('a new priority queue on a node whose default queue type is quorum', () => {
  it.each([
    [{name: 'quorum'}, {}, true],
    [{name: 'new'}, {}, true],
    [{name: 'classic'}, {}, false],
    [{name: 'new', default_queue_type: 'classic'}, {}, false],
    [{name: 'quorum'}, {type: 'classic'}, false],
    [{name: 'quorum'}, {auto_delete: true}, false],
    [{name: 'quorum'}, {durable: false}, false],
  ])('in the virtual host %j with %j is blocked: %s', async (vhost, fields, isBlocked) => {
    const queue = {vhost: vhost.name, name: 'jobs', arguments: {'x-max-priority': 5}, ...fields}
    const {changes} = await planDefinitions({vhosts: [vhost], queues: [queue]})
    expect(changes.some(({blocker}) => blocker?.includes('set type: classic'))).toBe(isBlocked)
  })
})

it.each([
  ['classic', {'x-delivery-limit': 3}, {}, /classic, which rejects x-delivery-limit: set type: quorum$/],
  ['quorum', {'x-max-age': '7D'}, {}, /quorum, which rejects x-max-age: set type: stream$/],
  ['quorum', {'x-delivery-limit': 3}, {auto_delete: true}, /classic, which rejects x-delivery-limit/],
  ['quorum', {'x-delivery-limit': 3, 'x-max-priority': 5}, {}, /no type accepts all of its arguments$/],
  ['quorum', {'x-delivery-limit': 3}, {}, /^$/],
])(
  'an untyped queue in the virtual host %s with %j and %j has the blocker %s',
  async (vhost, args, fields, blocker) => {
    const {changes} = await planDefinitions({queues: [{vhost, name: 'jobs', arguments: args, ...fields}]})
    expect(changes.map((change) => change.blocker ?? '')).toEqual([expect.stringMatching(blocker)])
  },
)
