// @versions 4.2.5

import {exec} from 'node:child_process'
import {once} from 'node:events'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {request} from 'node:http'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {promisify} from 'node:util'

import amqp from 'amqplib'
import {stringify} from 'smol-toml'
import {afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import type {StartedBroker} from '../helpers/broker/index.ts'
import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {startLdap} from '../helpers/live/ldap.ts'
import {startOidcProvider} from '../helpers/live/oidc.ts'
import {drainQueue, fillQueueByExchange} from '../helpers/live/queue_messages.ts'
import {asRmqctl, evalErlang, spawnRmqctl} from '../helpers/live/tools.ts'
import {assertNoSecrets} from '../helpers/secret_scan.ts'
import {Servers} from '../helpers/servers.ts'
import {Terminal} from '../helpers/terminal.ts'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-credentials-'))
const configFile = join(directory, 'config.toml')
const polling = {timeout: 60_000, interval: 250}
let ldap: Awaited<ReturnType<typeof startLdap>>
let provider: Awaited<ReturnType<typeof startOidcProvider>>
let broker: StartedBroker
/** The name of the current test's virtual host and user. */
let name: string
let testCount = 0

beforeAll(async () => {
  ldap = await startLdap()
  provider = await startOidcProvider()
  const backends = ['internal', 'rabbit_auth_backend_oauth2', 'ldap']
  broker = await startNode({
    plugins: ['rabbitmq_auth_backend_ldap', 'rabbitmq_auth_backend_oauth2'],
    config: [
      ...backends.map((backend, index) => `auth_backends.${index + 1} = ${backend}`),
      ...ldap.config,
      ...provider.config,
    ],
  })
  await evalErlang(
    broker,
    'application:set_env(rabbitmq_auth_backend_ldap, tag_queries, [{administrator, {constant, true}}])',
  )
})
afterAll(() => rmSync(directory, {recursive: true}))
afterAll(() => Promise.all([broker?.stop(), ldap?.stop(), provider?.stop()]))
beforeEach(async () => {
  name = `credentials-${++testCount}`
  await callApi(broker, 'PUT', `/vhosts/${name}`, {})
  await callApi(broker, 'PUT', `/queues/${name}/jobs`, {durable: true})
})

const useCredentials = (settings: object) =>
  writeFileSync(configFile, stringify({default: {url: broker.url, vhost: name, ...settings}}), {mode: 0o600})
const isTracing = async () => (await callApi(broker, 'GET', `/vhosts/${name}`)).body.tracing

/** Starts rmqctl with the default profile. `output` grows while it runs. */
function start(line: string, stdin = '') {
  const env = {RMQCTL_URL: undefined, RMQCTL_CONFIG: configFile, RMQCTL_TRACE_HTTP: '1'}
  const child = spawnRmqctl(broker, line.split(' '), {...asRmqctl, env})
  onTestFinished(() => void child.kill('SIGKILL'))
  const output = {stdout: '', stderr: ''}
  child.stdout.on('data', (text) => (output.stdout += text))
  child.stderr.on('data', (text) => (output.stderr += text))
  child.stdin.end(stdin)
  const outcome = once(child, 'close').then(([exitCode]) => {
    assertNoSecrets(output)
    return {...output, exitCode}
  })
  return {child, output, outcome}
}

describe('an LDAP password that changes', () => {
  beforeEach(async () => {
    await ldap.addUser(name, 's3cret')
    useCredentials({username: name, password: 's3cret'})
  })

  it('stops top without locking the account', async () => {
    const command = `'${process.execPath}' '${asRmqctl.link}' top; echo "code $?"; read line`
    const terminal = await Terminal.open(['sh', '-c', command], {env: {RMQCTL_CONFIG: configFile}})
    onTestFinished(async () => void (await terminal.close()))
    await terminal.waitFor(/QUEUE/)
    await ldap.setPassword(name, 'hunter2')
    expect(await terminal.waitFor(/code \d+/)).toMatch(/refused the user.*code 77/s)
    expect(await ldap.getAccount(name)).toMatchObject({isLocked: false})
  })

  it.each([
    ['list_exchanges --watch 1', /api\/exchanges.* 200 /, 'refused the user'],
    ['await check_queue jobs messages=1', /api\/queues.* 200 /, 'refused the user'],
    ['trace_tail --enable', /\/get 200 /, 'tracing may still be on'],
  ])('stops %s without locking the account', async (line, request, message) => {
    const {child, output, outcome} = start(line)
    await expect.poll(() => output.stderr, polling).toMatch(request)
    await ldap.setPassword(name, 'hunter2')
    await expect.poll(() => child.exitCode, polling).toBe(77)
    expect((await outcome).stderr).toContain(message)
    expect(await ldap.getAccount(name)).toMatchObject({isLocked: false})
  })

  it('is sent once by batch --keep-going', async () => {
    await ldap.setPassword(name, 'hunter2')
    const lines = Array.from({length: 20}, (_, index) => `delete_user user-${index}`)
    expect(await start('batch - --keep-going --parallel 1', lines.join('\n')).outcome).toMatchObject({exitCode: 77})
    expect(await ldap.getAccount(name)).toEqual({failedLogins: 1, isLocked: false})
  })
})

describe('a user who changes their own password', () => {
  beforeEach(async () => {
    await callApi(broker, 'PUT', `/users/${name}`, {password: 's3cret', tags: 'administrator'})
    useCredentials({username: name, password: 's3cret'})
  })

  it('succeeds', async () => {
    expect(await start(`change_password ${name} hunter2 --formatter json`).outcome).toMatchObject({exitCode: 0})
  })

  it('stops a batch', async () => {
    const lines = `change_password ${name} hunter2\nlist_users\nlist_users`
    expect(await start('batch - --keep-going --parallel 1', lines).outcome).toMatchObject({
      exitCode: 77,
      stderr: expect.stringContaining('done: line 1; failed: line 2; not run: line 3'),
    })
  })
})

const conversion = () => `convert_queues --vhost ${name} --disconnect jobs`

/** Fills the queue with 500 messages and consumes from it. Returns a function that connects as the same user. */
async function startApplication() {
  await callApi(broker, 'PUT', `/users/${name}`, {password: 's3cret', tags: ''})
  await callApi(broker, 'PUT', `/permissions/${name}/${name}`, {configure: '.*', write: '.*', read: '.*'})
  await fillQueueByExchange(broker, name, 'jobs', 500)
  const connect = () => amqp.connect(`amqp://${name}:s3cret@127.0.0.1:${broker.amqpPort}/${name}`)
  const channel = await (await connect()).on('error', () => {}).createChannel()
  await channel.prefetch(1)
  await channel.consume('jobs', () => {})
  await expect
    .poll(() => callApi(broker, 'GET', `/consumers/${name}`), polling)
    .toMatchObject({body: [{channel_details: {user: name}}]})
  return connect
}

describe('token_command', () => {
  beforeEach(() => {
    Object.assign(provider.tokens, {lifetime: 4, issuedCount: 0})
    useCredentials({token_command: ['sh', '-c', provider.tokenScript]})
  })

  it('lets convert_queues --disconnect outlast a token', async () => {
    const connect = await startApplication()
    const {exitCode, stderr} = await start(conversion()).outcome
    expect(exitCode, stderr).toBe(0)
    expect(provider.tokens.issuedCount).toBeGreaterThan(1)
    await (await connect()).close()
    expect(await callApi(broker, 'GET', `/queues/${name}/jobs`)).toMatchObject({body: {type: 'quorum'}})
    expect(new Set(await drainQueue(broker, name, 'jobs'))).toEqual(
      new Set(Array.from({length: 500}, (_, id) => `${id}`)),
    )
  })

  it('lets trace_tail --enable outlast a token', async () => {
    expect(await start('trace_tail --enable --timeout 8').outcome).toMatchObject({exitCode: 0})
    expect(await isTracing()).toBe(false)
  })

  it('lets top outlast a token', async () => {
    expect(await start('top --count 2').outcome).toMatchObject({exitCode: 0})
    expect(provider.tokens.issuedCount).toBeGreaterThan(1)
  })

  /** Runs rmqctl on a terminal until a command that writes to stderr has renewed its token. */
  async function renewOnTerminal(line: string): Promise<Terminal> {
    useCredentials({token_command: ['sh', '-c', `printf 'signing in\\nsigned in\\n' >&2; ${provider.tokenScript}`]})
    const argv = [process.execPath, asRmqctl.link, ...line.split(' ')]
    const terminal = await Terminal.open(argv, {env: {RMQCTL_CONFIG: configFile}})
    onTestFinished(async () => void (await terminal.close()))
    await expect.poll(() => provider.tokens.issuedCount, polling).toBeGreaterThan(2)
    return terminal
  }

  it('leaves no output on the screen of top', async () => {
    const terminal = await renewOnTerminal('top')
    await expect.poll(() => terminal.screen(), polling).toMatch(/^(?!.*sign(ing|ed) in).*QUEUE/s)
  })

  it('writes above the output of --watch', async () => {
    const terminal = await renewOnTerminal('-q list_queues name --watch 1')
    await expect.poll(() => terminal.screen(), polling).toMatch(/^(signing in *\nsigned in *\n){3,}name *\njobs$/)
  })

  it('runs once for all attempts of await', async () => {
    provider.tokens.lifetime = 600
    const {output, outcome} = start('await check_queue jobs messages=1')
    await expect.poll(() => output.stderr.split('/api/queues').length, polling).toBeGreaterThan(5)
    await fillQueueByExchange(broker, name, 'jobs', 1)
    expect(await outcome).toMatchObject({exitCode: 0})
    expect(provider.tokens.issuedCount).toBe(1)
  })
})

describe('a fixed token', () => {
  async function useToken(lifetime: number, url = broker.url) {
    provider.tokens.lifetime = lifetime
    useCredentials({url, token: (await promisify(exec)(provider.tokenScript)).stdout.trim()})
  }

  it.each([
    ['convert_queues', 100, conversion],
    ['trace_tail --enable', 25, () => 'trace_tail --enable --timeout 5'],
  ])('fails the preflight of %s with %i seconds left', async (_, lifetime, getLine) => {
    await useToken(lifetime)
    const {exitCode, stderr} = await start(getLine()).outcome
    expect(stderr).toContain('nothing was changed: the token is valid for less than')
    expect(stderr).not.toMatch(/^(PUT|POST|DELETE) /m)
    expect(exitCode).toBe(77)
  })

  it('ends a slow conversion in time to unblock its clients', {timeout: 240_000}, async () => {
    const connect = await startApplication()
    const servers = new Servers()
    onTestFinished(() => servers.close())
    // Blocking and disconnecting the user take until the last minute of the token.
    const port = await servers.http((incoming, response) => {
      const {method, url = '', headers} = incoming
      const isSlow = method !== 'GET' && /user-limits|connections/.test(url)
      const forward = () =>
        incoming.pipe(
          request(broker.url, {method, path: url, headers}, (reply) =>
            reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
          ),
        )
      setTimeout(forward, isSlow ? Math.max(0, Math.min(50_000, slowUntil - Date.now())) : 0)
    })
    await useToken(150, `http://127.0.0.1:${port}`)
    const slowUntil = Date.now() + 91_000
    const {exitCode, stderr} = await start(conversion()).outcome
    expect(stderr).toMatch(/PUT \S+user-limits.*The token is about to expire/s)
    expect(exitCode).toBe(3)
    await (await connect()).close()
    expect((await callApi(broker, 'GET', `/queues/${name}`)).body).toMatchObject([{name: 'jobs', type: 'classic'}])
    expect(new Set(await drainQueue(broker, name, 'jobs'))).toEqual(
      new Set(Array.from({length: 500}, (_, id) => `${id}`)),
    )
  })

  it('ends trace_tail --enable in time to turn tracing off', async () => {
    await useToken(45)
    expect(await start('trace_tail --enable').outcome).toMatchObject({
      exitCode: 77,
      stderr: expect.stringContaining('about to expire'),
    })
    expect(await isTracing()).toBe(false)
  })
})
