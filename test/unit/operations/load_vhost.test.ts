import {beforeEach, expect, it} from 'vitest'
import {HttpClient} from '../../../src/client/http/client.ts'
import {findArrivalRisks} from '../../../src/model/risks/arrivals.ts'
import {unknownVolume} from '../../../src/model/vhost_state.ts'
import {loadVhost} from '../../../src/operations/state/load.ts'
import {createMessages, FakeBroker} from '../../helpers/fake_broker.ts'
import {origin} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {createSettings} from '../../helpers/settings.ts'

mockNetwork()

let broker: FakeBroker
let client: HttpClient
beforeEach(() => {
  broker = new FakeBroker()
  broker.addQueue('delay', createMessages(2), {'x-message-ttl': 1000, 'x-dead-letter-exchange': 'dlx'})
  broker.addExchange('dlx', 'direct', {arguments: {'alternate-exchange': 'rest'}})
  broker.addExchange('rest', 'fanout')
  broker.addQueue('work')
  broker.bind('rest', 'work')
  broker.addExchange('unrelated', 'fanout')
  broker.addQueue('unrelated')
  client = HttpClient.connect(createSettings(origin))
  return () => client.close()
})

const load = () => loadVhost(client, '/', {queues: ['delay']})

it('loads a queue and its dead-letter route without a listing of queues, exchanges or bindings', async () => {
  const state = await load()
  expect(state.findReceivers('dlx')).toEqual(['work'])
  expect(findArrivalRisks(state, 'delay', unknownVolume)).toEqual([])
  expect(broker.requests.filter((request) => /^GET \/(queues|exchanges|bindings)$|unrelated/.test(request))).toEqual([])
})

it('throws if asked for something that it has not loaded', async () => {
  const state = await load()
  for (const ask of [
    () => state.queues,
    () => state.findQueue('unrelated'),
    () => state.findReceivers('unrelated'),
    () => state.consumers('work'),
    () => state.deadLetterRoute('delay'),
  ])
    expect(ask).toThrow('not loaded')
})

it.each([
  ['many queues', Array.from({length: 200}, (_, index) => `q${index}`)],
  ['a queue whose name cannot be part of a path', ['..']],
])('lists the virtual host if a route has %s', async (_, names) => {
  for (const name of names) {
    broker.addQueue(name)
    broker.bind('rest', name)
  }
  expect((await load()).findReceivers('dlx')).toEqual(['work', ...names])
  expect(broker.requests.length).toBeLessThan(20)
})

it('does not rely on a dead-letter queue that is down', async () => {
  broker.addQueue('work').overrides = {state: 'down'}
  expect(findArrivalRisks(await load(), 'delay', unknownVolume)).toMatchObject([{cause: 'message-ttl'}])
})

it('knows that an empty dead-letter routing key names no queue', async () => {
  broker.addQueue('delay', [], {'x-message-ttl': 1, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': ''})
  expect(findArrivalRisks(await load(), 'delay', {messages: 1, bytes: 1})).toMatchObject([{messages: 1}])
})
