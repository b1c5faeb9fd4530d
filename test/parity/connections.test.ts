import {once} from 'node:events'
import type {Socket} from 'node:net'

import amqp, {type ChannelModel} from 'amqplib'
import {afterAll, beforeAll, describe, expect, inject, it, onTestFinished} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {startBroker} from '../helpers/broker/index.ts'
import {openStreamConnection, waitForBroker, waitForNoConnections} from '../helpers/live/clients.ts'
import {compareChanges, compareOutcomes, type ParityCase} from '../helpers/live/compare.ts'
import {
  asRmqctl,
  normalizeStderr,
  recordDifference,
  runRabbitmqctl,
  runRmqctl,
  spawnRmqctl,
} from '../helpers/live/tools.ts'

// These tests count all connections of a node. On the shared broker, 3.10.8 sometimes goes on listing an internal connection of an
// earlier test, even after its virtual host was deleted.
const broker = await startBroker({version: inject('version')})
const isOld = inject('version') === '3.10.8'

const vhost = 'clo ä/b "c"'
const user = 'clo ü "1"'
const [v, u] = [vhost, user].map(encodeURIComponent) as [string, string]
const node = broker.node

beforeAll(async () => {
  await callApi(broker, 'PUT', `/vhosts/${v}`, {})
  await callApi(broker, 'PUT', `/users/${u}`, {password: 's3cret', tags: 'management'})
  const grant = {configure: '.*', write: '.*', read: '.*'}
  for (const name of ['guest', user])
    await callApi(broker, 'PUT', `/permissions/${v}/${encodeURIComponent(name)}`, grant)
})
afterAll(() => broker.stop())

/** A client that remembers why it was closed. */
class Client {
  static readonly #all: Client[] = []

  reason: string | undefined
  /** The name of the connection in the API. */
  readonly name: string
  readonly #connection: ChannelModel

  private constructor(connection: ChannelModel) {
    this.#connection = connection
    const {stream} = connection.connection as unknown as {stream: Socket}
    this.name = `127.0.0.1:${stream.localPort} -> 127.0.0.1:${broker.amqpPort}`
    connection.on('error', () => {})
    connection.on('close', (error?: Error) => {
      this.reason = error?.message
    })
  }

  static async open(where = '', username = 'guest', password = 'guest'): Promise<Client> {
    const credentials = amqp.credentials.plain(username, password)
    const client = new Client(await amqp.connect(broker.amqpUrl + where, {credentials}))
    Client.#all.push(client)
    return client
  }

