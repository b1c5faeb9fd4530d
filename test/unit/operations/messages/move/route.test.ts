import {beforeEach, describe, expect, it, vi} from 'vitest'
import {MoveInProgressError, withRouteCleanup} from '../../../../../src/operations/messages/move/errors.ts'
import {TemporaryRoute} from '../../../../../src/operations/messages/move/route.ts'
import {generateMoveName} from '../../../../../src/operations/temporary.ts'
import {useFakeClock} from '../../../../helpers/clock.ts'
import {FakeBroker} from '../../../../helpers/fake_broker.ts'
import {connectToMock} from '../../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../../helpers/network.ts'

mockNetwork()

let broker: FakeBroker
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker('3.12.13')
  for (const name of ['a', 'b']) broker.addQueue(name)
})

const source = {vhost: '/', name: 'a', type: 'classic'}

describe('a temporary route', () => {
  const open = () => TemporaryRoute.toQueue(connectToMock(), source, {vhost: '/', name: 'b'})

  it('is deleted with its queue, so that it cannot confirm and drop messages', async () => {
    expect(broker.exchanges.get((await open()).exchange)).toMatchObject({auto_delete: true})
  })

  it('notices that its exchange is deleted, also if the caller has named it', async () => {
    const {name} = broker.addQueue(`${generateMoveName(source)}-staging-0`)
    const route = await TemporaryRoute.toQueue(connectToMock(), source, {vhost: '/', name}, 'entry')
    await route.assertOpen()
    broker.exchanges.delete('entry')
    await expect(route.assertOpen()).rejects.toThrow("the exchange 'entry' was deleted")
  })

  it.each([
    ['passed', true],
    ['failed', false],
  ])('writes only after the checks that are under way, which have %s', async (_, hasPassed) => {
    const checks = Promise.withResolvers<void>()
    const opening = TemporaryRoute.toQueue(connectToMock(), source, {vhost: '/', name: 'b'}, 'entry', checks.promise)
    await expect.poll(() => broker.requests.join()).toContain('b.rmqctl/bindings/source')
    expect(broker.writes).toEqual([])
    if (hasPassed) checks.resolve()
    else checks.reject(new Error('down'))
    expect(await opening.then(({exchange}) => exchange, String)).toBe(hasPassed ? 'b.rmqctl' : 'Error: down')
    expect(broker.writes).toHaveLength(hasPassed ? 2 : 0)
  })

  it('declares no lasting exchange if another move has the claim', async () => {
    broker.addQueue('c')
    const other = await TemporaryRoute.toQueue(connectToMock(), source, {vhost: '/', name: 'c'})
    await expect(open()).rejects.toThrow('other moves')
    expect([broker.exchanges.has('b.rmqctl'), broker.leftovers]).toEqual([false, [other.name]])
  })

  it('repeats an interrupted binding', async () => {
    const route = new TemporaryRoute(connectToMock(), source, '/')
    broker.once(/^POST \/bindings/, () => Promise.reject(Object.assign(new Error('reset'), {code: 'ECONNRESET'})))
    await route.bind(await route.addExchange('direct'), {name: 'b', type: 'queue'})
    expect(broker.bindings).toMatchObject([{source: route.name, destination: 'b'}])
  })

  it('stays open for a shovel that the broker will resume', async () => {
    const close = vi.fn(async () => {})
    await expect(
      withRouteCleanup({close}, () => Promise.reject(new MoveInProgressError('down', 'partial'))),
    ).rejects.toThrow('down')
    expect(close).not.toHaveBeenCalled()
  })
})

describe('the claim of a route', () => {
  const open = () => TemporaryRoute.toQueue(connectToMock(), source, {vhost: '/', name: 'b'})

  it('is renewed every two seconds, with one exchange at a time', async () => {
    const route = await open()
    for (const step of [1, 2, 3]) {
      vi.advanceTimersByTime(2000)
      await expect.poll(() => broker.leftovers).toEqual([route.name, `${route.name}-step-${step}`])
    }
    await route.close()
    expect([broker.leftovers, vi.getTimerCount()]).toEqual([[], 0])
  })

  it('leaves nothing if the route is closed during a renewal', async () => {
    const route = await open()
    const closed = Promise.withResolvers<void>()
    broker.once(/^PUT .*-step-1/, () => closed.resolve(route.close()))
    vi.advanceTimersByTime(2000)
    await closed.promise
    expect(broker.leftovers).toEqual([])
  })

  it('survives a failed renewal', async () => {
    const route = await open()
    broker.once(/^PUT .*-step-1/, () => [400, {error: 'bad_request', reason: 'no'}])
    const renew = () => {
      vi.advanceTimersByTime(2000)
      return broker.leftovers
    }
    await expect.poll(renew).toContainEqual(expect.stringContaining('-step-'))
    await route.close()
    expect(broker.leftovers).toEqual([])
  })

  it('is not renewed after a takeover', async () => {
    const route = await open()
    broker.exchanges.delete(route.name)
    broker.requests.length = 0
    const renew = () => {
      vi.advanceTimersByTime(2000)
      return broker.requests.length
    }
    // Renewals do not overlap, so a second request shows that the first renewal was not cut short by `stopRenewal`.
    await expect.poll(renew).toBeGreaterThan(1)
    await route.stopRenewal()
    expect(broker.leftovers).toEqual([])
  })

  it('expires if the route stays open for a shovel', async () => {
    const route = await open()
    const fail = () => Promise.reject(new MoveInProgressError('down', 'partial'))
    await expect(withRouteCleanup(route, fail)).rejects.toThrow('down')
    expect([broker.leftovers, vi.getTimerCount()]).toEqual([[route.name], 0])
  })
})
