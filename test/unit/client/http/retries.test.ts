import type {RequestListener} from 'node:http'

import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.js'
import {brokerHeaders, expectToolError, useConnections} from '../../../helpers/connections.js'
import {findUnusedPort} from '../../../helpers/servers.js'

const {servers, open} = useConnections()

/** When each request came, in milliseconds on the fake clock. */
let times: number[] = []
let sleeps: number[]
beforeEach(() => {
  sleeps = useFakeClock()
  times = []
})

/** Starts a server that fails requests until there were `failures` of them. */
async function flaky(failures: number, fail: RequestListener): Promise<string> {
  const start = Date.now()
  const listener: RequestListener = (request, response) => {
    times.push(Date.now() - start)
    if (times.length <= failures) fail(request, response)
    else response.writeHead(200, brokerHeaders).end('{}')
  }
  return `http://127.0.0.1:${await servers.http(listener)}`
}

const replies =
  (status: number, headers: Record<string, string> = {}, body = ''): RequestListener =>
  (_request, response) =>
    void response.writeHead(status, headers).end(body)
const resets: RequestListener = (_request, response) => void response.socket?.resetAndDestroy()

describe('retries', () => {
  const repeated: Array<[string, RequestListener]> = [
    ['a connection that is reset', resets],
    ['429', replies(429)],
    ['429 in JSON', replies(429, brokerHeaders, '{"error":"busy"}')],
    ['502', replies(502)],
    ['503 of a reverse proxy', replies(503, {'content-type': 'text/html'}, '<html>')],
    ['504', replies(504)],
    ['the response of a stopping node', replies(404, {'content-type': 'application/json'}, '{"error":"x"}')],
  ]
  for (const [name, fail] of repeated) {
    it(`retry a request after ${name}`, async () => {
      expect(await open(await flaky(2, fail), {retries: 2}).get('/overview')).toEqual({})
      expect(times).toHaveLength(3)
    })
  }

  it('retry a request that has no response timeout', async () => {
    expect(await open(await flaky(2, replies(429)), {retries: 2}, {idleMs: 0}).get('/overview')).toEqual({})
  })

  const final: Array<[string, RequestListener]> = [
    ['a check that failed', replies(503, brokerHeaders, '{"status":"failed","reason":"x"}')],
    ['500', replies(500, brokerHeaders, '{"error":"x"}')],
    ['401', replies(401)],
    ['404', replies(404, brokerHeaders, '{"error":"x"}')],
    ['a redirect', replies(302, {location: '/'})],
  ]
  for (const [name, fail] of final) {
    it(`do not retry a request after ${name}`, async () => {
      await expectToolError(open(await flaky(2, fail), {retries: 2}).get('/x'))
      expect(times).toHaveLength(1)
    })
  }

  it('are limited by the setting', async () => {
    for (const retries of [0, 1, 4]) {
      times = []
      const error = await expectToolError(open(await flaky(99, replies(502)), {retries}).get('/x'))
      expect(error).toMatchObject({status: 502, exit: 'unavailable'})
      expect(times).toHaveLength(retries + 1)
    }
  })

  it('retry a write on each endpoint in turn if the connection is refused', async () => {
    const [first, second] = [await findUnusedPort(), await findUnusedPort()]
    const client = open([`http://127.0.0.1:${first}`, `http://127.0.0.1:${second}`], {retries: 5})
    setTimeout(() => void servers.http((_request, response) => void response.writeHead(201).end(), second), 100)
    expect(await client.put('/x', {})).toBe(201)
    expect(client.url).toBe(`http://127.0.0.1:${second}`)
  })

  it.each([
    [0, [50, 100]],
    [1, [100, 200]],
  ])('wait less than half a second in total, with jitter: %d gives %j ms', async (random, delays) => {
    const url = await flaky(99, replies(502))
    const jitter = vi.spyOn(Math, 'random').mockReturnValue(random)
    const timers = vi.spyOn(globalThis, 'setTimeout')
    onTestFinished(() => {
      for (const spy of [jitter, timers]) spy.mockRestore()
    })
    await expectToolError(open(url, {retries: 2}).get('/x'))
    // undici has timers of its own.
    expect(timers.mock.calls.map(([, ms]) => ms)).toEqual(expect.arrayContaining(delays))
    expect(times).toEqual([0, 0, 0])
  })

  it('do not retry a request that timed out', async () => {
    const silent: RequestListener = () => void times.push(0)
    const port = await servers.http(silent)
    const error = await expectToolError(open(`http://127.0.0.1:${port}`, {retries: 2}, {idleMs: 200}).get('/x'))
    expect(error).toMatchObject({exit: 'temporary', limit: 'idle'})
    expect(times).toEqual([0])
  })
})

describe('Retry-After', () => {
  it('is honoured, in seconds and as a date', async () => {
    vi.setSystemTime('2026-01-01T00:00:00Z')
    const soon = () => new Date(Date.now() + 2000).toUTCString()
    for (const [header, waitMs] of [
      [() => '1', 1000],
      [soon, 2000],
    ] as const) {
      times = []
      await open(await flaky(1, replies(503, {'retry-after': header()})), {retries: 1, timeout: 5}).get('/x')
      expect(times).toEqual([0, waitMs])
    }
  })

  it('beyond the timeout causes an error at once', async () => {
    for (const extra of [{timeout: 2}, {}]) {
      times = []
      const url = await flaky(1, replies(429, {'retry-after': '3600'}))
      expect(await expectToolError(open(url, {retries: 2, ...extra}).get('/x'))).toMatchObject({
        status: 429,
        exit: 'temporary',
      })
      expect(times).toHaveLength(1)
      expect(sleeps).toEqual([])
    }
  })

  it('without a valid value is ignored', async () => {
    await open(await flaky(1, replies(429, {'retry-after': 'soon'})), {retries: 1}).get('/x')
    expect(times).toHaveLength(2)
  })
})
