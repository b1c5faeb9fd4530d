import {rmSync} from 'node:fs'
import type {ServerOptions} from 'node:https'
import {join} from 'node:path'
import {afterAll, describe, expect, it, vi} from 'vitest'
import {Issuer} from '../../../../src/config/oauth/issuer.ts'

import {loadTls} from '../../../../src/config/tls.ts'
import {CertificateAuthority, encryptKey, readPair} from '../../../helpers/certificates.ts'
import {expectToolError, useConnections} from '../../../helpers/connections.ts'
import {createTestContext} from '../../../helpers/context.ts'

const ca = new CertificateAuthority()
const untrustedCa = new CertificateAuthority()
const good = ca.sign('good', 'IP:127.0.0.1,DNS:localhost')
const misnamed = ca.sign('misnamed', 'DNS:other.example')
const expired = ca.sign('expired', 'IP:127.0.0.1', -1)
const client = ca.sign('client', 'DNS:client')
const unknownClient = untrustedCa.sign('client', 'DNS:client')
afterAll(() => [ca, untrustedCa].forEach(({directory}) => void rmSync(directory, {recursive: true})))

const {servers, open} = useConnections()

describe('TLS', () => {
  const serve = (options: ServerOptions) => servers.https(options, (_request, response) => response.end('{}'))
  const file = (value: string) => ({value, source: ''})
  const request = async (
    port: number,
    tls: Omit<Parameters<typeof loadTls>[0], 'insecure'>,
    insecure = false,
    host = '127.0.0.1',
  ) => open(`https://${host}:${port}`, {tls: await loadTls({...tls, insecure}, createTestContext())}).get('/overview')
  const cacert = file(ca.cert)

  it('accepts a certificate of the given CA, for an address and for a name', async () => {
    const port = await serve(readPair(good))
    expect(await request(port, {cacert})).toEqual({})
    expect(await request(port, {cacert}, false, 'localhost')).toEqual({})
  })

  it('accepts any certificate only with --insecure', async () => {
    const port = await serve(readPair(misnamed))
    expect(await request(port, {}, true)).toEqual({})
    const before = process.env.NODE_TLS_REJECT_UNAUTHORIZED
    process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0'
    // Node.js warns about the variable.
    const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    try {
      expect((await expectToolError(request(port, {}))).exit).toBe('config')
    } finally {
      emitWarning.mockRestore()
      if (before === undefined) delete process.env.NODE_TLS_REJECT_UNAUTHORIZED
      else process.env.NODE_TLS_REJECT_UNAUTHORIZED = before
    }
  })

  const refused: Array<[string, ServerOptions, Omit<Parameters<typeof loadTls>[0], 'insecure'>, RegExp]> = [
    ['signed by an unknown CA', readPair(good), {}, /is not trusted \(UNABLE_TO_VERIFY_LEAF_SIGNATURE\): .*--cacert/],
    [
      'signed by another than the given CA',
      readPair(good),
      {cacert: file(untrustedCa.cert)},
      /is not trusted .*--cacert/,
    ],
    ['signed by itself', readPair(ca), {}, /is not trusted \(DEPTH_ZERO_SELF_SIGNED_CERT\): .*--cacert/],
    ['for another name', readPair(misnamed), {cacert}, /is not for 127\.0\.0\.1 but for DNS:other\.example/],
    ['that has expired', readPair(expired), {cacert}, /has expired/],
  ]
  for (const [name, options, tls, message] of refused) {
    it(`refuses a certificate ${name}`, async () => {
      const error = await expectToolError(request(await serve(options), tls))
      expect(error).toMatchObject({exit: 'config', message: expect.stringMatching(message)})
    })
  }

  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    it(`sends a client certificate if the server requests one, ${maxVersion}`, async () => {
      const options = {
        ...readPair(good),
        ca: readPair(ca).cert,
        requestCert: true,
        rejectUnauthorized: true,
        maxVersion,
      }
      const port = await serve(options)
      expect(await request(port, {cacert, cert: file(client.cert), key: file(client.key)})).toEqual({})
      const none = await expectToolError(request(port, {cacert}))
      expect(none.message).toMatch(/requires a trusted client certificate/)
      const wrong = await expectToolError(
        request(port, {cacert, cert: file(unknownClient.cert), key: file(unknownClient.key)}),
      )
      expect(wrong.message).toMatch(/client certificate/)
    })
  }

  it('decrypts an encrypted key with its passphrase', async () => {
    const key = join(ca.directory, 'locked.key')
    encryptKey(client.key, 'opens', key)
    const port = await serve({...readPair(good), ca: readPair(ca).cert, requestCert: true, rejectUnauthorized: true})
    const files = {cacert, cert: file(client.cert), key: file(key), passphrase: file('opens')}
    expect(await request(port, files)).toEqual({})
  })

  it('suggests http if the port does not use TLS', async () => {
    const port = await servers.http((_request, response) => response.end('{}'))
    const error = await expectToolError(open(`https://127.0.0.1:${port}`).get('/overview'))
    expect(error).toMatchObject({
      exit: 'unavailable',
      message: expect.stringMatching(/does not support TLS: try http:/),
    })
  })

  it('suggests https if only the port uses TLS', async () => {
    const port = await serve(readPair(good))
    const error = await expectToolError(open(`http://127.0.0.1:${port}`).get('/overview'))
    expect(error).toMatchObject({exit: 'unavailable', message: expect.stringMatching(/https:\/\//)})
  })

  it('reports a version that is too old', async () => {
    const port = await serve({
      ...readPair(good),
      maxVersion: 'TLSv1.1',
      minVersion: 'TLSv1',
      ciphers: 'DEFAULT@SECLEVEL=0',
    })
    const error = await expectToolError(request(port, {cacert}))
    expect(error).toMatchObject({exit: 'unavailable', message: expect.stringMatching(/share no TLS version/)})
  })
})

it('an issuer with an untrusted certificate gets no request', async () => {
  const listener = vi.fn((_request, response) => response.end('{}'))
  const port = await servers.https(readPair(good), listener)
  const settings = {
    issuer: new URL(`https://127.0.0.1:${port}`),
    source: 'oauth_issuer',
    clientId: 'cli',
    clientSecret: 's3cret',
    parameters: {},
  }
  await expect(new Issuer(createTestContext(), [], settings).authorizeClient()).rejects.toThrow('certificate')
  expect(listener).not.toHaveBeenCalled()
})

it('a login that fails in the test of an encoded path is not tried again', async () => {
  const methods: unknown[] = []
  const port = await servers.decodingProxy(({method}, response) => {
    methods.push(method)
    response.writeHead(401, {'www-authenticate': 'Basic'}).end()
  })
  const proxied = open(`http://127.0.0.1:${port}`, {retries: 1})
  await expect(proxied.delete('/vhosts/a%2Fb')).rejects.toMatchObject({exitCode: 77})
  expect(methods).toEqual(['GET'])
})
