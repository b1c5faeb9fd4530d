import {readFileSync, rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import tls from 'node:tls'

import {afterAll, describe, expect, it, onTestFinished} from 'vitest'
import {readSystemCa} from '../../../src/config/system_ca.js'
import {CertificateAuthority, readPair} from '../../helpers/certificates.js'
import {brokerHeaders} from '../../helpers/connections.js'
import {runProcess} from '../../helpers/process.js'
import {Servers} from '../../helpers/servers.js'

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

it('does not trust a file in SSL_CERT_DIR that is not indexed', () => {
  expect(readSystemCa({SSL_CERT_DIR: ca.directory})).not.toContain(pem)
})

it('does not add the built-in CAs to those of Linux', () => {
  stubProperty(process, 'platform', 'linux')
  expect(readSystemCa({SSL_CERT_FILE: ca.cert, SSL_CERT_DIR: ca.directory})).toEqual([pem])
})

it('skips a malformed certificate, and still sends the client certificate', async () => {
  const servers = new Servers()
  onTestFinished(() => servers.close())
  const options = {...readPair(ca.sign('server', 'IP:127.0.0.1')), ca: pem, requestCert: true}
  const port = await servers.https(options, (_request, response) =>
    response.writeHead(200, brokerHeaders).end('[{"name":"orders","messages":1}]'),
  )
  const bundle = join(ca.directory, 'bundle.pem')
  writeFileSync(bundle, `-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n${pem}\n`)
  const {cert, key} = ca.sign('client', 'DNS:client')
  const args = ['list_queues', '--url', `https://127.0.0.1:${port}`, '--cert', cert, '--key', key]
  expect(await runProcess(args, {env: {SSL_CERT_FILE: bundle}})).toMatchObject({exitCode: 0, stderr: ''})
})

describe.each(['win32', 'darwin'])('on %s', (platform) => {
  it('adds the native store to the built-in CAs', () => {
    stubProperty(process, 'platform', platform)
    stubProperty(tls, 'getCACertificates', () => [pem])
    const certificates = readSystemCa({SSL_CERT_DIR: join(ca.directory, platform)})
    expect(certificates).toEqual(expect.arrayContaining([pem, ...tls.rootCertificates]))
  })
})
