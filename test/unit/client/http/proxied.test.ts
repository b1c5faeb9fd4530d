import {rmSync} from 'node:fs'
import type {IncomingMessage} from 'node:http'
import {createSecureServer} from 'node:http2'
import type {ServerOptions} from 'node:https'

import {afterAll, beforeEach, describe, expect, it} from 'vitest'

import {loadTls} from '../../../../src/config/tls.ts'
import {CertificateAuthority, readPair} from '../../../helpers/certificates.ts'
import {brokerHeaders, expectToolError, useConnections} from '../../../helpers/connections.ts'
import {createTestContext} from '../../../helpers/context.ts'
import {startForwardProxy} from '../../../helpers/forward_proxy.ts'
import {findUnusedPort} from '../../../helpers/servers.ts'

const {servers, open} = useConnections()
const ca = new CertificateAuthority()
const pair = ca.sign('server', 'DNS:mq.example')
afterAll(() => rmSync(ca.directory, {recursive: true}))

let seen: string[] = []
beforeEach(() => {
  seen = []
})

const authorization = `Basic ${Buffer.from('proxyuser:s3cret').toString('base64')}`

/** Makes the settings for requests through a new proxy, which records the requested hosts. */
async function proxied(port: number, options: {status?: number; pair?: ServerOptions} = {}) {
  const note = ({method, url, headers}: IncomingMessage) => {
    seen.push(`${method} ${url}${headers['proxy-authorization'] === authorization ? ' as proxyuser' : ''}`)
  }
  return {
    url: new URL(await startForwardProxy(servers, port, {...options, onRequest: note})),
    userinfo: {username: 'proxyuser', password: 's3cret'},
    source: 'HTTP_PROXY',
  }
}

const broker = () =>
  servers.http(({method, url, headers}, response) => {
    seen.push(`${method} ${url} ${headers.host} ${headers['proxy-authorization'] ?? ''}`.trim())
    response.writeHead(200, brokerHeaders).end('{"node":"x"}')
  })

