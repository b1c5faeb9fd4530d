import {expect, it, vi} from 'vitest'
import {queryQueue} from '../../../../src/client/api/queues/single.js'
import {useFakeClock} from '../../../helpers/clock.js'
import {brokerHeaders, useConnections} from '../../../helpers/connections.js'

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
