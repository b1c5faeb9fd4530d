import {beforeEach, expect, it, onTestFinished, vi} from 'vitest'
import {Retention} from '../../../../src/model/retention.ts'
import {Routing} from '../../../../src/model/routing.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {absent, createPolicy, planDefinitions, toFile} from '../../../helpers/plans.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const quorum = {'x-queue-type': 'quorum'}
const toExchange = {destination_type: 'exchange'}
const levelCount = 28
let broker: FakeBroker
let sleepsMs: number[]

// The delay levels and two endpoints of NServiceBus.
beforeEach(() => {
  sleepsMs = useFakeClock()
  broker = new FakeBroker()
  broker.addExchange('delivery', 'topic')
  for (let level = 0; level < levelCount; level++) {
    const [name, next] = [`level-${level}`, level > 0 ? `level-${level - 1}` : 'delivery']
    const prefix = '*.'.repeat(levelCount - 1 - level)
    broker.addExchange(name, 'topic')
    broker.addQueue(name, [], {
      ...quorum,
      'x-message-ttl': 1000 * 2 ** level,
      'x-dead-letter-exchange': next,
      'x-dead-letter-strategy': 'at-least-once',
      'x-overflow': 'reject-publish',
    })
    broker.bind(name, name, `${prefix}1.#`)
    broker.bind(name, next, `${prefix}0.#`, toExchange)
  }
  for (const name of ['sales', 'billing']) {
    broker.addExchange(name, 'fanout')
    broker.addQueue(name, [], quorum)
    broker.bind(name, name)
    broker.bind('delivery', name, `#.${name}`, toExchange)
  }
})

const withoutEndpoints = (...names: string[]) =>
  absent({queues: names.map((name) => ({name})), exchanges: names.map((name) => ({name}))})
const removeSales = () => run('apply', '-p', '/', toFile(withoutEndpoints('sales')))

it('an endpoint is deleted after one tick while no message is delayed', async () => {
  expect(await removeSales()).toMatchObject({exitCode: 0})
  expect([broker.writes, sleepsMs]).toEqual([['DELETE /queues/sales', 'DELETE /exchanges/sales'], [5500]])
})

it.each(['level-0', 'level-20'])('an endpoint is kept while a message waits in %s', async (name) => {
  broker.queues.get(name)?.messages.push({payload: 'timeout'})
  const {stdout, stderr} = await removeSales()
  expect(stdout).toContain("loses its dead-letter route to 'sales'")
  expect(stderr).toContain(`queue '${name}', keep the route until`)
  expect(stdout.match(/queue level-.*/g)).toEqual([`queue ${name}: holds 1 message`])
  expect(broker.writes).toEqual([])
})

it.each([
  ['deletes an unrelated queue', 0, absent({queues: [{name: 'other'}]})],
  ['deletes an endpoint', 30, withoutEndpoints('sales')],
  ['deletes all endpoints', 30, withoutEndpoints('sales', 'billing')],
  ['lowers the delivery limit of all queues', 40, {policies: [createPolicy({'delivery-limit': 5})]}],
])('a plan that %s evaluates at most %i routes for each level', async (_, limit, definitions) => {
  broker.addQueue('other')
  const reachesQueue = vi.spyOn(Routing.prototype, 'reachesQueue')
  onTestFinished(() => reachesQueue.mockRestore())
  await planDefinitions(definitions)
  expect(reachesQueue.mock.calls.length).toBeLessThanOrEqual(limit * levelCount)
})

it('a plan lists the limits of a queue once, however many routes pass through it', async () => {
  const listLimits = vi.spyOn(Retention.prototype, 'listDroppingLimits')
  onTestFinished(() => listLimits.mockRestore())
  await planDefinitions({policies: [createPolicy({'delivery-limit': 5})]})
  expect(listLimits.mock.calls.length).toBeLessThanOrEqual(broker.queues.size)
})

it('a route that may end at its first exchange is examined only up to its first queue', () => {
  const bindings = ['a', 'b', 'c'].map((key) => ({
    source: 'x',
    destination: key,
    destination_type: 'queue' as const,
    routing_key: key,
    arguments: {},
  }))
  const routing = new Routing({exchanges: [{name: 'x', type: 'topic', arguments: {}}], bindings, policies: []})
  const counts = vi.fn(() => true)
  expect(routing.reachesQueue('x', {}, counts)).toBe('possibly')
  expect(counts).toHaveBeenCalledTimes(1)
})

it('with --allow-data-loss, the rechecks evaluate no routes', async () => {
  broker.queues.get('level-0')?.messages.push({payload: 'timeout'})
  const reachesQueue = vi.spyOn(Routing.prototype, 'reachesQueue')
  onTestFinished(() => reachesQueue.mockRestore())
  broker.on(/^PUT \/exchanges/, () => void reachesQueue.mockClear())
  const file = toFile({exchanges: [{name: 'first'}], ...withoutEndpoints('sales')})
  expect(await run('apply', '-p', '/', '--allow-data-loss', file)).toMatchObject({exitCode: 0})
  expect(reachesQueue.mock.calls.length).toBe(0)
})
