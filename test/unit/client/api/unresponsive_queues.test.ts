import {expect, it, vi} from 'vitest'
import {list} from '../../../../src/client/api/queues/listing.ts'
import {queryQueue} from '../../../../src/client/api/queues/single.ts'
import {selectUnresponsive} from '../../../../src/client/api/queues/unresponsive.ts'
import type {Queue} from '../../../../src/model/queue.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {brokerHeaders, useConnections} from '../../../helpers/connections.ts'

const {servers, open} = useConnections()

it('waits only briefly for a queue that was unresponsive, until it has responded again', async () => {
  useFakeClock()
  let delayMs = 0
  const port = await servers.http((request, response) => {
    if (request.url?.includes('enable_queue_totals')) vi.advanceTimersByTime(delayMs)
    response.writeHead(200, brokerHeaders).end('{"state": "running"}')
  })
  const client = open(`http://127.0.0.1:${port}`)
  const states = []
  for (delayMs of [2000, 16_000, 2000, 0, 2000])
    states.push((await queryQueue(client, {vhost: 'shop', name: 'orders'}, []))?.state)
  expect(states).toEqual(['running', 'unresponsive', 'unresponsive', 'running', 'running'])
})

it('omits a queue that is deleted while a listing waits for an unresponsive one', async () => {
  useFakeClock()
  let queues = ['stuck', 'obsolete'].map((name) => ({vhost: 'shop', name, type: 'classic', state: 'running'}))
  const port = await servers.http(({url = ''}, response) => {
    if (url.includes('/obsolete?')) {
      queues = queues.slice(0, 1)
      response.writeHead(404, brokerHeaders).end('{"error":"Object Not Found","reason":"Not Found"}')
    } else if (url.includes('enable_queue_totals')) {
      // Time passes until the client gives up.
      const tick = () => {
        if (response.destroyed || !vi.isFakeTimers()) return
        vi.advanceTimersByTime(1000)
        setTimeout(tick, 1)
      }
      tick()
    } else response.writeHead(200, brokerHeaders).end(JSON.stringify(url.includes('/stuck?') ? queues[0] : queues))
  })
  const listed = await list(open(`http://127.0.0.1:${port}`), 'shop', ['vhost', 'name', 'messages'], {source: 'queue'})
  expect(listed).toMatchObject([{name: 'stuck', state: 'unresponsive'}])
})

it.each([
  ['names a queue that is slower than the timeout', 1000, true, ['slow']],
  ['accepts a queue that is faster than the timeout', 5000, true, []],
  ['fails if no request reaches a single queue', 1000, false, 'MissingFromApi'],
])('selectUnresponsive %s', async (_, timeoutMs, reachesQueue, expected) => {
  useFakeClock()
  const queue = {vhost: 'shop', name: 'slow', type: 'classic', state: 'running'} as Queue
  const port = await servers.http(({url = ''}, response) => {
    const isSingle = url.includes('/slow?')
    if (url.includes('enable_queue_totals') && (reachesQueue || !isSingle)) vi.advanceTimersByTime(3000)
    const other = url.includes('/overview') ? {rabbitmq_version: '3.13.0'} : []
    response.writeHead(200, brokerHeaders).end(JSON.stringify(isSingle ? queue : other))
  })
  const result = await selectUnresponsive(open(`http://127.0.0.1:${port}`), [queue], timeoutMs).then(
    (queues) => queues.map(({name}) => name),
    (error) => error.name,
  )
  expect(result).toEqual(expected)
})
