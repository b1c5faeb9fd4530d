import {chmodSync, existsSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import type {RequestListener} from 'node:http'
import {createServer} from 'node:https'
import {connect, type Socket} from 'node:net'
import {join} from 'node:path'

import {stringify} from 'smol-toml'
import {afterAll, beforeEach, describe, expect, it} from 'vitest'

import {isRunning} from '../../../src/lib/processes.ts'
import {CertificateAuthority, readPair} from '../../helpers/certificates.ts'
import {useConfigFile} from '../../helpers/config_file.ts'
import {brokerHeaders} from '../../helpers/connections.ts'
import {runShared} from '../../helpers/process.ts'
import {Servers} from '../../helpers/servers.ts'

const config = useConfigFile()
const servers = new Servers()
const log = join(config.directory, 'calls')
let requests: Array<Record<string, unknown>> = []
const nodes = [0, 1, 10].map((index) => ({name: `rabbit@mq-${index}.headless.prod`, running: true}))
const bodies: Record<string, object> = {
  '/api/nodes': nodes,
  '/api/overview': {node: nodes[0]?.name, rabbitmq_version: '4.2.5'},
}
const respond: RequestListener = ({headers, url = ''}, response) => {
  requests.push(headers)
  const body = bodies[url.replace(/\?.*/, '')] ?? [{name: 'alice', tags: []}]
  response.writeHead(200, brokerHeaders).end(JSON.stringify(body))
}
const port = await servers.http(respond)
afterAll(() => servers.close())
beforeEach(() => {
  requests = []
  rmSync(log, {force: true})
  config.write('')
})

const toPod = (name: string) => ({
  metadata: {name},
  spec: {containers: [{name: 'main', env: [{name: 'RABBITMQ_NODE_NAME', value: `rabbit@${name}.headless.prod`}]}]},
})

/** Stands in for ssh and kubectl: it logs its call, and forwards to the test's server unless FAILURE is set. */
const fakeProgram = `#!${process.execPath}
const net = require('node:net')
const args = process.argv.slice(2)
require('node:fs').appendFileSync(${JSON.stringify(log)}, JSON.stringify({args, pid: process.pid, env: process.env}) + '\\n')
const forward = (port, onListening) => {
  let stops = Boolean(process.env.STOPS)
  const server = net.createServer((socket) => {
    if (!stops) return socket.on('error', () => {}).pipe(net.connect(process.env.PORT ?? ${port}, '127.0.0.1')).pipe(socket)
    stops = false
    socket.destroy()
    process.kill(process.pid, 'SIGSTOP')
  })
  server.listen(port, '127.0.0.1', () => onListening(server.address().port))
}
const hasReadSecret = require('node:fs').readFileSync(${JSON.stringify(log)}, 'utf8').includes('"secret"')
if (args.includes('--minify')) console.log((hasReadSecret && process.env.LATER_CLUSTER) || process.env.CLUSTER || 'https://staging CA1')
else if (args[0] === 'config') console.log('current')
else if (process.env.FAILURE) console.error(process.env.FAILURE), process.exit(1)
else if (args.includes('secret')) console.log(JSON.stringify({data: {username: btoa('admin'), password: btoa('s3cret')}}))
else if (args.includes('service')) console.log('{"spec": {"selector": {"app": "mq"}}}')
else if (args.includes('pods')) console.log('${JSON.stringify({items: ['mq-0', 'mq-1'].map(toPod)})}')
else if (args.includes('exec')) console.log(args.slice(4).join(' '))
else if (args.includes('port-forward')) forward(0, (port) => console.log('Forwarding from 127.0.0.1:' + port + ' -> 15672'))
else forward(args[args.indexOf('-L') + 1].split(':')[1], (port) => {
  if (process.env.IS_TAKEN) console.error('channel_setup_fwd_listener_tcpip: cannot listen to port: ' + port)
  console.log(args.find((arg) => arg.startsWith('LocalCommand=')))
})
`
for (const name of ['ssh', 'kubectl']) writeFileSync(join(config.directory, name), fakeProgram, {mode: 0o755})

const rmqctl = (line: string, env: NodeJS.ProcessEnv = {}) =>
  runShared(line.split(' '), {
    env: {PATH: config.directory, RMQCTL_CONFIG: config.file, ...env},
  })
const readCalls = (): Array<{args: string[]; pid: number; env: object}> =>
  existsSync(log)
    ? readFileSync(log, 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))
    : []
