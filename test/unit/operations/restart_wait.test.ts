import {expect, it} from 'vitest'
import type {HttpClient} from '../../../src/client/http/client.ts'
import {Waiter} from '../../../src/operations/restart/wait.ts'
import {createContext} from '../../../src/output/context.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {brokerHeaders, useConnections} from '../../helpers/connections.ts'

const {servers, open} = useConnections()

it('does not take a node for safe to stop by a check that a rate limiter has held up', async () => {
  useFakeClock()
  let hasAlarm = false
  const port = await servers.http((request, response) => {
    if (request.url === '/api/nodes' && !hasAlarm) {
      hasAlarm = true
      response.writeHead(429, {'retry-after': '4'}).end()
    } else response.writeHead(200, brokerHeaders).end(JSON.stringify({hasAlarm}))
  })
  const check = async (client: HttpClient) => {
    const health = await client.get<{hasAlarm: boolean}>('/health')
    await client.get('/nodes')
    return health.hasAlarm ? ['there is an alarm'] : []
  }
  const {io, signal} = createContext({isQuiet: true})
  const waiter = new Waiter(open(`http://127.0.0.1:${port}`, {retries: 2}), io, signal, 10_000)
  await expect(waiter.until('it is safe to stop', check)).rejects.toThrow('there is an alarm')
})
