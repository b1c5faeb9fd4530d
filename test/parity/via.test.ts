// @versions 3.10.8 4.2.5 4.3

import {execFile} from 'node:child_process'
import {chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {promisify} from 'node:util'

import * as amqp from 'amqplib'
import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'
import {shellJoin} from '../../src/lib/shell_quote.ts'
import {callApi} from '../helpers/broker/api.ts'
import {startBroker} from '../helpers/broker/index.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink, runRabbitmqctl, runRmqctl, toSortedRows} from '../helpers/live/tools.ts'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-way-'))
const log = join(directory, 'log')
const isOld = inject('version') === '3.10.8'
const user = 'via_user'

/** Writes a program for --via that runs the node's own tools and logs their command lines. */
function writeViaProgram({tools: {prefix, bin, env}}: typeof broker, name = 'way', redirection = ''): string {
  const path = join(directory, name)
  const settings = Object.entries({...env, PATH: `${bin}:${env.PATH}`}).map(([key, value]) => `${key}=${value}`)
  writeFileSync(
    path,
    `#!/bin/sh\necho "$*" >> ${log}\nexec env -i ${shellJoin(settings)} ${shellJoin([...prefix])} timeout 200 "$@" ${redirection}\n`,
  )
  chmodSync(path, 0o755)
  return path
}

const viaProgram = writeViaProgram(broker)
const env = {RMQCTL_VIA: viaProgram}
const nowhere = {...env, RMQCTL_URL: 'http://127.0.0.1:9'}

/** Runs rmqctl, and returns its outcome with the command lines that the node's own tool got. */
async function runAndRecord(args: string[], options: Parameters<typeof runRmqctl>[2] = {env}) {
  writeFileSync(log, '')
  const outcome = await runRmqctl(broker, args, options)
  return {...outcome, invocations: readFileSync(log, 'utf8').split('\n').filter(Boolean)}
}

let connection: Awaited<ReturnType<typeof amqp.connect>>
beforeAll(async () => {
  connection = await amqp.connect(broker.amqpUrl)
  connection.on('error', () => {})
  await connection.createChannel()
})
afterAll(async () => {
  await connection.close().catch(() => {})
  await callApi(broker, 'DELETE', `/users/${user}`)
  rmSync(directory, {recursive: true})
})

it.each([
  'enable rabbitmq_management',
  'enable -q --offline rabbitmq_web_dispatch',
  'disable rabbitmq_auth_backend_ldap',
])('prints what rabbitmq-plugins prints for %s, without --via', async (line) => {
  const tool = 'rabbitmq-plugins'
  const actual = await runRmqctl(broker, line.split(' '), {link: createToolLink(tool)})
  expect(actual).toEqual(await runRabbitmqctl(broker, line.split(' '), {tool}))
})

describe('with --via', () => {
  for (const [tool, ...args] of [
    // From 4.x on the API has the environment.
    ...(isOld ? [['rabbitmqctl', 'environment', '-q']] : []),
    ['rabbitmqctl', 'list_connections', 'name', 'pid'],
    ['rabbitmqctl', 'list_channels', 'pid', 'connection'],
    ['rabbitmqctl', 'list_channels'],
    ['rabbitmq-plugins', 'list'],
    ['rabbitmq-plugins', 'list', '-E', '-m'],
    ['rabbitmq-plugins', 'is_enabled', 'rabbitmq_shovel', '--offline'],
  ] as [string, ...string[]][]) {
    it(`${tool} ${args.join(' ')} prints what rabbitmqctl prints`, async () => {
      const [one, other] = [
        await runAndRecord(args, {env, link: createToolLink(tool)}),
        await runRabbitmqctl(broker, args, {tool}),
      ]
      expect({...one, stdout: toSortedRows(one.stdout), invocations: one.invocations.length}).toEqual({
        exitCode: 0,
        stdout: toSortedRows(other.stdout),
        stderr: '',
        invocations: 1,
      })
    })
  }

  for (const command of ['status', 'report']) {
    it(`${command} prints all its sections`, async () => {
      const {exitCode, stdout, invocations} = await runAndRecord([command])
      expect({exitCode, invocations}).toEqual({exitCode: 0, invocations: [`rabbitmqctl ${command}`]})
      expect(stdout).toMatch(/^OS: /m)
    })
  }

  it('uses the API for everything that it supports', async () => {
    for (const args of [
      ['list_queues'],
      ['list_connections', 'name'],
      ['list_channels', 'pid', 'node'],
      ['list_users'],
    ])
      expect(await runAndRecord(args)).toMatchObject({exitCode: 0, stderr: '', invocations: []})
  })

  it('close_connection accepts a pid of the broker', async () => {
    const client = await amqp.connect(broker.amqpUrl)
    client.on('error', () => {})
    const closed = new Promise<Error>((resolve) => client.on('close', resolve))
    const {localPort} = (client.connection as unknown as {stream: {localPort: number}}).stream
    const {stdout} = await runAndRecord(['-s', 'list_connections', 'peer_port', 'pid'])
    const pid = new RegExp(`^${localPort}\t(.*)$`, 'm').exec(stdout)?.[1] ?? ''
    expect(pid).toMatch(/^</)
    expect(await runAndRecord(['close_connection', pid, 'why not'])).toMatchObject({
      exitCode: 0,
      stdout: `Closing connection ${pid}, reason: why not...\n`,
      stderr: '',
      invocations: [`rabbitmqctl close_connection ${pid} why not`],
    })
    expect((await closed).message).toContain('why not')
  })
})

