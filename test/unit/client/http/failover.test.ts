import {once} from 'node:events'
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import type {RequestListener} from 'node:http'
import {connect, type Socket} from 'node:net'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, beforeEach, describe, expect, it, vi} from 'vitest'
import {orderEndpoints} from '../../../../src/config/endpoint_order.ts'
import {createFlagLayer, type SourcedValue} from '../../../../src/config/layers.ts'
import {HttpError, TimedOut} from '../../../../src/lib/errors.ts'
import {CertificateAuthority, readPair} from '../../../helpers/certificates.ts'
import {useFakeClock, waitForDiagnostic} from '../../../helpers/clock.ts'
import {brokerHeaders, expectToolError, useConnections} from '../../../helpers/connections.ts'
import {findUnusedPort} from '../../../helpers/servers.ts'

const {servers, open} = useConnections()
const ca = new CertificateAuthority()
const directory = mkdtempSync(join(tmpdir(), 'rmqctl-endpoints-'))
afterAll(() => [directory, ca.directory].forEach((each) => void rmSync(each, {recursive: true})))

/** The requests that each endpoint got, in order. */
let arrived: string[] = []
beforeEach(() => {
  arrived = []
})

type Behaviour = (name: string) => Promise<string>

const replies =
  (status: number, body = '{}', headers: Record<string, string> = brokerHeaders): Behaviour =>
  async (name) => {
    const listener: RequestListener = ({method}, response) => {
      arrived.push(`${method} ${name}`)
      response.writeHead(status, headers).end(body)
    }
    return `http://127.0.0.1:${await servers.http(listener)}`
  }

const withFault =
  (behaviour: 'silent' | 'reset', scheme = 'http'): Behaviour =>
  async (name) => {
    const port = await servers.tcp((socket) => {
      socket.once('data', (data) => {
        arrived.push(`${data[0] === 22 ? 'TLS' : data.toString().split(' ', 1)} ${name}`)
        if (behaviour === 'reset') socket.resetAndDestroy()
        else vi.advanceTimersToNextTimer()
      })
    })
    return `${scheme}://127.0.0.1:${port}`
  }

const refuses: Behaviour = async () => `http://127.0.0.1:${await findUnusedPort()}`

const unknown: Behaviour = async () => 'http://nope.invalid:15672'
const good = replies(200)
const proxyError = (status: number) => replies(status, '<html>no broker</html>', {'content-type': 'text/html'})

const urls = (...all: Behaviour[]) => Promise.all(all.map((behaviour, index) => behaviour('abc'[index] ?? '?')))