describe('a request through a proxy', () => {
  it('for http uses the absolute URL', async () => {
    const client = open('http://mq.example:15672/prefix', {proxy: await proxied(await broker())})
    expect(await client.get('/overview', {columns: 'node'})).toEqual({node: 'x'})
    expect(await client.put('/x', {a: 1})).toBe(200)
    expect(seen).toEqual([
      'GET http://mq.example:15672/prefix/api/overview?columns=node as proxyuser',
      'GET /prefix/api/overview?columns=node mq.example:15672',
      'PUT http://mq.example:15672/prefix/api/x as proxyuser',
      'PUT /prefix/api/x mq.example:15672',
    ])
  })

  it('for https goes through a tunnel, in which the certificate is verified', async () => {
    const port = await servers.https(readPair(pair), ({method, url}, response) => {
      seen.push(`${method} ${url}`)
      response.writeHead(200, brokerHeaders).end('{}')
    })
    const proxy = await proxied(port)
    const cacert = {value: ca.cert, source: ''}
    const client = open('https://mq.example:15671', {
      proxy,
      tls: await loadTls({cacert, insecure: false}, createTestContext()),
    })
    await client.get('/overview')
    await client.get('/overview')
    expect(seen).toEqual(['CONNECT mq.example:15671 as proxyuser', 'GET /api/overview', 'GET /api/overview'])
    const error = await expectToolError(open('https://mq.example:15671', {proxy}).get('/overview'))
    expect(error).toMatchObject({exit: 'config', message: expect.stringMatching(/certificate of .*is not trusted/)})
    const misnamed = open('https://other.example', {
      proxy,
      tls: await loadTls({cacert, insecure: false}, createTestContext()),
    })
    expect(await expectToolError(misnamed.get('/x'))).toMatchObject({
      exit: 'config',
      message: expect.stringMatching(/not for/),
    })
  })

  it.each([{usesProxy: true}, {usesProxy: false}])('declines HTTP/2, with proxy: $usesProxy', async ({usesProxy}) => {
    const port = await servers.listen(
      createSecureServer({...readPair(pair), allowHTTP1: true}, ({httpVersion}, response) => {
        response.writeHead(200, brokerHeaders).end(JSON.stringify({httpVersion}))
      }),
    )
    const tls = await loadTls({insecure: true}, createTestContext())
    const client = open(`https://127.0.0.1:${port}`, {tls, ...(usesProxy && {proxy: await proxied(port)})})
    expect(await client.get('/overview')).toEqual({httpVersion: '1.1'})
  })

  it('for http may go to a proxy that speaks TLS, whose certificate is verified', async () => {
    const cacert = {value: ca.cert, source: ''}
    const tls = await loadTls({cacert, insecure: true}, createTestContext())
    const request = async (names: string) => {
      const proxy = await proxied(await broker(), {pair: readPair(ca.sign('proxy', names))})
      return open('http://mq.example:15672', {proxy, tls}).get('/overview')
    }
    expect(await request('IP:127.0.0.1')).toEqual({node: 'x'})
    expect(seen).toEqual([
      'GET http://mq.example:15672/api/overview as proxyuser',
      'GET /api/overview mq.example:15672',
    ])
    expect(await expectToolError(request('DNS:mq.example'))).toMatchObject({
      exit: 'config',
      message: expect.stringMatching(/^The certificate of the proxy https:.* is for another host\.$/),
    })
  })

  it('for https may go to a proxy that speaks TLS, whose certificate is verified', async () => {
    const port = await servers.https(readPair(pair), (_request, response) =>
      response.writeHead(200, brokerHeaders).end('{}'),
    )
    const tls = await loadTls({cacert: {value: ca.cert, source: ''}, insecure: false}, createTestContext())
    const request = async (names: string) => {
      const proxy = await proxied(port, {pair: readPair(ca.sign('proxy', names))})
      return open('https://mq.example', {proxy, tls}).get('/overview')
    }
    expect(await request('IP:127.0.0.1')).toEqual({})
    expect(await expectToolError(request('DNS:mq.example'))).toMatchObject({
      exit: 'config',
      message: expect.stringMatching(/^The certificate of the proxy https:.* is for another host\.$/),
    })
  })

  for (const scheme of ['http', 'https']) {
    it(`for ${scheme} reports a proxy that requires a password, or refuses`, async () => {
      const request = async (status: number) =>
        expectToolError(open(`${scheme}://mq.example:1`, {proxy: await proxied(1, {status})}).get('/overview'))
      expect(await request(407)).toMatchObject({
        exit: 'config',
        message: expect.stringMatching(/^The proxy http:\/\/127\.0\.0\.1:\d+ of HTTP_PROXY rejected the credentials/),
      })
      const proxy = await proxied(1, {status: 407})
      expect((await expectToolError(open(`${scheme}://mq.example:1`, {proxy}).put('/x', {}))).message).not.toContain(
        'was sent',
      )
      const {message} = await request(403)
      expect(message).toMatch(/proxy http:\/\/127\.0\.0\.1:\d+/)
      expect(message).toMatch(/403/)
    })

    it(`for ${scheme} reports a proxy that is down`, async () => {
      for (const [url, code] of [
        [`http://127.0.0.1:${await findUnusedPort()}`, 'ECONNREFUSED'],
        ['http://nope.invalid:3128', 'ENOTFOUND'],
      ] as const) {
        const proxy = {url: new URL(url), authorization, source: '--proxy'}
        const error = await expectToolError(open(`${scheme}://mq.example:1`, {proxy}).get('/overview'))
        expect(error.exit).toBe('unavailable')
        // Without a name server, the code is EAI_AGAIN.
        expect(error.message.replace('EAI_AGAIN', 'ENOTFOUND')).toBe(
          `The proxy ${url} of --proxy cannot be used for mq.example:1 (${code}): check --proxy, HTTP_PROXY and HTTPS_PROXY.`,
        )
      }
    })

    it(`for ${scheme} fails over to the next endpoint if the proxy is down`, async () => {
      const proxy = {url: new URL(`http://127.0.0.1:${await findUnusedPort()}`), source: '--proxy'}
      const error = await expectToolError(
        open([`${scheme}://a.example`, `${scheme}://b.example`], {proxy}).put('/x', {}),
      )
      expect(error.message).toMatch(/^All endpoints failed: The proxy .* a\.example .* b\.example/)
    })
  }

  it('times out if it was not sent in time', async () => {
    const silent = {url: new URL(`http://127.0.0.1:${await servers.tcp(() => {})}`), source: '--proxy'}
    const error = await expectToolError(open('https://mq.example', {proxy: silent}, {connectMs: 300}).get('/overview'))
    expect(error).toMatchObject({
      exit: 'temporary',
      limit: 'connect',
      message: expect.stringMatching(/^The proxy .* did not connect to mq\.example within 0\.3 seconds\.$/),
    })
  })

  it('is not retried forever if the proxy closes the connection', async () => {
    let connectionCount = 0
    const port = await servers.tcp((socket) => {
      connectionCount++
      socket.once('data', () => socket.end())
    })
    const proxy = {url: new URL(`http://127.0.0.1:${port}`), source: '--proxy'}
    const error = await expectToolError(open('https://mq.example', {proxy}).get('/overview'))
    expect(error).toMatchObject({
      exit: 'unavailable',
      message: expect.stringMatching(/^The proxy .* for mq\.example, because it closed the connection: /),
    })
    expect(connectionCount).toBe(1)
  })

  it('has the same limits for the response', async () => {
    const port = await servers.http((_request, response) => response.end(JSON.stringify('x'.repeat(10_000))))
    const client = open('http://mq.example', {proxy: await proxied(port)}, {maxResponseBytes: 1000})
    expect((await expectToolError(client.get('/queues'))).message).toMatch(/sent more than 0\.001 MB/)
  })
})