const basic = (text: string) => `Basic ${btoa(text)}`

describe.skipIf(process.platform === 'win32')('a tunnel', () => {
  it('of --ssh carries the requests for the URL, and has ended when the command has', async () => {
    const outcome = await rmqctl('--ssh alice@bastion:2222 --url http://mq.internal list_users', {
      RMQCTL_PASSWORD: 's3cret',
    })
    expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
    expect(requests).toMatchObject([{host: 'mq.internal'}])
    const [call, ...otherCalls] = readCalls()
    expect(call?.args.join(' ')).toMatch(/ -L 127\.0\.0\.1:\d+:mq\.internal:80 -p 2222 -- alice@bastion$/)
    expect(call?.env).not.toHaveProperty('RMQCTL_PASSWORD')
    expect({otherCalls, isRunning: isRunning(Number(call?.pid))}).toEqual({otherCalls: [], isRunning: false})
  })

  it('of --kubernetes uses the Secret, and names the context in every call', async () => {
    expect(await rmqctl('--kubernetes prod/mq list_users')).toMatchObject({exitCode: 0, stderr: ''})
    expect(requests).toMatchObject([{host: 'mq.prod.svc:15672', authorization: basic('admin:s3cret')}])
    expect(
      readCalls()
        .slice(1)
        .map(({args}) => args.join(' ')),
    ).toEqual([
      '--context=current --namespace=prod get secret mq-default-user --output=json',
      '--context=current --namespace=prod port-forward --address=127.0.0.1 service/mq :15672',
    ])
  })

  it('continues a program that was stopped with SIGSTOP', async () => {
    const outcome = await rmqctl('--kubernetes prod/mq --timeout 30 list_users', {STOPS: '1', RMQCTL_RETRIES: '2'})
    expect(outcome).toMatchObject({exitCode: 0, stdout: expect.stringContaining('alice')})
  })

  it('sends nothing to a port that another process has taken', async () => {
    const outcome = await rmqctl('--ssh bastion list_users', {IS_TAKEN: '1'})
    expect(outcome).toMatchObject({exitCode: 69, stderr: expect.stringContaining('cannot listen to port')})
    expect(requests).toEqual([])
  })

  it.each([
    ['--ssh bastion', 'Warning: x\nalice@bastion: Permission denied (publickey)', 77],
    ['--ssh bastion', 'Host key verification failed.', 78],
    ['--ssh bastion', 'ssh: Could not resolve hostname bastion: Name or service not known', 69],
    ['--kubernetes a/b', 'Error from server (Forbidden): secrets "b-default-user" is forbidden', 77],
    ['--kubernetes a/b', 'Error from server (NotFound): secrets "b-default-user" not found', 78],
    ['--kubernetes a/b', 'E1231 10:00:00.1 7 memcache.go:265] noise\nUnable to connect to the server: EOF', 69],
  ])('of %s fails once with the reason %j', async (options, reason, exitCode) => {
    const outcome = await rmqctl(`${options} -q list_users`, {FAILURE: reason, RMQCTL_RETRIES: '2'})
    expect(outcome).toMatchObject({exitCode, stderr: expect.stringMatching(/^Error: (ssh|kubectl) cannot [^\n]*\.\n$/)})
    expect(outcome.stderr).toContain(reason.split('\n').at(-1))
    expect(readCalls().filter(({args}) => args[0] !== 'config')).toHaveLength(1)
  })

  it.each([
    ['--ssh bastion', 'ssh of --ssh'],
    ['--kubernetes a/b', 'kubectl of --kubernetes'],
  ])('of %s names the missing program', async (options, subject) => {
    expect(
      await rmqctl(`${options} --url http://127.0.0.1:${port} -q list_users`, {PATH: '/nonexistent'}),
    ).toMatchObject({
      exitCode: 78,
      stdout: '',
      stderr: `Error: ${subject} was not found or is not executable.\n`,
    })
    expect(requests).toEqual([])
  })

  it.each([
    ['--ssh=-oProxyCommand=x', 'must be [USER@]HOST'],
    ['--ssh=a`id`', 'must be [USER@]HOST'],
    ['--ssh=', 'must be [USER@]HOST'],
    ['--kubernetes mq', 'must be NAMESPACE/NAME'],
    ['--kubernetes a/--all', 'must be NAMESPACE/NAME'],
    ['--kubernetes a/b --kube-context=', 'must be the name of a kubectl context'],
    ['--kubernetes a/b --kube-secret=-a', 'must be NAME or NAME:KEY'],
    ['--kubernetes a/b --url http://a --url http://b', 'takes one URL'],
    ['--kubernetes a/b --ssh c', 'Only one of --kubernetes and --ssh'],
    ['--ssh a --proxy http://b', 'Only one of --ssh and --proxy'],
    ['--kube-context a', 'requires --kubernetes, or kubernetes in the profile'],
  ])('is refused for %s', async (options, message) => {
    expect(await rmqctl(`${options} list_users`)).toMatchObject({
      exitCode: 64,
      stderr: expect.stringContaining(message),
    })
    expect(readCalls()).toEqual([])
  })

  it.each([{ssh: 'bastion'}, {kubernetes: 'a/b'}])('of the profile %j needs a trusted file', async (profile) => {
    config.write(stringify({default: profile}))
    chmodSync(config.file, 0o666)
    expect(await rmqctl('list_users')).toMatchObject({
      exitCode: 78,
      stderr: expect.stringContaining('others can write'),
    })
    expect(readCalls()).toEqual([])
  })

  it('does not show a password in the name of the bastion', async () => {
    config.write(stringify({default: {ssh: 'alice:s3cret@bastion'}}))
    for (const line of [
      'config list',
      'config show',
      '--script-name rabbitmqctl list_users --ssh alice:s3cret@bastion',
    ]) {
      const {stdout, stderr} = await rmqctl(line)
      expect(stdout + stderr).toContain('alice:****@bastion')
    }
  })

  it('is not opened for shell completion', async () => {
    expect(await rmqctl('__complete delete_user a', {RMQCTL_SSH: 'bastion'})).toMatchObject({
      exitCode: 0,
      stdout: ':4\n',
    })
    expect(readCalls()).toEqual([])
  })
})