  /** Also closes those that a failed test has left. */
  static closeAll = () => Promise.all(Client.#all.splice(0).map((client) => client.#connection.close().catch(() => {})))

  /** Returns `open`, or the reason for closing. The request makes sure that earlier messages of the broker have arrived. */
  async state(): Promise<string | undefined> {
    try {
      await (await this.#connection.createChannel()).close()
      return 'open'
    } catch {
      if (this.reason === undefined) await once(this.#connection, 'close')
      return this.reason
    }
  }

  openChannel = () => this.#connection.createChannel()
}

/** Only rabbitmqctl knows the pid of a connection. */
async function pidOf(name: string): Promise<string> {
  const {stdout} = await runRabbitmqctl(broker, ['-s', 'list_connections', 'name', 'pid'])
  return (
    stdout
      .split('\n')
      .find((row) => row.startsWith(`${name}\t`))
      ?.split('\t')[1] ?? ''
  )
}

describe('side by side: close_connection', () => {
  afterAll(Client.closeAll)

  async function closed(explanation: string, ...options: string[]) {
    const [one, other] = [await Client.open(), await Client.open()]
    const pid = await pidOf(other.name)
    const expected = await runRabbitmqctl(broker, ['close_connection', pid, explanation, ...options])
    const actual = await runRmqctl(broker, ['close_connection', one.name, explanation, ...options], asRmqctl)
    expect(actual.exitCode).toBe(expected.exitCode)
    expect(actual.stdout.replaceAll(one.name, pid)).toBe(expected.stdout)
    return {actual: await one.state(), expected: await other.state(), stderr: actual.stderr}
  }

  for (const [explanation, ...options] of [
    ['why'],
    ['why', '-q'],
    ['why', '--formatter', 'json'],
    ['50% ~s ~p "quoted" \\'],
    ['café ü ÿ'],
    [''],
    ['x'.repeat(300), '-s'],
  ] as const) {
    it(`sends the client the reason ${JSON.stringify([explanation.slice(0, 30), ...options])}`, async () => {
      const {actual, expected, stderr} = await closed(explanation, ...options)
      expect(actual).toMatch(/CONNECTION_FORCED/)
      expect(actual).toBe(expected)
      expect(stderr).toBe('')
    })
  }

  const warning = 'Warning: the management API cannot send this reason verbatim; clients receive "schön ???? ?".\n'
  const failsBeyondLatin1 = ['3.12.13', '3.13.7'].includes(inject('version'))

  it.runIf(failsBeyondLatin1)(
    'sends the client the Latin-1 characters of a reason that makes rabbitmqctl fail',
    async () => {
      recordDifference('rabbitmqctl 3.12 and 3.13 fail if the reason is not Latin-1')
      const [one, other] = [await Client.open(), await Client.open()]
      const expected = await runRabbitmqctl(broker, ['close_connection', await pidOf(other.name), 'schön ключ 🐰'])
      expect(expected.exitCode).toBe(69)
      const actual = await runRmqctl(broker, ['close_connection', one.name, 'schön ключ 🐰'], asRmqctl)
      expect(actual).toMatchObject({exitCode: 0, stderr: warning})
      expect(await one.state()).toMatch(/CONNECTION_FORCED - sch.n \?{4} \?/)
    },
  )

  it.skipIf(failsBeyondLatin1)(
    'sends the client all characters on 3.10.8, and only Latin-1 on later versions',
    async () => {
      const {actual, expected, stderr} = await closed('schön ключ 🐰')
      expect(expected).toContain('schön ключ 🐰')
      if (isOld) expect(actual).toBe(expected)
      else {
        expect(actual).toBe(expected?.replace('ключ 🐰', '???? ?'))
        expect(stderr).toBe(warning)
      }
    },
  )

  it('sends the client the reason in one line', async () => {
    const {actual, expected, stderr} = await closed('one\ntwo ')
    expect(expected).toContain('one\ntwo ')
    expect(actual).toBe(expected?.replace('one\ntwo ', 'one two'))
    expect(stderr).toContain('clients receive "one two".')
  })

  it('closes a connection that is too new for the statistics', async () => {
    const client = await Client.open(`/${v}`, user, 's3cret')
    expect(await runRmqctl(broker, ['-q', 'close_connection', client.name, 'at once'])).toMatchObject({exitCode: 0})
    expect(await client.state()).toContain('at once')
  })

  it('closes only the connections of the current user without the administrator tag', async () => {
    const [userClient, other] = [await Client.open(`/${v}`, user, 's3cret'), await Client.open()]
    const env = {RMQCTL_USERNAME: user, RMQCTL_PASSWORD: 's3cret'}
    const known = async () => (await callApi(broker, 'GET', `/connections/${encodeURIComponent(other.name)}`)).status
    await expect.poll(known, {timeout: 30_000}).toBe(200)
    const refused = await runRmqctl(broker, ['close_connection', other.name, 'why'], {env})
    expect(refused, refused.stderr).toMatchObject({exitCode: 77})
    expect(await runRmqctl(broker, ['close_connection', userClient.name, 'why'], {env})).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
    expect([await userClient.state(), await other.state()]).toEqual([expect.stringContaining('why'), 'open'])
  })

  it('closes a connection by the pid that list_connections prints', async () => {
    const clients = [await Client.open(`/${v}`), await Client.open(`/${v}`), await Client.open()]
    const compactNameOf = ({name}: Client) => name.replaceAll(' ', '')
    const list = async (...columns: string[]) => (await runRmqctl(broker, ['-s', ...columns])).stdout.split('\n')
    const isListed = async () =>
      (await list('list_connections', 'pid', 'vhost')).filter((row) => row.endsWith(vhost)).length
    await expect.poll(isListed, {timeout: 30_000}).toBe(2)
    const rows = (await list('list_connections', 'pid', 'vhost')).filter((row) => row.endsWith(vhost))
    const pids = rows.map((row) => row.split(/\s/, 1)[0] ?? '')
    expect(pids.sort()).toEqual(clients.slice(0, 2).map(compactNameOf).sort())
    for (const pid of pids)
      expect(await runRmqctl(broker, ['close_connection', pid, 'bye'])).toMatchObject({exitCode: 0})
    const states = await Promise.all(clients.map((client) => client.state()))
    expect(states).toEqual([expect.stringContaining('bye'), expect.stringContaining('bye'), 'open'])
  })

  it('closes the connection of a channel', async () => {
    const client = await Client.open()
    await client.openChannel()
    const compactName = client.name.replaceAll(' ', '')
    const listed = async () => {
      const {stdout} = await runRmqctl(broker, ['list_channels', 'connection', 'number', '--formatter', 'json'])
      return JSON.parse(stdout).map(({connection}: {connection: string}) => connection)
    }
    await expect.poll(listed, {timeout: 30_000}).toContain(compactName)
    expect(await runRmqctl(broker, ['-q', 'close_connection', compactName, 'bye'])).toEqual({
      exitCode: 0,
      stdout: '',
      stderr: '',
    })
    expect(await client.state()).toContain('bye')
  })

  it('refuses a pid of the broker, which is all that rabbitmqctl accepts', async () => {
    const client = await Client.open()
    const {exitCode, stderr} = await runRmqctl(broker, ['close_connection', await pidOf(client.name), 'why'])
    expect(exitCode).toBe(65)
    expect(stderr).toContain('the management API does not accept process IDs')
    expect(await client.state()).toBe('open')
    expect(await runRabbitmqctl(broker, ['close_connection', client.name, 'why'])).toMatchObject({exitCode: 69})
  })

  it('refuses an unknown name', async () => {
    const {exitCode, stderr} = await runRmqctl(broker, ['close_connection', 'no/such "ä"', 'why'])
    expect({exitCode, stderr}).toEqual({
      exitCode: 65,
      stderr: `Error:\nthere is no connection 'no/such "ä"': see list_connections, or list_mqtt_connections, list_stomp_connections and list_stream_connections.\n`,
    })
  })

  for (const args of [
    ['close_connection', 'x'],
    ['close_connection', 'x', 'y', 'z'],
  ]) {
    it(args.join(' '), async () => {
      const [actual, expected] = await Promise.all([runRmqctl(broker, args), runRabbitmqctl(broker, args)])
      expect({
        ...actual,
        stderr: normalizeStderr(actual.stderr).replace('<connection name>', '<connection pid>'),
      }).toEqual({
        ...expected,
        stderr: normalizeStderr(expected.stderr),
      })
    })
  }
})

describe('side by side: many connections', () => {
  const clients: Client[] = []
  const prepare = async () => {
    clients.length = 0
    await Client.closeAll()
    await waitForNoConnections(broker)
    for (let i = 0; i < 2; i++) clients.push(await Client.open(`/${v}`, user, 's3cret'))
    clients.push(await Client.open(`/${v}`), await Client.open())
    await tracked(clients)
  }
  /** A limit closes any of the connections, so the test compares only how many are left and the close reason. */
  const state = async () => {
    const states = await Promise.all(clients.map((client) => client.state()))
    const inVhost = states.slice(0, 3).sort()
    return {inVhost, other: states[3]}
  }
  afterAll(Client.closeAll)

  compareChanges(broker, {prepare, state}, [
    {args: ['close_all_connections', '-p', vhost, 'why']},
    {args: ['close_all_connections', '-p', vhost, '-q', 'tschüß']},
    {args: ['close_all_connections', '-s', 'why']},
    {args: ['close_all_connections', '-p', vhost, 'why', '--formatter', 'json']},
    {args: ['close_all_connections', '-p', vhost, 'why', '--formatter', 'erlang']},
    {args: ['close_all_connections', '-p', vhost, 'why', '--formatter', 'table']},
    {args: ['close_all_connections', '-p', vhost, '--limit', '2', 'why']},
    {args: ['close_all_connections', '-p', vhost, '--limit', '9', '--per-connection-delay', '10', 'why']},
    {args: ['close_all_connections', '-p', vhost, '--limit', '0', 'why']},
    {args: ['close_all_connections', '--global', 'why']},
    {
      args: [
        'close_all_connections',
        '--global',
        '--limit',
        '1',
        '-n',
        node,
        '-p',
        vhost,
        'why',
        '--formatter',
        'json',
      ],
    },
    {args: ['close_all_connections', '-p', 'nosuch', 'why']},
    {args: ['close_all_connections', '-p', '', 'why']},
    {args: ['close_all_connections', '-p', vhost, 'why', '--dry-run']},
    {args: ['close_all_connections']},
    {args: ['close_all_connections', 'a', 'b']},
    {args: ['close_all_connections', 'why', '--limit', 'x']},
    {args: ['close_all_user_connections', user, 'why']},
    {args: ['close_all_user_connections', user, 'tschüß', '-q']},
    {args: ['close_all_user_connections', 'guest', 'why', '--formatter', 'json']},
    {args: ['close_all_user_connections', 'nosuch', 'why']},
    {args: ['close_all_user_connections', user]},
  ] satisfies ParityCase[])

  it('waits between two connections', async () => {
    const child = spawnRmqctl(broker, [
      'close_all_connections',
      '-p',
      vhost,
      '--per-connection-delay',
      '3600000',
      'why',
    ])
    onTestFinished(() => void child.kill())
    await expect.poll(() => clients.some(({reason}) => reason !== undefined)).toBe(true)
    expect((await state()).inVhost.filter((each) => each === 'open')).toHaveLength(2)
    expect(child.exitCode).toBeNull()
  })

  it('closes only the connections of the current user if permissions are limited, and notes that there may be others', async () => {
    const env = {RMQCTL_USERNAME: user, RMQCTL_PASSWORD: 's3cret'}
    expect(await runRmqctl(broker, ['-q', 'close_all_connections', '-p', vhost, 'why'], {env, ...asRmqctl})).toEqual({
      exitCode: 0,
      stdout: 'Closed 2 connections\n',
      stderr: `Note: user '${user}' can close only its own connections; all others stay open.\n`,
    })
    expect((await state()).inVhost.filter((each) => each === 'open')).toEqual(['open'])
  })
})

describe('side by side: a stream among the connections', () => {
  for (const args of [
    ['close_all_connections', 'why'],
    ['close_all_connections', '--global', 'why'],
  ]) {
    it(args.join(' '), async () => {
      const outcomes = []
      for (const tool of [runRabbitmqctl, runRmqctl]) {
        await waitForNoConnections(broker)
        const stream = await openStreamConnection(broker)
        const ended = once(stream.on('error', () => {}).resume(), 'close')
        outcomes.push(await tool(broker, args))
        await ended
      }
      expect(outcomes[1]).toEqual(outcomes[0])
      expect(outcomes[0]?.stdout).toMatch(/Closed 1 connections/)
    })
  }
})

describe('side by side: nothing to close', () => {
  beforeAll(() => waitForNoConnections(broker))
  compareOutcomes(broker, [
    {args: ['close_all_connections', 'why']},
    {args: ['close_all_connections', '--global', 'why', '--formatter', 'json']},
  ])
})

/** Waits until the API lists these connections. From 4.3 on it does so with its next statistics. */
const tracked = (clients: Client[]) =>
  waitForBroker('list the clients', async () => {
    const {body} = await callApi(broker, 'GET', '/connections?disable_stats=true')
    return clients.every(({name}) => body.some((each: {name: string}) => each.name === name))
  })
