import type {RequestListener} from 'node:http'

import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import {clock} from '../../../../src/lib/clock.ts'
import {mapConcurrently} from '../../../../src/lib/parallel.ts'
import {Io} from '../../../../src/output/io.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {brokerHeaders, expectToolError, useConnections} from '../../../helpers/connections.ts'
import {findUnusedPort} from '../../../helpers/servers.ts'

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
    const startSecond = () => servers.http((_request, response) => void response.writeHead(201).end(), second)
    vi.mocked(clock.sleep).mockImplementationOnce(async () => void (await startSecond()))
    expect(await client.put('/x', {})).toBe(201)
    expect(client.url).toBe(`http://127.0.0.1:${second}`)
  })

  it.each([
    [0, [50, 100]],
    [1, [100, 200]],
  ])('wait less than half a second in total, with jitter: %d gives %j ms', async (random, delays) => {
    const url = await flaky(99, replies(502))
    const jitter = vi.spyOn(Math, 'random').mockReturnValue(random)
    onTestFinished(() => jitter.mockRestore())
    await expectToolError(open(url, {retries: 2}).get('/x'))
    expect(sleeps).toEqual(delays)
  })

  it('end with the timeout', async () => {
    const client = open(await flaky(99, replies(502)), {retries: 20, timeout: 14})
    const start = Date.now()
    expect(await expectToolError(client.get('/x'))).toMatchObject({exit: 'temporary', limit: 'deadline'})
    expect(Date.now() - start).toBe(14_000)
    expect(times.length).toBeGreaterThanOrEqual(8)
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

it('takes the fastest response for the latency', async () => {
  const delaysMs = [300, 100, 200]
  const port = await servers.http((_request, response) => {
    vi.advanceTimersByTime(delaysMs.shift() ?? 0)
    response.writeHead(200, brokerHeaders).end('{}')
  })
  const client = open(`http://127.0.0.1:${port}`)
  while (delaysMs.length > 0) await client.get('/x')
  expect(client.latencyMs).toBe(100)
})

it('has the whole timeout left before the first request', () => {
  expect(open('http://127.0.0.1:1', {timeout: 10}).remainingMs).toBe(10_000)
})

describe('a rate limiter', () => {
  /** Starts a server that accepts one request in each interval. */
  async function limited(intervalMs: number, headers: Record<string, string> = {}) {
    const accepted: string[] = []
    let acceptedAt = Number.NEGATIVE_INFINITY
    const port = await servers.decodingProxy((request, response) => {
      if (Date.now() - acceptedAt < intervalMs) return void response.writeHead(429, headers).end()
      acceptedAt = Date.now()
      if (request.url?.endsWith('whoami%2F')) return void response.writeHead(400, brokerHeaders).end()
      accepted.push(`${request.url}`)
      response.writeHead(200, brokerHeaders).end('{}')
    })
    return {url: `http://127.0.0.1:${port}`, accepted}
  }

  it.each([
    [100, {}],
    [5000, {}],
    [1000, {'retry-after': '1'}],
  ])('that allows a request every %d ms, with %j, gets each concurrent write once', async (intervalMs, headers) => {
    const {url, accepted} = await limited(intervalMs, headers)
    const client = open(url, {retries: 2})
    const paths = Array.from({length: 30}, (_, index) => `/queues/%2F/${index}`)
    await mapConcurrently(paths, (path) => client.post(path, {}))
    expect(accepted.toSorted()).toEqual(paths.map((path) => `/api${path}`).sort())
  })

  it('does not get a write again if its guard fails after the wait', async () => {
    const guard = async () => {
      if (times.length > 0) throw new Error('the lease is lost')
    }
    const client = open(await flaky(1, replies(429)), {retries: 2}).withGuard(guard)
    await expect(client.delete('/a')).rejects.toThrow('the lease is lost')
    expect(times).toHaveLength(1)
  })

  it('lets a read through whose path needs a probe', async () => {
    expect(await open((await limited(500)).url, {retries: 2}).get('/queues/%2F/a')).toEqual({})
  })

  it('that rejects everything is waited for once, not by each request', async () => {
    const client = open(await flaky(999, replies(429)), {retries: 2})
    const errors = await Promise.all(['/a', '/b', '/c'].map((path) => expectToolError(client.put(path, {}))))
    expect(errors).toMatchObject(Array(3).fill({status: 429, exit: 'temporary'}))
    expect(sleeps).toEqual([100, 200, 400, 800, 1600, 3200])
  })

  it('is named as the cause of the wait', async () => {
    const withProgress = vi.spyOn(Io.prototype, 'withProgress')
    onTestFinished(() => withProgress.mockRestore())
    const describeRequest = () => String(withProgress.mock.lastCall?.[0].describe())
    const descriptions: string[] = []
    vi.spyOn(clock, 'sleep').mockImplementationOnce(async () => void descriptions.push(describeRequest()))
    const url = await flaky(1, replies(429, {'retry-after': '30'}))
    await open(url, {retries: 1}).put('/x', {})
    expect(descriptions).toEqual([`Rate limited (429) by ${url}, waiting to retry`])
  })

  it('is not waited for without retries', async () => {
    const error = await expectToolError(open(await flaky(1, replies(429)), {retries: 0}).put('/x', {}))
    expect(error.message).toContain('the rate limit is exceeded')
    expect(times).toHaveLength(1)
  })
})

describe('a request without a response for 60 seconds', () => {
  const afterLimit =
    (fail: RequestListener): RequestListener =>
    (request, response) => {
      vi.advanceTimersByTime(60_000)
      fail(request, response)
    }

  for (const [name, fail] of Object.entries({closed: resets, 502: replies(502), 504: replies(504)})) {
    it.each([{}, {timeout: 300}])(`is neither retried nor sent to another URL: ${name}, %j`, async (extra) => {
      const other = vi.fn(replies(200, brokerHeaders, '{}'))
      const urls = [await flaky(1, afterLimit(fail)), `http://127.0.0.1:${await servers.http(other)}`]
      const error = await expectToolError(open(urls, {retries: 2, ...extra}).get('/queues/a', {columns: 'name'}))
      expect(error.exit).toBe('temporary')
      expect(error.message).toMatch(/did not respond to GET \/api\/queues\/a within 60 seconds: RabbitMQ/)
      expect(other).not.toHaveBeenCalled()
    })
  }

  it("is reported in the same way if the client's own limit comes first", async () => {
    const url = await flaky(9, afterLimit(vi.fn()))
    const error = await expectToolError(open(url, {retries: 2}, {idleMs: 200}).get('/x'))
    expect(error.message).toMatch(/did not respond to GET \/api\/x within 60 seconds/)
    expect(times).toHaveLength(1)
  })

  it('is not sent again if it is a change', async () => {
    const error = await expectToolError(open(await flaky(9, afterLimit(resets)), {retries: 2}).put('/x', {}))
    expect(error.message).toMatch(/may have taken effect\. It can also take effect later/)
    expect(times).toHaveLength(1)
  })

  it('fails over if the node responds to nothing else either', async () => {
    const healthy = `http://127.0.0.1:${await servers.http(replies(200, brokerHeaders, '{}'))}`
    expect(await open([await flaky(9, afterLimit(replies(504))), healthy], {retries: 0}).get('/x')).toEqual({})
  })
})