describe.skipIf(process.platform === 'win32')('the target with a tunnel', () => {
  const secrets = {username: 'alice', password: 's3cret', http_header: 'X-Key: s3cret'}

  it.each([
    [{...secrets, url: 'https://prod.example'}, '--kubernetes a/b', basic('admin:s3cret')],
    [secrets, '--ssh other', basic('guest:guest')],
    [{...secrets, kubernetes: 'prod/mq'}, '--kubernetes a/b', basic('admin:s3cret')],
  ])('does not get the credentials of the default profile %j with %s', async (profile, options, authorization) => {
    config.write(stringify({default: profile}))
    expect(await rmqctl(`${options} list_users`)).toMatchObject({exitCode: 0})
    expect(requests).toMatchObject([{authorization}])
    expect(requests[0]).not.toHaveProperty('x-key')
  })

  it.each([{ssh: 'bastion'}, {kubernetes: 'a/b'}])('is not %j of a profile if --url is given', async (profile) => {
    config.write(stringify({default: profile}))
    expect(await rmqctl(`--url http://127.0.0.1:${port} list_users`)).toMatchObject({exitCode: 0})
    expect(readCalls()).toEqual([])
  })

  it.each([
    [{ssh: 'prod'}, '--ssh staging'],
    [{url: 'http://localhost:15672'}, '--ssh staging'],
    [{url: 'http://localhost:15672'}, '--proxy socks5://staging'],
    [{url: 'http://localhost:15672', proxy: 'socks5://prod'}, '--proxy='],
    [{kubernetes: 'a/b', kube_context: 'prod'}, '--kube-context staging'],
    [{kubernetes: 'a/b'}, '--kube-service staging'],
  ])('of the profile %j cannot be changed with %s', async (profile, options) => {
    config.write(stringify({default: {...profile, ...secrets}}))
    const outcome = await rmqctl(`${options} list_users`)
    expect(outcome).toMatchObject({exitCode: 64, stderr: expect.stringContaining('to another broker')})
    expect(readCalls()).toEqual([])
  })

  it.each([
    [{RMQCTL_URL: 'http://localhost:15672', RMQCTL_SSH: 'prod'}, '--ssh staging'],
    [{RMQCTL_KUBERNETES: 'a/b', RMQCTL_KUBE_CONTEXT: 'prod'}, '--kube-context staging'],
  ])('of the variables %j cannot be changed with %s', async (env, options) => {
    const outcome = await rmqctl(`${options} list_users`, env)
    expect(outcome).toMatchObject({exitCode: 64, stderr: expect.stringContaining('to another broker')})
  })

  it.each([
    ['--profile default ', 'pinned'],
    ['', 'current'],
  ])('of %s--kubernetes is in the %s context', async (options, name) => {
    config.write(stringify({default: {kubernetes: 'a/b', kube_context: 'pinned'}}))
    await rmqctl(`${options}--kubernetes a/b list_users`)
    expect(readCalls().at(-1)?.args[0]).toBe(`--context=${name}`)
  })

  it('keeps RMQCTL_KUBE_CONTEXT if an option names another cluster', async () => {
    await rmqctl('--kubernetes a/b list_users', {RMQCTL_KUBERNETES: 'c/d', RMQCTL_KUBE_CONTEXT: 'chosen'})
    expect(readCalls().map(({args}) => args[0])).toEqual(['--context=chosen', '--context=chosen'])
  })

  it.each(['', '-n rabbit ', '-n rabbit@mq1 '])(
    'does not run the via of the local broker with %s--ssh',
    async (node) => {
      config.write(stringify({default: {via: '/bin/echo'}}))
      expect(await rmqctl(`${node}--ssh bastion stop_app`)).toMatchObject({exitCode: 69, stdout: ''})
    },
  )

  it.each([
    ['rabbit', 'localhost:15672'],
    ['rabbit@mq1', 'mq1:15672'],
  ])('of --ssh and -n %s is %s', async (node, host) => {
    await rmqctl(`--ssh bastion -n ${node} list_users`)
    expect(requests[0]).toMatchObject({host})
  })

  it('of a profile with a remote URL can get another bastion', async () => {
    config.write(stringify({default: {url: 'http://mq.internal', ssh: 'one', ...secrets}}))
    expect(await rmqctl('--ssh two list_users')).toMatchObject({exitCode: 0})
    expect(readCalls()[0]?.args.at(-1)).toBe('two')
    expect(requests).toMatchObject([{authorization: basic('alice:s3cret'), 'x-key': 's3cret'}])
  })

  const loopback = {RMQCTL_URL: 'http://localhost:15672'}

  it.each([
    [loopback, '--ssh staging reset'],
    [{...loopback, FAILURE: 'Connection refused'}, '--ssh staging delete_vhost orders'],
    [loopback, '--proxy socks5://staging reset'],
    [{RMQCTL_URL: 'http://0.0.0.0:15672'}, '--ssh staging reset'],
    [{}, '--proxy socks5://staging reset'],
    [{RMQCTL_KUBERNETES: 'a/b'}, '--kube-context staging reset'],
    [{RMQCTL_KUBERNETES: 'a/b'}, '--kube-service staging reset'],
  ])('does not run the RMQCTL_VIA of %j for %s', async (env, line) => {
    expect(await rmqctl(line, {...env, RMQCTL_VIA: '/bin/echo'})).toMatchObject({
      exitCode: 64,
      stdout: '',
      stderr: expect.stringContaining('to another broker than RMQCTL_VIA'),
    })
  })

  it.each([
    [{}, {RMQCTL_SSH: 'staging'}],
    [{kubernetes: 'a/b'}, {RMQCTL_KUBE_CONTEXT: 'staging'}],
  ])('does not run the via of the profile %j with %j', async (profile, env) => {
    config.write(stringify({local: {...profile, via: '/bin/echo'}}))
    expect(await rmqctl('--profile local reset', env)).toMatchObject({exitCode: 78, stdout: ''})
  })

  it.each([
    [{...loopback, RMQCTL_SSH: 'staging'}, '--ssh staging reset'],
    [loopback, '--ssh staging --via /bin/echo reset'],
    [{RMQCTL_URL: 'http://mq.internal'}, '--ssh bastion reset'],
    [loopback, '--proxy http://proxy reset'],
  ])('runs the via that belongs to %j with %s', async (env, line) => {
    expect(await rmqctl(line, {...env, RMQCTL_VIA: '/bin/echo'})).toMatchObject({stdout: 'rabbitmqctl reset\n'})
  })

  it('is not inherited by a profile that has only via', async () => {
    config.write(stringify({default: {kubernetes: 'a/b'}, other: {via: 'sudo'}}))
    const outcome = await rmqctl('--profile other list_users')
    expect(outcome).toMatchObject({exitCode: 78, stderr: expect.stringContaining('does not inherit kubernetes')})
  })

  it('is saved with the current context', async () => {
    await rmqctl('config add prod --kubernetes a/b')
    expect(config.read()).toMatch(
      /^\[prod\]\nkubernetes = "a\/b"\nkube_context = "current"\nkube_cluster = "https:\/\/staging#\w{16}"\n$/,
    )
    expect((await rmqctl('config list -s')).stdout).toContain('kubernetes a/b')
  })
})

