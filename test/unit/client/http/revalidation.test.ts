import {beforeEach, describe, expect, it, vi} from 'vitest'
import type {HttpClient} from '../../../../src/client/http/client.ts'
import {RetryDelays} from '../../../../src/client/http/delays.ts'
import {AlreadyApplied} from '../../../../src/client/http/guards.ts'
import {runCheck, untilWritten, writeIf} from '../../../../src/client/http/revalidation.ts'
import {clock} from '../../../../src/lib/clock.ts'
import {mapConcurrently} from '../../../../src/lib/parallel.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {brokerHeaders, expectToolError, useConnections} from '../../../helpers/connections.ts'

const {servers, open} = useConnections()

/** The requests that the server has accepted, and when, on the fake clock. */
let accepted: {line: string; at: number}[]
beforeEach(() => {
  useFakeClock()
  accepted = []
})

const listAccepted = () => accepted.map(({line}) => line)

/** A request is rejected with 429 and this `Retry-After`, which may be empty, its connection is reset, or its login fails. */
type Fault = {retryAfter: string} | 'reset' | 'login'

async function connect(findFault: (line: string) => Fault | undefined): Promise<HttpClient> {
  const port = await servers.decodingProxy((request, response) => {
    const line = `${request.method} ${request.url?.replace('/api', '')}`
    const fault = findFault(line)
    if (fault === 'reset') {
      vi.advanceTimersByTime(10)
      return void response.socket?.resetAndDestroy()
    }
    if (fault === 'login') return void response.writeHead(401, brokerHeaders).end('{"reason":"Login failed"}')
    if (fault) return void response.writeHead(429, {'retry-after': fault.retryAfter}).end()
    if (line.endsWith('whoami%2F')) return void response.writeHead(400, brokerHeaders).end()
    accepted.push({line, at: clock.now()})
    response.writeHead(200, brokerHeaders).end('{}')
  })
  return open(`http://127.0.0.1:${port}`, {retries: 2})
}

/** The first requests that begin with `prefix` get these faults. */
const withFaults = (prefix: string, ...faults: Fault[]) =>
  connect((line) => (line.startsWith(prefix) ? faults.shift() : undefined))

/** A token bucket, as in nginx and Traefik. */
function withRateLimit(perSecond: number, burst: number, retryAfter: string) {
  let tokens = burst
  let filledAt = clock.now()
  return connect(() => {
    tokens = Math.min(burst, tokens + ((clock.now() - filledAt) * perSecond) / 1000)
    filledAt = clock.now()
    if (tokens < 1) return {retryAfter}
    tokens--
    return undefined
  })
}

const readTimes = (client: HttpClient, path: string, count: number) => async () => {
  for (let index = 0; index < count; index++) await client.get(path)
}

async function checkAndDelete(client: HttpClient, path = '/a', readCount = 1) {
  const guard = await runCheck(client, readTimes(client, path, readCount))
  await client.withGuard(guard).delete(path)
}

describe('a check', () => {
  it('runs once if nothing is delayed', async () => {
    await checkAndDelete(await withFaults(''))
    expect(listAccepted()).toEqual(['GET /a', 'DELETE /a'])
  })

  it.each<Fault>([{retryAfter: ''}, {retryAfter: '1'}, {retryAfter: '4'}, {retryAfter: '30'}, 'reset'])(
    'is repeated if its write meets %j',
    async (fault) => {
      await checkAndDelete(await withFaults('DELETE', fault))
      expect(listAccepted()).toEqual(['GET /a', 'GET /a', 'DELETE /a'])
    },
  )

  it.each(['', '1', '2'])('follows the last of several waits with Retry-After: %s', async (retryAfter) => {
    await checkAndDelete(await withFaults('DELETE', ...Array(4).fill({retryAfter})))
    const [read, write] = accepted.slice(-2)
    expect(write).toEqual({line: 'DELETE /a', at: read?.at})
  })

  it('is repeated if one of its own requests has waited', async () => {
    const client = await withFaults('GET /policy', {retryAfter: '4'})
    const guard = await runCheck(client, () => client.get('/count').then(() => client.get('/policy')))
    await client.withGuard(guard).delete('/a')
    expect(listAccepted()).toEqual(['GET /count', 'GET /policy', 'GET /count', 'GET /policy', 'DELETE /a'])
  })

  it.each<Fault>([{retryAfter: '4'}, 'reset'])(
    'is repeated if the probe for an encoded slash meets %j',
    async (fault) => {
      const client = await withFaults('GET /whoami', fault)
      await client.withGuard(await runCheck(client, () => client.get('/count'))).delete('/queues/%2F/a')
      expect(listAccepted().filter((line) => line === 'GET /count')).toHaveLength(2)
    },
  )

  it('is repeated once for concurrent writes', async () => {
    const client = await withFaults('DELETE', {retryAfter: '4'})
    const guarded = client.withGuard(await runCheck(client, () => client.get('/count')))
    await Promise.all(['/a', '/b', '/c'].map((path) => guarded.delete(path)))
    expect(listAccepted().filter((line) => line.startsWith('GET'))).toHaveLength(2)
  })

  it('is not repeated after the first write, if it is only for that', async () => {
    const client = await withFaults('DELETE /b', {retryAfter: '4'})
    const guarded = client.withGuard(untilWritten(await runCheck(client, () => client.get('/count'))))
    for (const path of ['/a', '/b']) await guarded.delete(path)
    expect(listAccepted()).toEqual(['GET /count', 'DELETE /a', 'DELETE /b'])
  })

  it('is repeated if that first write is lost', async () => {
    const client = await withFaults('DELETE', 'reset')
    await client.withGuard(untilWritten(await runCheck(client, () => client.get('/a')))).delete('/a')
    expect(listAccepted()).toEqual(['GET /a', 'GET /a', 'DELETE /a'])
  })

  it('can find that a write whose response was lost has taken effect', async () => {
    const client = await withFaults('DELETE', 'reset')
    const check = vi.fn().mockResolvedValueOnce(undefined).mockRejectedValue(new AlreadyApplied())
    expect(await client.withGuard(await runCheck(client, check)).delete('/a')).toBe(204)
    expect(accepted).toEqual([])
  })
})