describe('several endpoints', () => {
  // The behaviour of the first endpoint, and the endpoints that get a GET and a PUT if the second one works.
  const cases: Array<[string, Behaviour, get: string[], put: string[]]> = [
    ['that refuses', refuses, ['GET b'], ['PUT b']],
    ['of an unknown name', unknown, ['GET b'], ['PUT b']],
    ['that resets', withFault('reset'), ['GET a', 'GET b'], ['PUT a']],
    ['that is no TLS', withFault('reset', 'https'), ['TLS a', 'GET b'], ['TLS a', 'PUT b']],
    ['whose reverse proxy returns 502', proxyError(502), ['GET a', 'GET b'], ['PUT a']],
    ['whose reverse proxy returns 503', proxyError(503), ['GET a', 'GET b'], ['PUT a']],
    ['whose reverse proxy returns 504', proxyError(504), ['GET a', 'GET b'], ['PUT a']],
    ['whose check fails', replies(503, '{"status":"failed","reason":"x"}'), ['GET a'], ['PUT a']],
    ['whose check fails silently', replies(503, '{"status":"failed"}'), ['GET a'], ['PUT a']],
    ['that fails', replies(500, '{"error":"x"}'), ['GET a'], ['PUT a']],
    ['that refuses the password', replies(401, '{"error":"x","reason":"Login failed"}'), ['GET a'], ['PUT a']],
    ['that is not a management API', replies(200, '<html>', {'content-type': 'text/html'}), ['GET a'], ['PUT a']],
  ]
  for (const [name, first, get, put] of cases) {
    it(`are tried in turn after one ${name}, if that is safe`, async () => {
      const both = await urls(first, good)
      await open(both)
        .get('/overview')
        .catch(() => {})
      expect(arrived).toEqual(get)
      arrived = []
      await open(both)
        .put('/x', {})
        .catch(() => {})
      expect(arrived).toEqual(put)
    })
  }

  it('are not switched after one has responded', async () => {
    const client = open(await urls(refuses, good, good))
    await client.get('/overview')
    await client.put('/x', {})
    await client.withCredentials({username: 'a', password: 'b'}).get('/x')
    expect(arrived).toEqual(['GET b', 'PUT b', 'GET b'])
    expect(client.url).toMatch(/^http:\/\/127/)
  })

  it('are tried again from the beginning if the last one fails', async () => {
    const [a, b] = await urls(good, good)
    const failingPort = await servers.http((_request, response) => {
      arrived.push('dying')
      if (arrived.length === 1) response.writeHead(200, brokerHeaders).end('{}')
      else response.destroy()
    })
    const client = open([
      `http://127.0.0.1:${await findUnusedPort()}`,
      `http://127.0.0.1:${failingPort}`,
      `${a}`,
      `${b}`,
    ])
    await client.get('/overview')
    await client.get('/overview')
    expect(arrived).toEqual(['dying', 'dying', 'GET a'])
  })

  it('are not skipped because of an untrusted certificate', async () => {
    const [second = ''] = await urls(good)
    const pair = ca.sign('server', 'IP:127.0.0.1')
    const port = await servers.https(readPair(pair), (_request, response) => response.end('{}'))
    for (const method of ['get', 'delete'] as const) {
      const error = await expectToolError(open([`https://127.0.0.1:${port}`, second])[method]('/x'))
      expect(error).toMatchObject({exit: 'config', message: expect.stringMatching(/is not trusted/)})
    }
    expect(arrived).toEqual([])
  })

  it('are all named in one error if all fail', async () => {
    const [a, b, c] = await urls(refuses, unknown, proxyError(503))
    const error = await expectToolError(open([a ?? '', b ?? '', c ?? '']).get('/overview'))
    expect(error).toMatchObject({exit: 'unavailable'})
    expect(error).not.toBeInstanceOf(HttpError)
    // Without a name server, the code is EAI_AGAIN.
    expect(error.message.replace('EAI_AGAIN', 'ENOTFOUND')).toBe(
      `All endpoints failed: ${a} refused the connection; ` +
        `The host nope.invalid of ${b} cannot be resolved (ENOTFOUND); ${c} returned 503 for GET /api/overview.`,
    )
  })

  it('are named in the trace', async () => {
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
    const [a, b] = await urls(refuses, good)
    await open([a ?? '', b ?? ''], {traceHttp: true}).get('/overview')
    const lines = write.mock.calls.map(([line]) => String(line).replace(/\d+ ms\n/, 'ms'))
    write.mockRestore()
    expect(lines).toEqual([`GET ${a}/api/overview ECONNREFUSED ms`, `GET ${b}/api/overview 200 ms`])
  })
})

