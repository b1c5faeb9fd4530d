import type {RequestListener} from 'node:http'

import {beforeEach, describe, expect, it, vi} from 'vitest'
import type {HttpClient} from '../../../../src/client/http/client.ts'
import {recoverChange} from '../../../../src/client/http/unknown_outcomes.ts'
import {clock} from '../../../../src/lib/clock.ts'
import {TimedOut, ToolError, UnknownOutcome} from '../../../../src/lib/errors.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {brokerHeaders, expectToolError, useConnections} from '../../../helpers/connections.ts'
import {findUnusedPort} from '../../../helpers/servers.ts'

const {servers, open} = useConnections()

/** The requests in order, and the ways in which their responses are lost. */
let arrived: string[] = []
let losses: RequestListener[] = []
let sleeps: number[]
beforeEach(() => {
  sleeps = useFakeClock()
  arrived = []
})

const drop: RequestListener = (_request, response) => void response.socket?.resetAndDestroy()
const proxyError =
  (status: number): RequestListener =>
  (_request, response) =>
    void response.writeHead(status, {'content-type': 'text/html'}).end('<html>')

/** Opens a client of a server that first drops responses, and then returns `status` for every write. */
async function openLosing(lossHandlers: RequestListener[], status = 204, extra = {}): Promise<HttpClient> {
  losses = [...lossHandlers]
  const urls = await Promise.all(
    ['a', 'b'].map(async (name) => {
      const port = await servers.http((request, response) => {
        arrived.push(`${request.method} ${name}`)
        if (request.method === 'GET') return response.writeHead(200, brokerHeaders).end('{}')
        const lose = losses.shift()
        return lose
          ? lose(request, response)
          : response.writeHead(status, brokerHeaders).end(status === 204 ? '' : '{"error":"x"}')
      })
      return `http://127.0.0.1:${port}`
    }),
  )
  return open(urls, {retries: 2, ...extra})
}

describe('a node that is about to stop', () => {
  it('returns 404 for every path, which causes a failover and is not mistaken for a reverse proxy', async () => {
    const unknown = {...brokerHeaders, vary: 'accept-encoding'}
    const stopping = await servers.http((_request, response) => response.writeHead(404, unknown).end('{"error":"x"}'))
    const port = await servers.http(({url}, response) =>
      response.writeHead(url?.endsWith('whoami%2F') ? 400 : 200, brokerHeaders).end('{}'),
    )
    const client = open([`http://127.0.0.1:${stopping}`, `http://127.0.0.1:${port}`])
    expect(await client.delete('/queues/%2F/a')).toBe(200)
    expect(await open([`http://127.0.0.1:${stopping}`, `http://127.0.0.1:${port}`]).get('/queues/%2F/a')).toEqual({})
  })
})

describe('a change whose response is lost', () => {
  for (const [name, lose] of [
    ['the connection was reset', drop],
    ['a reverse proxy returned 502', proxyError(502)],
    ['a reverse proxy returned 503', proxyError(503)],
  ] as const) {
    it(`is sent to the next endpoint, because ${name}`, async () => {
      expect(await (await openLosing([lose])).put('/x', {})).toBe(204)
      expect(await (await openLosing([lose, lose])).delete('/x')).toBe(204)
      expect(arrived).toEqual(['PUT a', 'PUT b', 'DELETE a', 'DELETE b', 'DELETE a'])
    })

    it(`leaves the endpoint for all requests, also during the backoff, if ${name}`, async () => {
      const client = await openLosing([lose])
      vi.mocked(clock.sleep).mockImplementation(async () => void (await client.post('/y', {})))
      await client.put('/x', {})
      expect(arrived).toEqual(['PUT a', 'POST b', 'PUT b'])
    })
  }

  it('reaches the third endpoint if the first refuses connections and the second loses the response', async () => {
    const accept: RequestListener = (_request, response) => void response.writeHead(204, brokerHeaders).end()
    const listening = [await servers.http(proxyError(502)), await servers.http(accept)]
    const ports = [await findUnusedPort(), ...listening]
    const urls = ports.map((port) => `http://127.0.0.1:${port}`)
    expect(await open(urls, {retries: 2}).put('/x', {})).toBe(204)
    expect(sleeps).toEqual([100])
  })

  it('stays on an endpoint that is only slow', async () => {
    const client = await openLosing([proxyError(504)])
    await expectToolError(client.put('/x', {}))
    await client.post('/y', {})
    expect(arrived).toEqual(['PUT a', 'POST a'])
  })

  it('counts as done if it was a deletion and nothing is left', async () => {
    expect(await (await openLosing([drop], 404)).delete('/x')).toBe(204)
    expect(await expectToolError((await openLosing([], 404)).delete('/x'))).toMatchObject({status: 404})
  })

  it('fails if the broker refuses it the second time', async () => {
    expect(await expectToolError((await openLosing([drop], 400)).put('/x', {}))).toMatchObject({status: 400})
    expect(arrived).toEqual(['PUT a', 'PUT b'])
  })

  it('is checked first if it is not idempotent', async () => {
    const client = await openLosing([drop])
    const verifyAs = (outcome: 'done' | 'undone' | 'unknown') => async () => {
      await client.get('/x')
      return outcome
    }
    expect(await client.put('/x', {}, {outcomeIfLost: verifyAs('done')})).toBe(201)
    losses = [drop]
    expect(await client.put('/x', {}, {outcomeIfLost: verifyAs('undone')})).toBe(204)
    losses = [drop]
    expect(await expectToolError(client.delete('/x', {outcomeIfLost: verifyAs('unknown')}))).toBeInstanceOf(
      UnknownOutcome,
    )
    expect(arrived).toEqual(['PUT a', 'GET b', 'PUT b', 'GET a', 'PUT a', 'DELETE a', 'GET b'])
  })

  const unknownOutcomeCases: Array<
    [string, RequestListener[], (client: HttpClient) => Promise<unknown>, more?: object]
  > = [
    ['it is a POST', [drop], (client) => client.post('/x', {})],
    ['a reverse proxy timed out, so that it may still arrive', [proxyError(504)], (client) => client.put('/x', {})],
    ['retries are disabled', [drop], (client) => client.put('/x', {}), {retries: 0}],
    [
      'the timeout has expired',
      [() => void vi.advanceTimersByTime(1000)],
      (client) => client.put('/x', {}),
      {timeout: 1},
    ],
  ]
  for (const [name, lost, change, extra] of unknownOutcomeCases) {
    it(`has an unknown outcome if ${name}`, async () => {
      const error = await expectToolError(change(await openLosing(lost, 204, extra)))
      expect(error).toBeInstanceOf(UnknownOutcome)
      expect(error.message).toMatch(/ (PUT|POST) \/api\/x was sent but got no response, so it may have taken effect\.$/)
      expect(arrived).toHaveLength(1)
    })
  }

  it('has an unknown outcome if the timeout expires before a retry', async () => {
    const lost = new UnknownOutcome(new ToolError('x', 'unavailable'), 'PUT /x was sent.', true)
    const late = async () => {
      throw new TimedOut('deadline', 'x')
    }
    expect(await expectToolError(recoverChange(lost, {method: 'PUT', backOff: late, resend: late}))).toBe(lost)
  })

  it('fails within its timeout if no response arrives', async () => {
    expect(
      await expectToolError((await openLosing(Array(99).fill(drop), 204, {timeout: 1})).put('/x', {})),
    ).toBeInstanceOf(UnknownOutcome)
    expect(sleeps).toEqual([100, 200, 400, 300])
    expect(arrived).toEqual(['PUT a', 'PUT b', 'PUT a', 'PUT b'])
  })
})
