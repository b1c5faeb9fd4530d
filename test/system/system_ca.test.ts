// @versions 4.2.5

import {execFileSync, spawn} from 'node:child_process'
import {once} from 'node:events'
import {copyFileSync, mkdirSync, rmSync} from 'node:fs'
import {join} from 'node:path'
import {text} from 'node:stream/consumers'

import {afterAll, beforeAll, describe, expect, it} from 'vitest'
import type {StartedBroker} from '../helpers/broker/index.ts'
import {CertificateAuthority, readPair} from '../helpers/certificates.ts'
import {startForwardProxy} from '../helpers/forward_proxy.ts'
import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {program} from '../helpers/paths.ts'
import {requireProgram} from '../helpers/programs.ts'
import {findUnusedPort, Servers} from '../helpers/servers.ts'

const [ca, otherCa] = [new CertificateAuthority(), new CertificateAuthority()]
const pair = ca.sign('broker', 'DNS:mq.test,IP:127.0.0.1')
const store = join(ca.directory, 'store')
const hashedDirectory = join(ca.directory, 'hashed')
const servers = new Servers()
let broker: StartedBroker
let port: number

beforeAll(async () => {
  for (const directory of [store, hashedDirectory]) mkdirSync(directory)
  copyFileSync(ca.cert, join(store, 'ca-certificates.crt'))
  copyFileSync(ca.cert, join(hashedDirectory, 'ca.pem'))
  execFileSync(requireProgram('openssl'), ['rehash', hashedDirectory])
  port = await findUnusedPort()
  const settings = {ip: '127.0.0.1', port, certfile: pair.cert, keyfile: pair.key}
  broker = await startNode({config: Object.entries(settings).map(([key, value]) => `management.ssl.${key} = ${value}`)})
})
afterAll(async () => {
  await Promise.all([broker.stop(), servers.close()])
  for (const {directory} of [ca, otherCa]) rmSync(directory, {recursive: true})
})

async function run([command = '', ...args]: string[], variables: NodeJS.ProcessEnv = {}) {
  const env = {PATH: process.env.PATH, HOME: ca.directory, RMQCTL_URL: `https://127.0.0.1:${port}`, ...variables}
  const child = spawn(command, args, {env})
  const [stdout, stderr, [exitCode]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')])
  return {stdout, stderr, exitCode}
}

/** Runs a program in a mount namespace whose system store has the CA. */
const runWithStore = (argv: string[]) =>
  run(['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/ssl/certs && exec "$@"', store, ...argv])

const trusted = {exitCode: 0, stdout: expect.stringContaining('guest')}
const untrusted = {exitCode: 78, stderr: expect.stringMatching(/is not trusted .* --cacert/)}

describe('a private CA', () => {
  const rmqctl = (...args: string[]) => [process.execPath, program, ...args]

  it('is trusted only if it is in the system store', async () => {
    expect(await run(rmqctl('list_users'))).toMatchObject(untrusted)
    expect(await runWithStore(rmqctl('list_users'))).toMatchObject(trusted)
  })

  it('is trusted by doctor, and under the name rabbitmqadmin', async () => {
    expect(await runWithStore(rmqctl('doctor'))).toMatchObject({exitCode: 0})
    const args = ['--script-name', 'rabbitmqadmin', '--ssl', '-H', '127.0.0.1', '-P', `${port}`, 'list', 'users']
    expect(await run(rmqctl(...args), {SSL_CERT_DIR: hashedDirectory})).toMatchObject(trusted)
  })

  it.each([
    ['SSL_CERT_FILE', ca.cert],
    ['SSL_CERT_DIR', hashedDirectory],
    ['NODE_EXTRA_CA_CERTS', ca.cert],
  ])('is trusted through %s', async (name, value) => {
    expect(await run(rmqctl('list_users'), {[name]: value})).toMatchObject(trusted)
  })

  it('is not trusted if SSL_CERT_FILE and SSL_CERT_DIR name missing paths', async () => {
    const variables = ['env', 'SSL_CERT_FILE=/nonexistent', 'SSL_CERT_DIR=/nonexistent']
    expect(await runWithStore([...variables, ...rmqctl('list_users')])).toMatchObject(untrusted)
  })

  it('is not trusted if --cacert names another', async () => {
    expect(await runWithStore(rmqctl('list_users', '--cacert', otherCa.cert))).toMatchObject(untrusted)
  })

  it.each(['http', 'https'])('is trusted for an HTTPS proxy in front of an %s URL', async (scheme) => {
    const proxy = await startForwardProxy(servers, scheme === 'http' ? broker.managementPort : port, {
      pair: readPair(pair),
    })
    const argv = rmqctl('list_users', '--url', `${scheme}://guest:guest@mq.test`, '--proxy', proxy)
    expect(await runWithStore(argv)).toMatchObject(trusted)
    expect(await runWithStore([...argv, '--cacert', otherCa.cert])).toMatchObject(untrusted)
  })
})