describe('with --via, if the management API does not respond', () => {
  it('runs read-only commands on the node', async () => {
    const {exitCode, stdout, stderr, invocations} = await runAndRecord(['list_feature_flags', '-q'], {env: nowhere})
    expect({exitCode, stderr, invocations}).toEqual({
      exitCode: 0,
      stderr: '',
      invocations: ['rabbitmqctl list_feature_flags --quiet'],
    })
    expect(stdout).toMatch(/^quorum_queue\tenabled$/m)
  })

  it('runs writes on the node, without passwords on its command line', async () => {
    const {exitCode, invocations} = await runAndRecord(['add_user', user, 's3cret'], {env: nowhere})
    expect({exitCode, invocations}).toEqual({exitCode: 0, invocations: [`rabbitmqctl add_user ${user}`]})
    expect((await runRabbitmqctl(broker, ['authenticate_user', user, 's3cret'])).exitCode).toBe(0)
    expect((await runAndRecord(['set_user_tags', user, 'monitoring'], {env: nowhere})).exitCode).toBe(0)
    expect((await callApi(broker, 'GET', `/users/${user}`)).body.tags).toEqual(['monitoring'])
  })

  it('prints the text of rabbitmqctl and exits with its code', async () => {
    const args = ['delete_user', 'via nosuch']
    const {invocations, ...actual} = await runAndRecord(args, {env: nowhere})
    expect(invocations).toHaveLength(1)
    expect(actual).toEqual(await runRabbitmqctl(broker, args))
  })
})

describe('standard input with --via', () => {
  const always = ['--via-always', '-n', broker.node]

  it('is left to a shell loop if the command does not read it', async () => {
    // Like ssh, it consumes its input even if the remote command does not.
    const greedy = join(directory, 'greedy')
    writeFileSync(greedy, `#!/bin/sh\ncat | ${viaProgram} "$@"\n`, {mode: 0o755})
    const command = shellJoin([process.execPath, createToolLink('rabbitmqctl'), '--via', greedy, 'set_log_level'])
    const script = `printf 'error\\nwarning\\ninfo\\n' | while read level; do ${command} $level; done`
    const {stdout} = await promisify(execFile)('sh', ['-c', script])
    expect(stdout.match(/error|warning|info/g)).toEqual(['error', 'warning', 'info'])
  })

  it('supplies a password to a command with options', async () => {
    await callApi(broker, 'DELETE', `/users/${user}`)
    expect(await runAndRecord([...always, 'add_user', user], {env, stdin: 's3cret\n'})).toMatchObject({exitCode: 0})
    expect(await runAndRecord([...always, '-q', 'authenticate_user', user, 's3cret'])).toMatchObject({exitCode: 0})
    const {exitCode, invocations} = await runAndRecord([...always, '-q', 'change_password', user, 'hunter2'])
    expect({exitCode, invocations}).toEqual({exitCode: 0, invocations: [expect.not.stringContaining('hunter2')]})
    expect((await runRabbitmqctl(broker, ['authenticate_user', user, 'hunter2'])).exitCode).toBe(0)
  })

  it('prints what rabbitmqctl prints for a password among the arguments', async () => {
    for (const command of ['add_user', 'change_password', 'authenticate_user']) {
      const args = [command, user, 'bunny']
      const reset = () => command === 'add_user' && callApi(broker, 'DELETE', `/users/${user}`)
      await reset()
      const expected = await runRabbitmqctl(broker, args)
      await reset()
      expect(await runAndRecord(['--via-always', ...args])).toMatchObject({exitCode: 0, stdout: expected.stdout})
    }
  })

  it('supplies an expression and definitions to a command with options', async () => {
    expect(await runAndRecord([...always, 'eval'], {env, stdin: '6 * 7.'})).toMatchObject({exitCode: 0, stdout: '42\n'})
    const stdin = JSON.stringify({users: [{name: user, password_hash: '', tags: ['imported']}]})
    expect(await runAndRecord([...always, 'import_definitions'], {env, stdin})).toMatchObject({exitCode: 0})
    await expect.poll(async () => (await callApi(broker, 'GET', `/users/${user}`)).body.tags).toEqual(['imported'])
  })
})

it('reads at once what was just changed, and reaches a node under maintenance', async () => {
  const actual = await startBroker({version: inject('version')})
  const env = {RMQCTL_VIA: writeViaProgram(actual, 'other')}
  const options = {env, link: createToolLink('rabbitmq-plugins')}
  // On 3.10.8, the node's own tool sometimes prints the node's log on stderr, where only rmqctl must be quiet.
  const upgrade = {
    env: {RMQCTL_VIA: writeViaProgram(actual, 'merged', '2>&1')},
    link: createToolLink('rabbitmq-upgrade'),
  }
  try {
    const plugins = async () => (await runRmqctl(actual, ['list', '-E', '-m', '-q'], options)).stdout.split('\n')
    for (const [verb, exists] of [
      ['enable', true],
      ['disable', false],
    ] as const) {
      expect((await runRmqctl(actual, [verb, 'rabbitmq_top'], options)).exitCode).toBe(0)
      expect((await plugins()).includes('rabbitmq_top')).toBe(exists)
    }
    // A node under maintenance closes its API port.
    expect((await runRmqctl(actual, ['drain'], upgrade)).exitCode).toBe(0)
    expect(await runRmqctl(actual, ['list_feature_flags'])).toMatchObject({exitCode: 69})
    expect(await runRmqctl(actual, ['list_feature_flags'], {env})).toMatchObject({exitCode: 0, stderr: ''})
    expect((await runRmqctl(actual, ['revive'], upgrade)).exitCode).toBe(0)
    expect(await runRmqctl(actual, ['list_feature_flags'])).toMatchObject({exitCode: 0})
  } finally {
    await actual.stop()
  }
})