describe('the timeout of several endpoints', () => {
  beforeEach(() => void useFakeClock())

  it('is divided, so that an unresponsive endpoint leaves time for the next', async () => {
    await open(await urls(withFault('silent'), good), {timeout: 1}).get('/overview')
    expect(arrived).toEqual(['GET a', 'GET b'])
    arrived = []
    await open(await urls(withFault('silent', 'https'), good), {timeout: 1}).put('/x', {})
    expect(arrived).toEqual(['TLS a', 'PUT b'])
  })

  it('is not divided after an endpoint may have received a change', async () => {
    const slow = await servers.http((_request, response) => {
      vi.advanceTimersByTime(700)
      response.end('{}')
    })
    const [b = ''] = await urls(good)
    await open([`http://127.0.0.1:${slow}`, b], {timeout: 1}).put('/x', {})
    expect(arrived).toEqual([])
    const error = await expectToolError(open(await urls(withFault('silent'), good), {timeout: 1}).put('/x', {}))
    expect(error.cause).toBeInstanceOf(TimedOut)
    expect(arrived).toEqual(['PUT a'])
  })

  it('is not divided after an endpoint has begun to respond', async () => {
    const hasBegun = waitForDiagnostic('undici:request:headers')
    const slow = await servers.http(async ({url}, response) => {
      if (url?.endsWith('/drips')) {
        response.writeHead(200, brokerHeaders).write('[')
        await hasBegun
      }
      if (!url?.endsWith('/first')) vi.advanceTimersByTime(700)
      response.end(url?.endsWith('/drips') ? ']' : '[]')
    })
    const [b = ''] = await urls(good)
    expect(await open([`http://127.0.0.1:${slow}`, b], {timeout: 1}).get('/drips')).toEqual([])
    const client = open([`http://127.0.0.1:${slow}`, b], {timeout: 1})
    await client.get('/first')
    expect(await client.get('/second')).toEqual([])
    expect(arrived).toEqual([])
  })

  it('prevents a write to an endpoint that accepts the connection too late', async () => {
    const pair = readPair(ca.sign('late', 'IP:127.0.0.1'))
    const tls = await servers.https(pair, ({method}, response) => {
      arrived.push(`${method} late`)
      response.end()
    })
    let waiting: Socket | undefined
    const late = await servers.tcp((socket) => {
      waiting = socket
      vi.advanceTimersByTime(600)
    })
    const [next = ''] = await urls(good)
    const client = open([`https://127.0.0.1:${late}`, next], {timeout: 1, tls: {rejectUnauthorized: false}})
    await client.put('/x', {})

    const isConnected = waitForDiagnostic('undici:client:connected')
    const relay = connect(tls, '127.0.0.1')
    // The server has read all that the client sent before the relay closes.
    const isClosed = once(relay, 'close').catch(() => {})
    waiting
      ?.on('close', () => relay.end().resume())
      .pipe(relay)
      .pipe(waiting)
    await isConnected
    await client.close()
    await isClosed
    expect(arrived).toEqual(['PUT a'])
  })

  it('expires with exit code 75, even if only one endpoint was late', async () => {
    const [a, b] = await urls(refuses, withFault('silent'))
    const error = await expectToolError(open([b ?? '', a ?? ''], {timeout: 1}).get('/overview'))
    expect(error.exit).toBe('temporary')
    expect(error.message).toBe(
      `All endpoints failed: ${b} did not respond within 0.5 seconds; ${a} refused the connection.`,
    )
  })
})

describe('the order', () => {
  const all = ['a', 'b', 'c']
  const fromFlag = (value: string): SourcedValue<string> => ({
    value,
    source: '--endpoint-order',
    layer: createFlagLayer({}),
  })

  it('is as given by default', async () => {
    expect(await orderEndpoints(all, undefined, {})).toEqual(all)
    expect(await orderEndpoints(all, fromFlag('given'), {})).toEqual(all)
  })

  it('random starts with each endpoint at some time', async () => {
    const firstEndpoints = new Set<string | undefined>()
    for (let run = 0; run < 100; run++) {
      const order = await orderEndpoints(all, fromFlag('random'), {})
      expect([...order].sort()).toEqual(all)
      firstEndpoints.add(order[0])
    }
    expect(firstEndpoints.size).toBe(3)
  })

  it('round-robin starts with the next endpoint in each run, counted in the cache directory', async () => {
    const env = {XDG_CACHE_HOME: join(directory, 'cache')}
    const [first = ''] = await orderEndpoints(all, fromFlag('round-robin'), env)
    const index = all.indexOf(first)
    const orders = []
    for (let run = 0; run < 3; run++) orders.push((await orderEndpoints(all, fromFlag('round-robin'), env)).join(''))
    const rotations = ['abc', 'bca', 'cab']
    expect(orders).toEqual([1, 2, 3].map((turn) => rotations[(index + turn) % 3]))
    expect(readFileSync(join(directory, 'cache/rmqctl/turn'), 'utf8')).toMatch(/^\d+\n$/)
  })

  it('round-robin starts anywhere if the file cannot be written', async () => {
    writeFileSync(join(directory, 'file'), '')
    const firstEndpoints = new Set<string | undefined>()
    const env = {XDG_CACHE_HOME: join(directory, 'file')}
    for (let run = 0; run < 100; run++) firstEndpoints.add((await orderEndpoints(all, fromFlag('round-robin'), env))[0])
    expect(firstEndpoints.size).toBe(3)
  })

  it('with an unknown name is refused', async () => {
    await expect(orderEndpoints(all, fromFlag('best'), {})).rejects.toMatchObject({
      exit: 'usage',
      message: '--endpoint-order must be one of: given, random, round-robin.',
    })
  })
})
