import {randomBytes} from 'node:crypto'
import type {Socket} from 'node:net'

import {describe, expect, it, vi} from 'vitest'

import {TimedOut} from '../../../../src/lib/errors.ts'
import {useFakeClock, waitForDiagnostic} from '../../../helpers/clock.ts'
import {expectToolError, useConnections} from '../../../helpers/connections.ts'

const {servers, open} = useConnections()
const head = 'HTTP/1.1 200 OK\r\ncontent-type: application/json\r\n'

describe('a connection', () => {
  it('that is refused suggests checking the plugin and the port', async () => {
    const port = await servers.tcp(() => {})
    await servers.close()
    for (const host of ['127.0.0.1', 'localhost']) {
      const error = await expectToolError(open(`http://${host}:${port}`).get('/overview'))
      expect(error.exit).toBe('unavailable')
      expect(error.message).toMatch(/refused the connection: .*rabbitmq_management.*15672/)
    }
    expect((await expectToolError(open(`https://127.0.0.1:${port}`).get('/x'))).message).toMatch(/15671/)
    expect((await expectToolError(open(`http://127.0.0.1:${port}`).put('/vhosts/a', {}))).message).not.toContain(
      'was sent',
    )
  })

  it('to a server that has responded before mentions neither the port nor https', async () => {
    const responses = `${head}content-length: 2\r\nconnection: close\r\n\r\n{}`
    let count = 0
    const port = await servers.tcp((socket) => socket.once('data', () => socket.end(count++ === 0 ? responses : '')))
    const client = open(`http://127.0.0.1:${port}`)
    expect(await client.get('/overview')).toEqual({})
    const stopped =
      /(without a response|refused the connection): it responded earlier, so the broker .* may have stopped/
    expect((await expectToolError(client.get('/overview'))).message).toMatch(stopped)
    await servers.close()
    expect((await expectToolError(client.get('/overview'))).message).toMatch(stopped)
  })

  it('to an unknown host names the host', async () => {
    const error = await expectToolError(open('http://nope.invalid:15672').get('/overview'))
    expect(error).toMatchObject({exit: 'unavailable'})
    expect(error.message).toMatch(/The host nope\.invalid of http:\/\/nope\.invalid:15672 cannot be resolved/)
  })

  it('accepts an interim response, and headers in any case', async () => {
    const port = await servers.tcp((socket) =>
      socket.once('data', () => {
        socket.write('HTTP/1.1 103 Early Hints\r\nlink: </style.css>\r\n\r\n')
        socket.end(
          'HTTP/1.1 200 OK\r\nX-Date: no\r\nCONTENT-TYPE: text/plain\r\nContent-Length: 2\r\n\r\n\xe4b',
          'latin1',
        )
      }),
    )
    expect(await open(`http://127.0.0.1:${port}`).getText('/auth')).toBe('äb')
  })

  it('delivers exactly the bytes of a body that arrives in small and large chunks', async () => {
    const chunks = [1, 1, 1, 5000, 7, 300_000, 1].map((size) => randomBytes(size))
    const port = await servers.http((_request, response) => {
      for (const chunk of chunks) response.write(chunk)
      response.end()
    })
    const bodies: string[] = []
    await open(`http://127.0.0.1:${port}`).sendRaw('GET', '/x', undefined, (body) => bodies.push(body.toString('hex')))
    expect(bodies).toEqual([Buffer.concat(chunks).toString('hex')])
  })

  const broken: Array<[string, (socket: Socket) => void, RegExp]> = [
    [
      'closed',
      (socket) => socket.once('data', () => socket.end()),
      /closed the connection without a response: .*https/,
    ],
    ['reset', (socket) => socket.once('data', () => socket.resetAndDestroy()), /without a response \(ECONNRESET\)/],
    [
      'that responds with an AMQP header',
      (socket) => socket.once('data', () => socket.end('AMQP\0\0\x09\x01')),
      /is the AMQP port of the broker/,
    ],
    [
      'that responds with garbage',
      (socket) => socket.once('data', () => socket.end('SSH-2.0-x\r\n')),
      /did not respond with HTTP/,
    ],
    [
      'that responds with a TLS alert',
      (socket) => socket.once('data', () => socket.end('\x15\x03\x01\x00\x02\x02\x16')),
      /requires TLS: try https/,
    ],
    [
      'shorter than its Content-Length',
      (socket) => socket.once('data', () => socket.end(`${head}content-length: 9\r\n\r\n[1,2]`)),
      /sent an incomplete response/,
    ],
    [
      'truncated in a chunked body',
      (socket) => socket.once('data', () => socket.end(`${head}transfer-encoding: chunked\r\n\r\n5\r\n[1,2]\r\n`)),
      /sent an incomplete response/,
    ],
    [
      'truncated without a Content-Length',
      (socket) => socket.once('data', () => socket.end(`${head}\r\n[1,2`)),
      /invalid JSON/,
    ],
    [
      'truncated in the headers',
      (socket) => socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\ncont')),
      /without a response/,
    ],
    [
      'with broken chunks',
      (socket) => socket.once('data', () => socket.write(`${head}transfer-encoding: chunked\r\n\r\nzz\r\n`)),
      /incomplete response|did not respond with HTTP/,
    ],
  ]
  for (const [name, behaviour, message] of broken) {
    it(`${name} is an error, and a change is not retried`, async () => {
      let requests = 0
      const port = await servers.tcp((socket) => {
        socket.once('data', () => requests++)
        behaviour(socket)
      })
      const client = open(`http://127.0.0.1:${port}`)
      const error = await expectToolError(client.get('/overview'))
      expect(error.exit).toBe('unavailable')
      expect(error.message).toMatch(message)
      expect(requests).toBe(1)
      expect(error.message).not.toContain('was sent')
      const isComplete = /JSON/.test(error.message)
      if (isComplete) await client.put('/vhosts/a', {})
      else {
        expect((await expectToolError(client.put('/vhosts/a', {}))).message).toMatch(
          / PUT \/api\/vhosts\/a was sent but got no response, so it may have taken effect\.$/,
        )
      }
      expect(requests).toBe(2)
    })
  }

  it('with a response beyond the limit is an error', async () => {
    const port = await servers.http((_request, response) => response.end(JSON.stringify('x'.repeat(10_000))))
    const error = await expectToolError(open(`http://127.0.0.1:${port}`, {}, {maxResponseBytes: 1000}).get('/queues'))
    expect(error).toMatchObject({exit: 'unavailable', message: expect.stringMatching(/sent more than 0\.001 MB/)})
  })
})

