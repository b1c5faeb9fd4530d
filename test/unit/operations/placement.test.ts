import {beforeEach, describe, expect, it} from 'vitest'
import {HttpClient} from '../../../src/client/http/client.ts'
import {fetchNodeChooser} from '../../../src/operations/placement.ts'
import {accessRefused, FakeBroker} from '../../helpers/fake_broker.ts'
import {origin} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {createSettings} from '../../helpers/settings.ts'

mockNetwork()

let broker: FakeBroker
let client: HttpClient
let nodes: Record<string, object>
beforeEach(() => {
  broker = new FakeBroker()
  client = HttpClient.connect(createSettings(origin))
  nodes = {a: {}, b: {}, c: {}}
  return () => client.close()
})

const quorum = {'x-queue-type': 'quorum'}

async function place(count: number, queue: object = {}, previousNode?: string) {
  const states = Object.entries(nodes).map(([name, state]) => ({name, type: 'disc', running: true, ...state}))
  broker.on(/^GET \/nodes/, () => [200, states])
  const chooseNode = await fetchNodeChooser(client, '/', (name) => name === 'leaving')
  const declaration = {name: 'orders', type: 'quorum', arguments: {}, ...queue}
  return Array.from({length: count}, () => chooseNode(declaration, previousNode))
}

describe('fetchNodeChooser', () => {
  it('assigns nodes round-robin', async () => {
    expect(await place(4)).toEqual(['a', 'b', 'c', 'a'])
  })

  it('begins with the fewest leaders in the virtual host, then in the cluster', async () => {
    broker.addQueue('here', [], quorum).overrides = {node: 'a'}
    for (const name of ['far', 'away']) broker.addQueue(name, [], quorum).overrides = {node: 'b', vhost: 'other'}
    for (const name of ['leaving', 'classic'])
      broker.addQueue(name, [], name === 'leaving' ? quorum : {}).overrides = {node: 'c'}
    expect(await place(3)).toEqual(['c', 'b', 'a'])
  })

  it.each([{running: false}, {being_drained: true}])('skips a node with %j', async (state) => {
    nodes.b = state
    expect(await place(3)).toEqual(['a', 'c', 'a'])
    expect(await place(1, {type: 'classic'}, 'b')).toEqual([undefined])
  })

  it('keeps a classic queue on its node', async () => {
    expect(await place(2, {type: 'classic'}, 'b')).toEqual(['b', 'b'])
  })

  it('leaves a queue with a locator to the broker', async () => {
    const definition = {'queue-leader-locator': 'client-local'}
    broker.policies.set('local', {name: 'local', pattern: '^local$', 'apply-to': 'queues', priority: 0, definition})
    expect(await place(1, {name: 'local'})).toEqual([undefined])
    expect(await place(1, {arguments: {'x-queue-leader-locator': 'balanced'}})).toEqual([undefined])
  })

  it('leaves all to the broker if the user may not list nodes', async () => {
    broker.on(/^GET \/nodes/, () => accessRefused)
    expect(await place(1)).toEqual([undefined])
  })
})