describe.skipIf(process.platform === 'win32')('a profile whose context leads to another Kubernetes cluster', () => {
  const production = {CLUSTER: 'https://production CA1'}
  let profile: string | undefined
  beforeEach(async () => {
    profile ??= await rmqctl('config add default --kubernetes a/b').then(config.read)
    config.write(`${profile}`)
  })

  it.each([
    ['delete_vhost orders', production],
    ['delete_vhost orders', {CLUSTER: 'https://staging CA2'}],
    ['delete_vhost orders', {LATER_CLUSTER: production.CLUSTER}],
    ['--profile default --kubernetes c/d delete_vhost orders', production],
    ['reset', production],
    ['--via /bin/echo reset', production],
  ])('refuses %s with %j', async (line, env) => {
    const outcome = await rmqctl(`-q ${line}`, env)
    expect(outcome).toMatchObject({exitCode: 78, stdout: '', stderr: expect.stringContaining('check KUBECONFIG')})
    expect(requests).toEqual([])
  })

  it('keeps its pin in other edits, and works after the suggested one', async () => {
    await rmqctl('config edit default kubernetes=c/d kube_context=current', production)
    const [, suggestion = ''] = (await rmqctl('list_users', production)).stderr.trim().split('run: rmqctl ')
    expect(await rmqctl(suggestion.replaceAll("'", ''))).toMatchObject({exitCode: 0})
    expect(await rmqctl('list_users', production)).toMatchObject({exitCode: 0})
  })

  it('does not restrict a context that the options name', async () => {
    const line = '--profile default --kubernetes c/d --kube-context other list_users'
    expect(await rmqctl(line, production)).toMatchObject({exitCode: 0})
  })

  it('loses its pin together with the setting kubernetes', async () => {
    expect(await rmqctl('config edit default url=https://mq --unset kubernetes')).toMatchObject({exitCode: 0})
    expect(config.read()).toContain('url = "https://mq"')
    expect(config.read()).not.toContain('kube')
  })
})