describe('the time limit', () => {
  it('of --timeout limits all requests together', async () => {
    useFakeClock()
    const port = await servers.http((_request, response) => {
      vi.advanceTimersByTime(600)
      response.end('{}')
    })
    const client = open(`http://127.0.0.1:${port}`, {timeout: 1})
    await client.get('/overview')
    const error = await expectToolError(client.withCredentials({username: 'a', password: 'b'}).get('/overview'))
    expect(error).toBeInstanceOf(TimedOut)
    expect(error).toMatchObject({exit: 'temporary', limit: 'deadline'})
    expect(error.message).toMatch(/^the timeout of 1 second expired while waiting for /)
    expect(await expectToolError(client.get('/overview'))).toBeInstanceOf(TimedOut)
  })

  it('of --timeout also aborts a response that arrives slowly', async () => {
    useFakeClock()
    const port = await servers.tcp((socket) => {
      socket.once('data', () => socket.write(`${head}content-length: 1000\r\n\r\n[`))
    })
    const hasBegun = waitForDiagnostic('undici:request:headers')
    const failing = expectToolError(open(`http://127.0.0.1:${port}`, {timeout: 1}).get('/overview'))
    await hasBegun
    vi.advanceTimersByTime(1000)
    expect(await failing).toMatchObject({exit: 'temporary', limit: 'deadline'})
  })

  it('of 0 seconds expires before the first request', async () => {
    let accepted = 0
    const port = await servers.tcp(() => accepted++)
    const error = await expectToolError(open(`http://127.0.0.1:${port}`, {timeout: 0}).put('/x', {}))
    expect(error).toMatchObject({exit: 'temporary', limit: 'deadline'})
    expect(accepted).toBe(0)
  })

  it('is disabled if it exceeds the range of a timer', async () => {
    const port = await servers.http((_request, response) => response.end('{}'))
    expect(await open(`http://127.0.0.1:${port}`, {timeout: 1e10}).get('/overview')).toEqual({})
  })

  it('for inactivity applies before and during a response', async () => {
    for (const text of ['', `${head}content-length: 9\r\n\r\n[`]) {
      const port = await servers.tcp((socket) => socket.once('data', () => socket.write(text)))
      const error = await expectToolError(open(`http://127.0.0.1:${port}`, {}, {idleMs: 300}).get('/overview'))
      expect(error).toMatchObject({exit: 'temporary', limit: 'idle'})
      expect(error.message).toMatch(/sent nothing for 0\.3 seconds/)
    }
  })

  it('applies to connecting', async () => {
    // This server accepts connections, but never completes the TLS handshake.
    const port = await servers.tcp(() => {})
    const error = await expectToolError(open(`https://127.0.0.1:${port}`, {}, {connectMs: 300}).get('/overview'))
    expect(error).toMatchObject({exit: 'temporary', limit: 'connect'})
    expect(error.message).toMatch(/within 0\.3 seconds/)
  })
})
