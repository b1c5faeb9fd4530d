// @versions 3.10.8

import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {rmSync} from 'node:fs'
import {join} from 'node:path'

import {afterAll, afterEach, beforeEach, describe, expect, it} from 'vitest'

import {CertificateAuthority, encryptKey, readPair} from '../helpers/certificates.ts'
import {brokerHeaders} from '../helpers/connections.ts'
import {assertNoSecrets} from '../helpers/secret_scan.ts'
import {findUnusedPort, Servers} from '../helpers/servers.ts'

const servers = new Servers()
const ca = new CertificateAuthority()
afterAll(() => rmSync(ca.directory, {recursive: true}))

/** The `authorization` headers that the servers have received. */
let sent: string[] = []
beforeEach(() => {
  sent = []
})
afterEach(() => servers.close())

const program = join(import.meta.dirname, '../../bin/run.cjs')
const env = {PATH: process.env.PATH, XDG_CONFIG_HOME: '/nonexistent', TERM: 'dumb'}

/** Runs rmqctl in a separate terminal, and types when the last line is a prompt. */
async function atTerminal(args: string[], typed: string, command = ['list_vhosts', '-s']) {
  const argv = [process.execPath, program, ...command, ...args].map((arg) => `'${arg}'`)
  const child = spawn('script', ['-qec', argv.join(' '), '/dev/null'], {env, stdio: 'pipe'})
  let screen = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    screen += text
    if (screen.endsWith(': ')) child.stdin.write(`${typed}\r`)
  })
  const [exitCode] = await once(child, 'close')
  assertNoSecrets({screen})
  return {screen, exitCode}
}

const listener: Parameters<Servers['http']>[0] = (request, response) => {
  sent.push(request.headers.authorization ?? '')
  response.writeHead(200, brokerHeaders).end('[{"name":"/"}]')
}
const basic = (text: string) => `Basic ${Buffer.from(text).toString('base64')}`

describe('at a terminal', () => {
  it('prompts once for a missing password, without echoing it', async () => {
    const url = `http://127.0.0.1:${await servers.http(listener)}`
    const dead = `http://127.0.0.1:${await findUnusedPort()}`
    const outcome = await atTerminal(['--username', 'alice', '--url', dead, '--url', url], 's3cret word')
    expect(outcome).toEqual({screen: `Password for alice at ${dead}: \r\n/\r\n`, exitCode: 0})
    expect(sent).toEqual([basic('alice:s3cret word')])
  })

  it('prompts for the password of the user in the URL', async () => {
    const [a, b] = [await findUnusedPort(), await servers.http(listener)]
    const urls = ['--url', `http://alice@127.0.0.1:${a}`, '--url', `http://bob@127.0.0.1:${b}`]
    const {screen} = await atTerminal(urls, 's3cret')
    expect(screen).toContain(`Password for alice at http://127.0.0.1:${a}: `)
    expect(screen).toContain(`Password for bob at http://127.0.0.1:${b}: `)
    expect(sent).toEqual([basic('bob:s3cret')])
  })

  it('does not prompt for the password of a user that --if-not-exists skips', async () => {
    const port = await servers.http((_, response) => response.writeHead(200, brokerHeaders).end('{"name":"app"}'))
    const {screen} = await atTerminal(['--url', `http://127.0.0.1:${port}`], 'x', [
      'add_user',
      'app',
      '--if-not-exists',
    ])
    expect(screen).toMatch(/^Adding user .*\r\nSkipped: /)
  })

  it('does not prompt in a dry run', async () => {
    expect(await atTerminal(['--username', 'alice', '--dry-run'], 'x')).toEqual({screen: '', exitCode: 0})
  })

  it('prompts for the passphrase of a key, and refuses a wrong one', async () => {
    const client = ca.sign('client', 'DNS:client')
    const key = join(ca.directory, 'locked.key')
    encryptKey(client.key, 'hunter2', key)
    const server = {...readPair(ca.sign('server', 'IP:127.0.0.1')), ca: readPair(ca).cert, requestCert: true}
    const port = await servers.https({...server, rejectUnauthorized: true}, listener)
    const args = ['--url', `https://127.0.0.1:${port}`, '--cacert', ca.cert, '--cert', client.cert, '--key', key]
    expect(await atTerminal(args, 'hunter2')).toEqual({screen: `Passphrase for ${key}: \r\n/\r\n`, exitCode: 0})
    const {screen, exitCode} = await atTerminal(args, 'wr0ng-s3cret')
    expect(screen).toMatch(/The passphrase of the terminal does not decrypt the key in .*locked\.key of --key\./)
    expect({exitCode, requests: sent.length}).toEqual({exitCode: 78, requests: 1})
  })

  it('warns once about an unencrypted connection, except on loopback', async () => {
    const urls = ['--url', 'http://nope.invalid', '--url', 'http://neither.invalid']
    const {screen} = await atTerminal(urls, '')
    expect(screen.match(/Warning: the password is sent to \S+ without encryption/g)).toEqual([
      'Warning: the password is sent to http://nope.invalid without encryption',
    ])
    expect((await atTerminal(['--url', 'https://nope.invalid'], '')).screen).not.toContain('Warning')
    expect((await atTerminal(['--url', `http://127.0.0.1:${await findUnusedPort()}`], '')).screen).not.toContain(
      'Warning',
    )
  })
})