describe.skipIf(process.platform === 'win32')('-n with a pod', () => {
  it.each([
    ['--kubernetes prod/mq -n mq-1', 0],
    ['--kubernetes prod/mq -n rabbit@mq-1', 0],
    ['--kubernetes prod/mq -n rabbit@mq-1.headless.staging', 69],
    ['--ssh bastion --url http://mq -n rabbit@mq-1', 69],
  ])('exits over HTTP after %s with %d', async (options, exitCode) => {
    expect(await rmqctl(`${options} list_users`)).toMatchObject({exitCode})
  })

  it.each([
    ['-n mq-1', 'mq-1 -- rabbitmqctl stop_app'],
    ['-n rabbit@mq-1.headless.staging', 'mq-1 -- rabbitmqctl stop_app --node rabbit@mq-1.headless.staging'],
    ['-n mq-1 --via /bin/echo', 'rabbitmqctl stop_app --node rabbit@mq-1.headless.prod'],
  ])('runs a node command with %s as %s', async (options, line) => {
    expect(await rmqctl(`--kubernetes prod/mq ${options} stop_app`)).toMatchObject({stdout: `${line}\n`})
  })
})

describe.skipIf(process.platform === 'win32')('a certificate for mq.prod.svc.cluster.local', async () => {
  const ca = new CertificateAuthority()
  afterAll(() => rmSync(ca.directory, {recursive: true}))
  const pair = readPair(ca.sign('broker', 'DNS:mq.prod.svc.cluster.local'))
  const tlsPort = await servers.listen(createServer(pair, respond))

  it.each([
    ['--kubernetes prod/mq', 0],
    ['--kubernetes staging/mq', 78],
    ['--kubernetes prod/mq --tls-server-name mq.example', 78],
    ['--ssh bastion --url https://mq.prod.svc', 78],
  ])('makes %s exit with %d', async (options, exitCode) => {
    expect(await rmqctl(`${options} --cacert ${ca.cert} list_users`, {PORT: `${tlsPort}`})).toMatchObject({exitCode})
  })
})

