import {beforeEach, describe, expect, it, vi} from 'vitest'
import {MoveInProgressError, withRouteCleanup} from '../../../../../src/operations/messages/move/errors.js'
import {openExchangeDestination} from '../../../../../src/operations/messages/move/exchange_destination.js'
import {TemporaryRoute} from '../../../../../src/operations/messages/move/route.js'
import {useFakeClock} from '../../../../helpers/clock.js'
import {FakeBroker} from '../../../../helpers/fake_broker.js'
import {connectToMock} from '../../../../helpers/mock_client.js'
import {mockNetwork} from '../../../../helpers/network.js'

mockNetwork()

let broker: FakeBroker
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker('3.12.13')
  for (const name of ['a', 'b']) broker.addQueue(name)
})

const source = {vhost: '/', name: 'a', type: 'classic'}
const putOnOtherNode = () => (broker.addQueue('b').overrides = {node: 'rabbit@two'})

describe('a temporary route', () => {
  const open = () => TemporaryRoute.toQueue(connectToMock(), source, {vhost: '/', name: 'b'})

  it('is deleted with its queue, so that it cannot confirm and drop messages', async () => {
    expect(broker.exchanges.get((await open()).exchange)).toMatchObject({auto_delete: true})
  })

  it('notices that its exchange is deleted, also if the caller has named it', async () => {
    broker.addExchange('events', 'fanout')
    const exchange = {vhost: '/', name: 'events', internal: true}
    const route = await TemporaryRoute.toExchange(connectToMock(), source, exchange, 'entry')
    await route.assertOpen()
    broker.exchanges.delete('entry')
    await expect(route.assertOpen()).rejects.toThrow("the exchange 'entry' was deleted")
  })

  it('falls back on a queue that rejects everything if a node failure can unbind the destination', async () => {
    putOnOtherNode()
    const route = await open()
    expect([...broker.policies.values()]).toMatchObject([
      {pattern: '^b\\.rmqctl$', 'apply-to': 'exchanges', definition: {'alternate-exchange': `${route.name}-reject`}},
    ])
    expect(broker.queues.get(`${route.name}-reject-0`)?.arguments).toMatchObject({
      'x-max-length': 0,
      'x-overflow': 'reject-publish',
    })
    await route.close()
    expect(broker.leftovers).toEqual([])
  })

  it('guards such a queue behind a temporary exchange too', async () => {
    putOnOtherNode()
    const route = new TemporaryRoute(connectToMock(), source, '/')
    await route.open(async () => route.bind(await route.addExchange('direct'), {name: 'b', type: 'queue'}))
    expect(broker.exchanges.get(`${route.name}-guard-0`)).toMatchObject({
      arguments: {'alternate-exchange': `${route.name}-reject`},
    })
  })

  it.each([
    ['topic', 'rejected'],
    ['direct', 'fulfilled'],
  ])('repeats an interrupted binding only if that cannot be broken: %s', async (type, status) => {
    const route = new TemporaryRoute(connectToMock(), source, '/')
    broker.once(/^POST \/bindings/, () => Promise.reject(Object.assign(new Error('reset'), {code: 'ECONNRESET'})))
    expect(
      await Promise.allSettled([route.bind(await route.addExchange(type), {name: 'b', type: 'queue'})]),
    ).toMatchObject([{status}])
  })

  it('stays open for a shovel that the broker will resume', async () => {
    const close = vi.fn(async () => {})
    await expect(
      withRouteCleanup({close}, () => Promise.reject(new MoveInProgressError('down', 'partial'))),
    ).rejects.toThrow('down')
    expect(close).not.toHaveBeenCalled()
  })
})

describe('a route to an exchange', () => {
  const open = (from = source) =>
    openExchangeDestination(
      connectToMock(),
      {vhost: '/', name: 'events'},
      {source: from, total: 3, since: 0, isLossAllowed: false, acceptWarning: async () => false},
    )
  const withAlternate = {arguments: {'alternate-exchange': 'rest'}}

  function addBoundExchange(name: string, type: string, fields = {}): void {
    broker.addExchange(name, type, fields)
    broker.bind(name, 'b', 'paid')
  }

  /** Routes `events` through another exchange of this type. */
  function addChain(type: string, fields = {}): void {
    broker.addExchange('events', 'direct', fields)
    addBoundExchange('inner', type)
    broker.bind('events', 'inner', 'paid', {destination_type: 'exchange'})
  }

  it.each<[string, () => unknown]>([
    ['is down', () => (broker.addQueue('b').overrides = {state: 'down'})],
    ['keeps at most 2 messages', () => broker.addQueue('b', [], {'x-max-length': 2})],
    ['if its node stops', putOnOtherNode],
    ['has no bindings', () => broker.bindings.pop()],
    ['drops unroutable messages', () => broker.addExchange('events', 'x-delayed-message')],
  ])('is refused with the reason: %s', async (reason, arrange) => {
    addBoundExchange('events', 'fanout')
    arrange()
    await expect(open()).rejects.toThrow(reason)
    expect(broker.writes).toEqual([])
  })

  it('is refused if a later exchange may drop messages, which an alternate exchange does not get', async () => {
    addBoundExchange('rest', 'fanout')
    addChain('direct', withAlternate)
    await expect(open()).rejects.toThrow('drops unroutable messages')
  })

  it('is refused only if a node failure can unbind a queue behind a later exchange', async () => {
    addChain('fanout')
    await open()
    putOnOtherNode()
    await expect(open()).rejects.toThrow('if its node stops')
  })

  it('is refused if unroutable messages cannot return to the virtual host of the source', async () => {
    addBoundExchange('events', 'direct')
    await expect(open({...source, vhost: 'web'})).rejects.toThrow('drops unroutable messages')
  })

  it.each([
    ['direct', true],
    ['fanout', false],
  ])('returns unroutable messages despite a %s alternate exchange: %s', async (type, isStaged) => {
    addBoundExchange('rest', type)
    addBoundExchange('events', 'direct', withAlternate)
    expect('countUnroutable' in (await open())).toBe(isStaged)
  })

  it('returns unroutable messages if its only queue is auto-delete', async () => {
    addBoundExchange('events', 'fanout')
    broker.addQueue('b').overrides = {auto_delete: true}
    expect(await open()).toHaveProperty('countUnroutable')
  })
})
