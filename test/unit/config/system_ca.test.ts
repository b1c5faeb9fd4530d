import {readFileSync, rmSync} from 'node:fs'
import tls from 'node:tls'

import {afterAll, describe, expect, it, onTestFinished} from 'vitest'
import {readSystemCa} from '../../../src/config/system_ca.ts'
import {CertificateAuthority, readPair} from '../../helpers/certificates.ts'
import {brokerHeaders} from '../../helpers/connections.ts'
import {runProcess} from '../../helpers/process.ts'
import {Servers} from '../../helpers/servers.ts'

const ca = new CertificateAuthority()
const pem = readFileSync(ca.cert, 'utf8').trim()
afterAll(() => rmSync(ca.directory, {recursive: true}))

/** Replaces a property until the test ends, or removes it if there is no value. */
function stubProperty(object: object, name: string, value?: unknown) {
  const original = Object.getOwnPropertyDescriptor(object, name)
  Reflect.deleteProperty(object, name)
  if (value) Object.defineProperty(object, name, {value, configurable: true})
  onTestFinished(() => {
    Reflect.deleteProperty(object, name)
    if (original) Object.defineProperty(object, name, original)
  })
}

/** Calls `readSystemCa` as on a machine with this platform, store and environment. */
function readOn(platform: string, system: string[], env: NodeJS.ProcessEnv): string[] {
  const stores: Record<string, string[]> = {system, extra: ['extra'], bundled: ['bundled']}
  stubProperty(process, 'platform', platform)
  stubProperty(process, 'env', env)
  stubProperty(tls, 'getCACertificates', (type: string) => stores[type])
  return readSystemCa()
}

it.each([
  ['linux', ['own', 'own'], {}, ['own', 'extra']],
  ['linux', [], {}, ['bundled', 'extra']],
  ['linux', [], {SSL_CERT_FILE: '', SSL_CERT_DIR: ''}, ['bundled', 'extra']],
  ['linux', [], {SSL_CERT_FILE: '/nonexistent'}, ['extra']],
  ['linux', [], {SSL_CERT_DIR: '/nonexistent'}, ['extra']],
  ['darwin', ['own'], {}, ['own', 'bundled', 'extra']],
  ['win32', ['own'], {}, ['own', 'bundled', 'extra']],
])('on %s, with the store %j and %j, trusts %j', (platform, store, env, trusted) => {
  expect(readOn(platform, store, env)).toEqual(trusted)
})

describe('a broker with a private CA', () => {
  async function listQueues(env: NodeJS.ProcessEnv) {
    const servers = new Servers()
    onTestFinished(() => servers.close())
    const options = {...readPair(ca.sign('server', 'IP:127.0.0.1')), ca: pem, requestCert: true}
    const port = await servers.https(options, (_request, response) =>
      response.writeHead(200, brokerHeaders).end('[{"name":"orders","messages":1}]'),
    )
    const {cert, key} = ca.sign('client', 'DNS:client')
    return runProcess(['list_queues', '--url', `https://127.0.0.1:${port}`, '--cert', cert, '--key', key], {env})
  }
  const missingPaths = {SSL_CERT_FILE: '/nonexistent', SSL_CERT_DIR: '/nonexistent'}

  it.runIf(process.platform === 'linux')(
    'is trusted through SSL_CERT_FILE, and gets the client certificate',
    async () => {
      expect(await listQueues({SSL_CERT_FILE: ca.cert})).toMatchObject({exitCode: 0, stderr: ''})
    },
  )

  it('is trusted through NODE_EXTRA_CA_CERTS, even without a store', async () => {
    expect(await listQueues({...missingPaths, NODE_EXTRA_CA_CERTS: ca.cert})).toMatchObject({exitCode: 0})
  })
})