it('writeIf does not write if its condition no longer holds after a wait', async () => {
  const client = await withFaults('DELETE', {retryAfter: '1'})
  const condition = vi.fn().mockResolvedValueOnce(true).mockResolvedValue(false)
  expect(await writeIf(client, condition, (guarded) => guarded.delete('/a'))).toBe(false)
  expect(accepted).toEqual([])
  expect(client.changes).toMatchObject({effectiveCount: 0, hasStarted: false})
})

describe('behind a steady rate limiter', () => {
  const limiters = [
    {perSecond: 5, burst: 10, retryAfter: '1'},
    {perSecond: 10, burst: 1, retryAfter: ''},
    {perSecond: 1, burst: 1, retryAfter: '1'},
  ]
  it.each(limiters.flatMap((limiter) => [1, 5, 12].map((readCount) => ({...limiter, readCount}))))(
    'with $perSecond requests a second, concurrent writes each follow $readCount reads of their own within 1.5 s',
    async ({perSecond, burst, retryAfter, readCount}) => {
      const client = await withRateLimit(perSecond, burst, retryAfter)
      const paths = Array.from({length: 12}, (_, index) => `/${index}`)
      await mapConcurrently(paths, (path) => checkAndDelete(client, path, readCount))
      for (const path of paths) {
        const [read, write] = accepted.filter(({line}) => line.endsWith(` ${path}`)).slice(-2)
        expect(write?.line).toBe(`DELETE ${path}`)
        expect(Number(write?.at) - Number(read?.at)).toBeLessThanOrEqual(1500)
      }
    },
  )

  it.each([1, 2])('a write is not sent if it would always wait long after its %d reads', async (readCount) => {
    const client = await withRateLimit(1 / 4, 1, '4')
    const error = await expectToolError(checkAndDelete(client, '/a', readCount))
    expect(error).toMatchObject({exit: 'temporary', message: expect.stringContaining('rate limited')})
    expect(listAccepted()).not.toContain('DELETE /a')
  })

  it('a write is not sent if its check always takes more than 15 seconds', async () => {
    const client = await withRateLimit(1, 1, '1')
    expect(await expectToolError(checkAndDelete(client, '/a', 20))).toMatchObject({exit: 'temporary'})
    expect(listAccepted()).not.toContain('DELETE /a')
  })
})

describe('behind a rate limiter that admits every check, but not the write that follows it', () => {
  const withLimitedWrites = (retryAfter: string) =>
    connect((line) => (line.startsWith('DELETE') && accepted.at(-1)?.at === clock.now() ? {retryAfter} : undefined))

  it.each(['', '1'])('the write is sent after a short wait (Retry-After: %s)', async (retryAfter) => {
    await checkAndDelete(await withLimitedWrites(retryAfter))
    const [read, write] = accepted.slice(-2)
    expect(write?.line).toBe('DELETE /a')
    expect(Number(write?.at) - Number(read?.at)).toBeLessThanOrEqual(1500)
  })

  it('the write is not sent after a long wait', async () => {
    expect(await expectToolError(checkAndDelete(await withLimitedWrites('2')))).toMatchObject({exit: 'temporary'})
    expect(listAccepted()).not.toContain('DELETE /a')
  })
})

describe('a write that waits for its retry', () => {
  it.each<[Fault, number]>([
    [{retryAfter: '4'}, 0],
    ['reset', 1],
  ])('after %j counts as %d in flight', async (fault, count) => {
    const client = await withFaults('DELETE', fault)
    const counts: number[] = []
    vi.spyOn(clock, 'sleep').mockImplementationOnce(async () => void counts.push(client.changes.inFlight.size))
    await client.delete('/a')
    expect(counts).toEqual([count])
  })
})

it('counts the delays of concurrent requests once', () => {
  const delays = new RetryDelays()
  const start = clock.now()
  for (const [advanceMs, fromMs] of [
    [3000, 2000],
    [1000, 1000],
    [6000, 9000],
  ] as const) {
    vi.advanceTimersByTime(advanceMs)
    delays.add(start + fromMs)
  }
  expect([0, 3500, 5000, 10_000].map((ms) => delays.sumSince(start + ms))).toEqual([4000, 1500, 1000, 0])
})

describe('a checked write whose login fails', () => {
  it('is repeated only once if a gateway allows only reads', async () => {
    let writeCount = 0
    const client = await connect((line) => (line.startsWith('DELETE') && ++writeCount ? 'login' : undefined))
    await expect(checkAndDelete(client)).rejects.toMatchObject({
      // After an HttpError, a caller may fall back to another write.
      name: 'ToolError',
      exitCode: 77,
      message: expect.stringContaining('a gateway may be refusing DELETE /api/a'),
    })
    expect(writeCount).toBe(2)
  })

  it('succeeds after a new check if the failure passes', async () => {
    await checkAndDelete(await withFaults('DELETE', 'login'))
    expect(listAccepted()).toEqual(['GET /a', 'GET /whoami', 'GET /a', 'DELETE /a'])
  })
})
