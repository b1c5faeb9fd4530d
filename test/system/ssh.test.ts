// @versions 4.2.5

import {execFileSync, spawn} from 'node:child_process'
import {once} from 'node:events'
import {appendFileSync, copyFileSync, rmSync, writeFileSync} from 'node:fs'
import {type AddressInfo, connect, createServer} from 'node:net'
import {dirname, join} from 'node:path'
import {stringify} from 'smol-toml'
import {afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {callApi} from '../helpers/broker/api.ts'
import type {StartedBroker} from '../helpers/broker/index.ts'
import {CertificateAuthority} from '../helpers/certificates.ts'
import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {polling, Workstation} from '../helpers/live/routes.ts'
import {startSshd} from '../helpers/live/ssh.ts'
import {findUnusedPort, Servers} from '../helpers/servers.ts'
import {createHiddenTool, runVia} from '../helpers/via.ts'

const ca = new CertificateAuthority()
let broker: StartedBroker
let sshd: Awaited<ReturnType<typeof startSshd>>
let user: Workstation
let tlsPort: number
/** Only the bastion resolves the hosts of these URLs. */
let url: string
let tlsUrl: string

beforeAll(async () => {
  const {cert, key} = ca.sign('broker', 'DNS:mq.internal')
  tlsPort = await findUnusedPort()
  const settings = {ip: '127.0.0.1', port: tlsPort, certfile: cert, keyfile: key}
  broker = await startNode({config: Object.entries(settings).map(([key, value]) => `management.ssl.${key} = ${value}`)})
  sshd = await startSshd()
  url = `http://mq.internal:${broker.managementPort}`
  tlsUrl = `https://mq.internal:${tlsPort}`
})
afterAll(() => rmSync(ca.directory, {recursive: true}))
afterAll(() => Promise.all([broker?.stop(), sshd?.stop()]))
beforeEach(() => {
  user = new Workstation(broker, sshd.env)
})

async function countLogins(task: () => Promise<unknown>): Promise<number> {
  const before = sshd.countLogins()
  await task()
  return sshd.countLogins() - before
}

describe('--ssh', () => {
  it('runs the main job, and verifies TLS against the host of the URL', async () => {
    await user.runMainJob(['--ssh', 'root@bastion', '--url', tlsUrl, '--cacert', ca.cert])
  })

  it('works under the name rabbitmqctl, from variables or a profile', async () => {
    await user.runMainJob([], {isLinked: true, env: {RMQCTL_SSH: 'bastion', RMQCTL_URL: url}})
    user.writeProfiles({default: {ssh: 'bastion', url}})
    expect(await user.run(['list_vhosts', '-s'], {isLinked: true})).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('rejects a certificate for another host, unless --tls-server-name names it', async () => {
    const args = ['--ssh', 'bastion', '--url', `https://localhost:${tlsPort}`, '--cacert', ca.cert]
    const {exitCode, stderr} = await user.run([...args, 'list_vhosts'])
    expect({exitCode, stderr}).toEqual({exitCode: 78, stderr: expect.stringContaining('--tls-server-name')})
    expect(await user.run([...args, '--tls-server-name', 'other.internal', 'list_vhosts'])).toMatchObject({
      exitCode: 78,
    })
    for (const command of ['list_vhosts', 'doctor'])
      expect(await user.run([...args, '--tls-server-name', 'mq.internal', command])).toMatchObject({exitCode: 0})
  })

  it.each([
    [['batch', '-'], 'add_vhost one\nlist_vhosts\ndoctor\nawait ping\ndelete_vhost one'],
    [['doctor'], ''],
    [['await', 'diagnostics', 'check_alarms'], ''],
    [['dump', '-'], ''],
  ])('logs in once for %j', async (command, stdin) => {
    const run = async () =>
      expect(await user.run(['--ssh', 'bastion', '--url', url, ...command], {stdin})).toMatchObject({exitCode: 0})
    expect(await countLogins(run)).toBe(1)
  })

  it('fails over between URLs in one tunnel, also for the first change', async () => {
    const urls = ['--url', `http://mq.internal:${await findUnusedPort()}`, '--url', url]
    const run = async () =>
      expect(await user.run(['--ssh', 'bastion', ...urls, 'set_cluster_name', 'renamed'])).toMatchObject({exitCode: 0})
    expect(await countLogins(run)).toBe(1)
    expect((await callApi(broker, 'GET', '/cluster-name')).body).toEqual({name: 'renamed'})
  })

  it('opens one tunnel for each of several profiles', async () => {
    user.writeProfiles({a: {ssh: 'bastion', url}, b: {ssh: 'bastion', url: tlsUrl, cacert: ca.cert}})
    const run = async () => expect(await user.run(['--profile', '*', 'list_users'])).toMatchObject({exitCode: 0})
    expect(await countLogins(run)).toBe(2)
  })

  it("tolerates a forwarding of the user's configuration whose port is in use", async () => {
    const server = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const {port} = server.address() as AddressInfo
    const lines = ['Host busy', 'HostName 127.0.0.1', `Port ${sshd.port}`, 'ExitOnForwardFailure yes', 'LogLevel QUIET']
    appendFileSync(sshd.configFile, `${lines.join('\n')}\nLocalForward 127.0.0.1:${port} localhost:1\n`)
    expect(await user.run(['--ssh', 'busy', '--url', url, 'list_vhosts'])).toMatchObject({exitCode: 0})
  })

  it('leaves no ssh behind a wrapper script, with a fork, or for a user without a shell', async () => {
    const lines = ['Host forking', 'HostName 127.0.0.1', `Port ${sshd.port}`, 'ForkAfterAuthentication yes']
    appendFileSync(sshd.configFile, `${lines.join('\n')}\nClearAllForwardings yes\n`)
    writeFileSync(join(user.home, 'ssh'), `#!/bin/sh\nPATH='${sshd.env.PATH}' ssh "$@"\nexit\n`, {mode: 0o755})
    const env = {PATH: `${user.home}:${process.env.PATH}`, SHELL: '/usr/sbin/nologin'}
    expect(await user.run(['--ssh', 'forking', '--url', url, 'list_vhosts'], {env})).toMatchObject({exitCode: 0})
    await user.waitUntilNoProcessIsLeft()
  })

  it('ends a ProxyCommand that hangs', async () => {
    appendFileSync(sshd.configFile, 'Host hanging\nProxyCommand sleep 600\n')
    expect(await user.run(['--ssh', 'hanging', '--url', url, '-t', '1', 'list_vhosts'])).toMatchObject({exitCode: 75})
    await user.waitUntilNoProcessIsLeft()
  })

  // The URL is also reachable directly, so a fallback would succeed.
  it.each([
    ['unknown-key', 78, 'ssh cannot open a tunnel through unknown-key: Host key verification failed.'],
    [
      'denied',
      77,
      /^Error: ssh cannot open a tunnel through denied: .*Permission denied \(publickey\); .*ssh-agent\.\n$/,
    ],
    ['127.0.0.1:1', 69, /^Error: ssh cannot open a tunnel through 127.0.0.1:1: .*Connection refused\.\n$/],
    ['no-forwarding', 69, /^Error: .*\(through ssh no-forwarding\).*administratively prohibited[^\n]*\n$/],
  ])('reports the reason of ssh for %s, and changes nothing', async (host, exitCode, reason) => {
    // Without a terminal, ssh cannot ask about a host key.
    const env = {SSH_ASKPASS_REQUIRE: 'force', SSH_ASKPASS: '/bin/false'}
    const outcome = await user.run(['--ssh', host, '--url', broker.url, 'set_cluster_name', 'wrong'], {env})
    expect(outcome).toMatchObject({exitCode})
    expect(outcome.stderr).toMatch(reason)
    expect(outcome.stderr).not.toContain('may have')
    expect((await callApi(broker, 'GET', '/cluster-name')).body.name).not.toBe('wrong')
  })

  it.each(['list_users', 'doctor'])('reports why the bastion cannot reach an HTTPS URL in %s', async (command) => {
    const {stdout, stderr} = await user.run(['--ssh', 'no-forwarding', '--url', tlsUrl, command])
    expect(stdout + stderr).toContain('administratively prohibited')
  })

  it('ends top instead of prompting for a passphrase over its screen', async () => {
    const key = join(user.home, 'key')
    copyFileSync(join(dirname(sshd.configFile), 'client_key'), key)
    execFileSync('ssh-keygen', ['-q', '-p', '-P', '', '-N', 'bunny', '-f', key])
    // The host `denied` has no other key that the server accepts.
    const wrapper = `#!/bin/sh\nPATH='${sshd.env.PATH}' exec ssh -i '${key}' "$@"\n`
    writeFileSync(join(user.home, 'ssh'), wrapper, {mode: 0o755})
    const terminal = await user.openTerminal(['--ssh', 'denied', '--url', url, 'top'], {
      PATH: `${user.home}:${process.env.PATH}`,
    })
    await terminal.waitFor(/Enter passphrase/)
    await terminal.type('bunny\n')
    await terminal.waitFor(/\d+ queues/)
    sshd.dropConnections()
    expect(await terminal.waitFor(/code \d+/)).toMatch(/add it to ssh-agent\.\ncode 77/)
  })

  it('lets ssh ask about a host key on a terminal', async () => {
    const terminal = await user.openTerminal(['--ssh', 'unknown-key', '--url', url, 'list_users'])
    await terminal.waitFor(/continue connecting/)
    await terminal.type('no\n')
    expect(await terminal.waitFor(/code \d+/)).toMatch(/Host key verification failed\.\ncode 78/)
  })

  it('gives up on a host that does not respond', async () => {
    const servers = new Servers()
    onTestFinished(() => servers.close())
    const host = `127.0.0.1:${await servers.tcp(() => {})}`
    expect(await user.run(['--ssh', host, '--url', url, '-t', '1', 'list_users'])).toMatchObject({
      exitCode: 75,
      stderr: `Error: ssh cannot open a tunnel through ${host} within 1 second.\n`,
    })
  })

  it('keeps top running when the tunnel drops', async () => {
    const run = () => user.expectTopToSurvive(['--ssh', 'bastion', '--url', url], sshd.dropConnections)
    expect(await countLogins(run)).toBe(2)
  })

  it.each(['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGKILL'] as const)('ends ssh after %s', async (signal) => {
    const {child, output, outcome} = user.start(['--ssh', 'bastion', '--url', url, 'list_users', '--watch', '1'])
    await expect.poll(() => output.stdout, polling).toContain('guest')
    expect(user.listProcesses().length).toBeGreaterThan(1)
    child.kill(signal)
    await outcome
    await user.waitUntilNoProcessIsLeft()
  })

  it('keeps the tunnel for the cleanup after Ctrl-C', async () => {
    const isTracing = async () => (await callApi(broker, 'GET', '/vhosts/%2F')).body.tracing
    const logins = await countLogins(async () => {
      const terminal = await user.openTerminal(['--ssh', 'bastion', '--url', url, 'trace_tail', '--enable'])
      await expect.poll(isTracing, polling).toBe(true)
      await terminal.press('C-c')
      await terminal.waitFor(/code \d+/)
    })
    expect({logins, isTracing: await isTracing()}).toEqual({logins: 1, isTracing: false})
  })

  it('makes migrate ask for the AMQP address, which the tunnel hides', async () => {
    const other = await startNode()
    onTestFinished(() => other.stop())
    user.writeProfiles({blue: {ssh: 'bastion', url: broker.url}, green: {url: other.url}})
    const {exitCode, stderr} = await user.run(['migrate', 'start', '--from', 'blue', '--to', 'green', '--yes'])
    expect({exitCode, stderr}).toEqual({exitCode: 64, stderr: expect.stringContaining('add --from-amqp')})
  })
})

describe('--proxy socks5://', () => {
  let proxy: string

  beforeEach(async () => {
    const port = await findUnusedPort()
    const ssh = spawn('ssh', ['-N', '-D', `127.0.0.1:${port}`, 'bastion'], {env: sshd.env, stdio: 'ignore'})
    onTestFinished(() => void ssh.kill())
    await expect.poll(() => once(connect(port, '127.0.0.1').end(), 'connect'), polling).toEqual([])
    proxy = `socks5://127.0.0.1:${port}`
  })

  it('runs the main job through ssh -D', async () => {
    await user.runMainJob(['--proxy', proxy, '--url', tlsUrl, '--cacert', ca.cert])
  })

  it('is checked by doctor', async () => {
    const {exitCode, stdout} = await user.run([
      '--proxy',
      proxy,
      '--url',
      tlsUrl,
      '--cacert',
      ca.cert,
      'doctor',
      '--verbose',
    ])
    expect(exitCode).toBe(0)
    expect(stdout).toMatch(/ok +tunnel +through the proxy socks5:.*ok +hostname +for DNS:mq.internal/s)
  })

  it('is not bypassed for a loopback URL', async () => {
    expect(await user.run(['--proxy', proxy, '--url', broker.url, 'list_users'])).toMatchObject({exitCode: 0})
    expect(
      await user.run(['--proxy', 'socks5://alice:s3cret@127.0.0.1:1', '--url', broker.url, 'list_users']),
    ).toMatchObject({
      exitCode: 69,
      stderr: expect.stringMatching(
        /^Error: the proxy socks5:\/\/127.0.0.1:1 of --proxy cannot be used .*ECONNREFUSED/,
      ),
    })
  })
})

it('runs the real tool if via leads over ssh to a link to rmqctl with the same profile', async () => {
  const {links, tools, limiter} = createHiddenTool(ca.directory)
  const env = {PATH: `${links}:${tools}:${sshd.env.PATH}`, RMQCTL_CONFIG: join(tools, 'config.toml')}
  const via = `${limiter} ssh bastion sudo env PATH=${env.PATH} RMQCTL_CONFIG=${env.RMQCTL_CONFIG} {command}`
  writeFileSync(env.RMQCTL_CONFIG, stringify({default: {via}}), {mode: 0o600})
  const {exitCode, stdout} = await runVia(['eval', '6 * 7.'], env)
  expect(exitCode).toBe(7)
  const markers = stdout.match(/--\S+/g) ?? []
  expect(await broker.tool('rabbitmqctl', ['eval', ...markers, '6 * 7.'])).toMatchObject({exitCode: 0, stdout: '42\n'})
})
