import {afterEach, beforeEach, describe, expect, it} from 'vitest'
import {FakeBroker} from '../helpers/fake_broker.ts'
import {run, runAs} from '../helpers/run.ts'

const toExchange = {destination_type: 'exchange'}

let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
  broker.addExchange('amq.default', 'direct', {name: ''})
  broker.addExchange('events', 'topic', {policy: 'fallback'})
  broker.addExchange('regions', 'headers', {arguments: {'alternate-exchange': 'gone'}})
  broker.addExchange('rest', 'x-consistent-hash')
  broker.policies.set('fallback', {name: 'fallback', pattern: '^events$', definition: {'alternate-exchange': 'rest'}})
  broker.bind('events', 'regions', 'invoice.*', toExchange)
  broker.bind('events', 'regions', 'order.*', toExchange)
  broker.bind('regions', 'eu', '', {arguments: {region: 'eu'}})
  broker.bind('regions', 'events', '', {...toExchange, arguments: {again: true}})
  for (const shard of ['s1', 's2']) broker.bind('rest', shard, '1')
  broker.addQueue('eu')
})
afterEach(() => expect(broker.writes).toEqual([]))

const print = async (line: string) =>
  (await runAs('rmqctl', {LANG: 'C.UTF-8'}, 'describe_exchange', ...line.split(' '))).stdout

describe('describe_exchange', () => {
  it('prints all routes, and follows each exchange once', async () => {
    expect(await print('events')).toBe(`exchange events (topic, durable, policy fallback)
├─ "invoice.*" -> exchange regions (headers)
│  ├─ region="eu" -> queue eu
│  ├─ again=true -> exchange events (topic) [cycle, not followed again]
│  └─ alternate exchange -> exchange gone [does not exist]
├─ "order.*" -> exchange regions (headers) [see above]
└─ alternate exchange (policy fallback) -> exchange rest (x-consistent-hash)
   ├─ "1" -> queue s1 [uncertain: x-consistent-hash decides]
   └─ "1" -> queue s2 [uncertain: x-consistent-hash decides]

Possibly routed to 3 queues: eu, s1 and s2.
Some messages may be unroutable.
`)
  })

  it.each([
    ['events --routing-key order.new --header region=eu', 'Routed to 1 queue: eu.'],
    ['events --routing-key order.new', 'Unroutable: no queue would receive the message.'],
    ['events --routing-key other', 'Possibly routed to 2 queues: s1 and s2.'],
    ['regions --header region=eu', 'Always routed to 1 queue: eu.'],
    ['amq.default --routing-key eu', 'Routed to 1 queue: eu.'],
    ['amq.default --routing-key us', 'Unroutable: no queue would receive the message.'],
    ['amq.default', 'The default exchange routes a message to the queue that its routing key names.'],
  ])('summarises %s', async (line, summary) => {
    expect((await print(line)).split('\n\n')[1]).toBe(`${summary}\n`)
  })

  it('prints the tree as JSON', async () => {
    const json = JSON.parse(await print('events --routing-key order.new --header region=eu --formatter json'))
    const last = {kind: 'queue', name: 'eu', via: 'binding', arguments: {region: 'eu'}, routed: 'certainly'}
    expect(json).toMatchObject({
      name: 'events',
      routed: 'certainly',
      queues: [{name: 'eu', routed: 'certainly'}],
      routes: [{kind: 'exchange', name: 'regions', type: 'headers', routing_key: 'order.*', routes: [last]}],
    })
  })

  it('names a queue that is down', async () => {
    broker.addQueue('eu').overrides.state = 'down'
    expect(await print('regions --header region=eu')).toContain('Queue eu is down on node rabbit@one')
  })

  it.each([
    ['event', 65, "there is no exchange 'event' in vhost '/': did you mean 'events'?"],
    ['events --header region', 64, '--header expects name=value'],
    ['events --header CC=["a"]', 64, 'CC and BCC'],
  ])('refuses %s with %i', async (line, exitCode, message) => {
    const outcome = await run('describe_exchange', ...line.split(' '))
    expect(outcome).toMatchObject({exitCode, stderr: expect.stringContaining(message)})
  })
})