describe('a SOCKS5 proxy with a password', async () => {
  const read = (socket: Socket) => new Promise<Buffer>((resolve) => socket.once('data', resolve))
  const proxyPort = await servers.tcp(async (socket) => {
    await read(socket)
    socket.write(Buffer.of(5, 2))
    const isAccepted = (await read(socket)).equals(Buffer.from('\x01\x05alice\x07s3cret:'))
    socket.write(Buffer.of(1, isAccepted ? 0 : 1))
    if (!(await read(socket)).includes('mq.internal')) return socket.destroy()
    socket.write(Buffer.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0))
    socket.pipe(connect(port, '127.0.0.1')).pipe(socket)
  })

  it.each([
    ['s3cret%3A', {exitCode: 0}],
    ['hunter2', {exitCode: 78, stderr: expect.stringContaining('Authentication failed')}],
  ])('resolves the host after the password %s', async (password, expected) => {
    const proxy = `socks5h://alice:${password}@127.0.0.1:${proxyPort}`
    expect(await rmqctl(`--proxy ${proxy} --url http://mq.internal list_users`)).toMatchObject(expected)
  })
})

describe('--http-header', () => {
  it.each([
    ['s3cret', "must be 'NAME: VALUE'"],
    ['X-Key:', "must be 'NAME: VALUE'"],
    ['X-Key:s3cret\r\nHost:other', "must be 'NAME: VALUE'"],
    ['Authorization:s3cret', 'use --token'],
    ['Content-Length:1', 'which rmqctl manages'],
    ['A:s3cret --http-header a:s3cret', 'twice'],
    ['A:s3cret --bogus', 'bogus'],
  ])('%j is refused without its value', async (header, message) => {
    for (const name of ['rmqctl', 'rabbitmqctl']) {
      const outcome = await rmqctl(
        `--script-name ${name} --url http://127.0.0.1:${port} list_users --http-header ${header}`,
      )
      expect(outcome).toMatchObject({exitCode: 64, stderr: expect.stringContaining(message)})
    }
  })

  it('is redacted in the settings', async () => {
    const {stdout} = await rmqctl('config show', {RMQCTL_HTTP_HEADER: 'X-Key: s3cret'})
    expect(stdout).toContain('http_header\t****\tRMQCTL_HTTP_HEADER')
  })
})
