import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../helpers/clock.ts'

import {management, mockOverview, notFound} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {withStreams} from '../../helpers/run.ts'
import {findSources} from '../../helpers/source_files.ts'

mockNetwork()

/**
 * These names set a window title, clear the screen, change the colour, use a C1 control character, and change the direction
 * of text.
 */
const names = ['x\u001b]0;pwned\u0007\u001b[2J', 'x\u001b[31m', 'x\u009b2J', 'x\u202etxt.exe']
const shown = ['x\\u{1b}]0;pwned\\u{7}\\u{1b}[2J', 'x\\u{1b}[31m', 'x\\u{9b}2J', 'x\\u{202e}txt.exe']

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-escapes-'))
afterAll(() => rmSync(directory, {recursive: true}))
const file = join(directory, 'batch')

const terminal = {isTTY: true}
const {run, runAs} = withStreams({stdout: terminal, stderr: terminal})

const queues = () =>
  management()
    .get('/api/queues/%2F')
    .query(true)
    .reply(
      200,
      names.map((name) => ({name, messages: 0})),
    )

/** Matches characters that a terminal would interpret. */
const controlCharacters = /[^\P{Cc}\n\t]|\p{Bidi_Control}/u

describe('a batch', () => {
  it('escapes control characters in the output of its commands on a terminal', async () => {
    writeFileSync(file, 'list_queues name\n')
    for (const env of [{}, {FORCE_COLOR: '1'}]) {
      queues()
      const {stdout} = await runAs('rmqctl', env, '-q', 'batch', file)
      expect(stdout).not.toMatch(controlCharacters)
      for (const name of shown) expect(stdout).toContain(`${name}\n`)
    }
  })

  it('escapes control characters in errors on a terminal', async () => {
    writeFileSync(file, names.map((name) => `delete_user '${name}'\n`).join(''))
    for (const name of names)
      management()
        .delete(`/api/users/${encodeURIComponent(name)}`)
        .reply(404, notFound)
    mockOverview('3.10.8', names.length)
    const {stderr} = await run('-q', 'batch', '--keep-going', '--parallel', '1', file)
    expect(stderr).not.toMatch(controlCharacters)
    for (const name of shown) expect(stderr).toContain(`User "${name}" does not exist`)
  })

  it('prints control characters unchanged in a pipe', async () => {
    const {run} = withStreams({})
    writeFileSync(file, 'list_queues name\n')
    queues()
    expect((await run('-q', 'batch', file)).stdout).toBe(`name\n${[...names].sort().join('\n')}\n`)
  })
})

describe('a value from the broker that has newlines', () => {
  const forged = 'x\nFORGED\r\u2028\u001b[2J##[error]'
  const vhost = 'shop'
  const channel = {name: 'c (1)', connection_name: 'c'}
  const consumer = {queue: {vhost, name: 'jobs'}, consumer_tag: forged, prefetch_count: 1, channel_details: channel}
  const queue = {
    ...{vhost, name: 'jobs', type: 'classic', state: 'running', durable: true, node: forged, policy: forged},
    ...{messages: 1, messages_ready: 1, consumers: 1, consumer_details: [consumer]},
    arguments: {'x-max-length': 1, [forged]: forged},
  }
  const client = {vhost, name: 'c', user: forged, user_provided_name: forged, client_properties: {product: forged}}
  const message = {
    exchange: '',
    routing_key: forged,
    properties: {headers: {[forged]: forged}},
    payload: '',
    payload_bytes: 0,
    payload_encoding: 'string',
    message_count: 0,
  }
  const bodies: Record<string, object> = {
    overview: {rabbitmq_version: '4.2.5', node: 'rabbit@one', cluster_name: forged, object_totals: {}},
    'cluster-name': {name: forged},
    whoami: {name: 'guest', tags: ['administrator']},
    'health/checks/alarms': {status: 'ok'},
    'vhosts/shop': {name: vhost},
    'vhosts/shop/connections': [client],
    'consumers/shop': [consumer],
    'queues/shop': [queue, {...queue, name: forged}],
    'queues/shop/jobs': queue,
    'queues/shop/jobs/bindings': [{source: 'events', routing_key: forged, arguments: {}}],
  }

  function serve() {
    useFakeClock()
    const api = management().persist()
    api
      .get(/\/(channels\/none|config\/effective|exchanges\/shop\/events)/)
      .optionally()
      .reply(404, notFound)
    api.get(/./).reply(200, (request: Request) => bodies[new URL(request.url).pathname.replace('/api/', '')] ?? [])
    api
      .post(/\/get$/)
      .optionally()
      .reply(200, [message])
    api.put(/./).optionally().reply(400, {error: 'bad_request', reason: forged})
  }

  it.each([
    'describe_queue jobs',
    'check_upgrade',
    'check_queue jobs policy=ttl',
    'check_queue jobs --warn-max policy=1',
    'check_queue jobs policy=ttl --formatter nagios',
    'delete_queue --match ^x',
    'delete_queue --match ^x --formatter table',
    'declare_exchange events',
  ])('cannot forge a line of %s', async (line) => {
    serve()
    for (const streams of [{}, {stdout: terminal, stderr: terminal}]) {
      const {stdout, stderr} = await withStreams(streams).runAs(
        'rmqctl',
        {NO_COLOR: '1', RMQCTL_VHOST: vhost},
        ...line.split(' '),
      )
      expect(stdout + stderr).toContain('FORGED')
      expect(stdout + stderr).not.toMatch(/^\s*FORGED|\u2028|##\[/m)
      expect(stdout + stderr).not.toMatch(controlCharacters)
    }
  })

  it('cannot forge a property of a message on a terminal', async () => {
    serve()
    const {stdout} = await run('get_messages', '-p', vhost, 'jobs')
    expect(stdout).toContain('header x\\u{a}FORGED')
    expect(stdout).not.toMatch(/^FORGED/m)
  })

  it('is unchanged in the lists and errors that match rabbitmqctl', async () => {
    serve()
    const {run} = withStreams({})
    expect((await run('list_queues', '-p', vhost, 'name')).stdout).toContain(forged)
    expect((await run('set_parameter', '-p', vhost, 'component', 'name', '{}')).stderr).toContain(forged)
  })
})

it('a dry run of --via escapes control characters on a terminal', async () => {
  for (const [index, name] of names.entries()) {
    const {stdout} = await run('--dry-run', '--via', 'sudo', 'eval', name)
    expect(stdout).not.toMatch(controlCharacters)
    expect(stdout).toContain(shown[index])
  }
})

it('traces, warnings and stack traces are escaped too', async () => {
  const {stderr, stdout} = await run(
    'list_users',
    '--print-stacktrace',
    '--cacert',
    `${directory}/${names[2]}`,
    '--url',
    'https://mq',
  )
  expect(stdout + stderr).not.toMatch(controlCharacters)
  expect(stderr).toContain(shown[2])
})

it('only the text output module and those that move the cursor write to the process streams', () => {
  expect(findSources(/\b(?:stdout|stderr|stream)(?:\(\))?\.write\b|\bconsole\./)).toEqual([
    'cli/completion/complete.ts',
    'main.ts',
    'output/context.ts',
    'output/delivery.ts',
    'output/io.ts',
    'output/progress.ts',
    'output/screen/watch.ts',
  ])
})
