import {describe, expect, it} from 'vitest'

import {management, mockOverview, mockUnwritableUsers, mockWhoami, notFound, origin} from '../helpers/management.ts'
import {run, runAs, withStreams} from '../helpers/run.ts'

const get = () => management().get('/api/shovels')
const banner = 'Shovel status on node rabbit@one\n'

const running = {
  node: 'rabbit@one',
  timestamp: '2026-11-22 9:05:07',
  name: 's ä',
  vhost: '/',
  type: 'dynamic',
  state: 'running',
  src_uri: 'amqp:///%2F',
  src_protocol: 'amqp091',
  dest_protocol: 'amqp091',
  dest_uri: 'amqp://there',
  src_queue: 'q1',
  dest_exchange: 'x',
  dest_exchange_key: '',
}
const starting = {
  node: 'rabbit@one',
  timestamp: '2026-11-22 14:00:00',
  name: 'b',
  vhost: '/',
  type: 'dynamic',
  state: 'starting',
}
const terminated = {
  node: 'rabbit@two',
  timestamp: '2026-11-22 14:00:01',
  name: 'static',
  type: 'static',
  state: 'terminated',
  reason: '{"no"}',
}

/** The virtual host `orders` has a shovel, and the administrator cannot get an entry there. */
function hideShovel(path = '/api/parameters/shovel') {
  management()
    .get(path)
    .query(true)
    .reply(200, [{vhost: 'orders', name: 's'}])
  mockUnwritableUsers()
}

function arrange(shovels: object[], version = '4.3.6') {
  mockOverview(version)
  get().reply(200, shovels)
}

const startingRow = '\t2026-11-22 14:00:00\tb\t\tstarting\t\tdynamic\t/\n'
const runningRow =
  'amqp://there\tx\t\tamqp091\t2026-11-22 09:05:07\ts ä\tamqp:///%2F\tamqp091\tq1\trunning\t\tdynamic\t/\n'
const staticRow = '\t2026-11-22 14:00:01\tstatic\t\tterminated\t{"no"}\tstatic\n'

describe('shovel_status', () => {
  for (const [options, stdout] of Object.entries({
    '': `${banner}destination\tlast_changed\tname\tsource\tstate\ttermination_reason\ttype\tvhost\n${startingRow}${runningRow}`,
    '-s': startingRow + runningRow,
    '-s extra arguments': startingRow + runningRow,
    '--formatter erlang': `${banner}[#{destination => <<>>,last_changed => <<"2026-11-22 14:00:00">>,
   name => <<"b">>,source => <<>>,state => starting,
   termination_reason => <<>>,type => dynamic,vhost => <<"/">>},
 #{destination => <<"amqp://there">>,destination_exchange => <<"x">>,
   destination_exchange_key => <<>>,destination_protocol => <<"amqp091">>,
   last_changed => <<"2026-11-22 09:05:07">>,name => <<"s Ã¤">>,
   source => <<"amqp:///%2F">>,source_protocol => <<"amqp091">>,
   source_queue => <<"q1">>,state => running,termination_reason => <<>>,
   type => dynamic,vhost => <<"/">>}]\n`,
    '--formatter string': `${banner}%{destination: "", last_changed: "2026-11-22 14:00:00", name: "b", source: "", state: :starting, termination_reason: "", type: :dynamic, vhost: "/"}
%{destination: "amqp://there", destination_exchange: "x", destination_exchange_key: "", destination_protocol: "amqp091", last_changed: "2026-11-22 09:05:07", name: "s ä", source: "amqp:///%2F", source_protocol: "amqp091", source_queue: "q1", state: :running, termination_reason: "", type: :dynamic, vhost: "/"}\n`,
    '--formatter json': `[
{"destination":"","last_changed":"2026-11-22 14:00:00","name":"b","source":"","state":"starting","termination_reason":"","type":"dynamic","vhost":"/"}
,{"destination":"amqp://there","destination_exchange":"x","destination_exchange_key":"","destination_protocol":"amqp091","last_changed":"2026-11-22 09:05:07","name":"s ä","source":"amqp:///%2F","source_protocol":"amqp091","source_queue":"q1","state":"running","termination_reason":"","type":"dynamic","vhost":"/"}
]\n`,
  })) {
    it(`prints each shovel with its details, with ${options || 'no option'}`, async () => {
      arrange([running, starting])
      expect(await run('shovel_status', ...options.split(' ').filter(Boolean))).toEqual({
        exitCode: 0,
        stdout,
        stderr: '',
      })
    })
  }

  for (const [formatter, member] of [
    ['json', '"remaining":"unlimited","remaining_unacked":2'],
    ['string', 'remaining: :unlimited, remaining_unacked: 2'],
  ] as const) {
    it(`prints how much a shovel has moved if the broker counts it, with --formatter ${formatter}`, async () => {
      arrange([{...running, remaining: 'unlimited', remaining_unacked: 2, pending: 0, forwarded: 7}])
      const {exitCode, stdout} = await run('-q', 'shovel_status', '--formatter', formatter)
      expect(exitCode).toBe(0)
      expect(stdout).toContain(member)
      expect(stdout).toMatch(/\bforwarded"?: ?7,.*\bpending"?: ?0,/)
    })
  }

  it('shows the state and the ends of each shovel on one short line in a terminal', async () => {
    arrange([running, starting])
    const terminal = withStreams({stdout: {isTTY: true}})
    expect((await terminal.runAs('rmqctl', {NO_COLOR: '1'}, '-q', 'shovel_status')).stdout).toBe(
      `vhost  name  state     source_queue  destination_exchange
/      b     starting  -             -
/      s ä   running   q1            x
`,
    )
  })

  it('explains why the broker responds with 500', async () => {
    get().reply(500, '')
    const stderr = expect.stringContaining('a shovel has probably crashed on a message with binary properties')
    expect(await run('-q', 'shovel_status')).toMatchObject({exitCode: 69, stdout: '', stderr})
  })

  it('aligns the cells of pretty_table with their columns', async () => {
    arrange([running, starting])
    const {stdout} = await run('-q', 'shovel_status', '--formatter', 'pretty_table')
    const [, head, , first, , second] = stdout.split('\n').map((line) => line.split('│').map((cell) => cell.trim()))
    const index = head?.indexOf('state') ?? -1
    expect([first?.[index], second?.[index]]).toEqual(['starting', 'running'])
  })

  for (const [version, rows] of [
    ['3.10.8', startingRow],
    ['4.3.6', staticRow + startingRow],
  ] as const) {
    it(`lists the shovels that ${version} reports`, async () => {
      arrange([terminated, starting], version)
      expect(await run('-s', 'shovel_status')).toEqual({exitCode: 0, stdout: rows, stderr: ''})
    })
  }

  for (const [options, stdout] of Object.entries({'': banner, '-s': '', '--formatter json': '[\n]\n'})) {
    it(`prints nothing for no rows with ${options || 'no option'}, as rabbitmqctl does`, async () => {
      arrange([])
      expect(await run('shovel_status', ...options.split(' ').filter(Boolean))).toEqual({
        exitCode: 0,
        stdout,
        stderr: '',
      })
    })
  }

  it('prints null for missing values with --json, but keeps an empty routing key', async () => {
    arrange([starting, running])
    expect(JSON.parse((await run('shovel_status', '--json')).stdout)).toMatchObject([
      {source: null, destination: null},
      {termination_reason: null, destination_exchange_key: ''},
    ])
  })

  it('exits with 3 if an administrator cannot get the entry that shows a shovel', async () => {
    mockOverview()
    get().reply(200, [starting])
    hideShovel()
    expect(await run('-s', 'shovel_status')).toEqual({
      exitCode: 3,
      stdout: startingRow,
      stderr: expect.stringMatching(
        /^Error: the list omits vhost 'orders', .*\nrmqctl could not use a temporary user.*\n$/,
      ),
    })
  })

  it("prefers the node's tool if shovels are hidden", async () => {
    mockOverview()
    get().reply(200, [])
    hideShovel()
    expect((await run('shovel_status', '--via', '/no/such/program')).stderr).toContain('there is no such program')
  })

  it.each([
    [
      ['/', 'a'],
      "Error: the list omits vhost 'a', in which user 'guest' has no permissions.\nAn entry without rights is enough. To set one as an administrator, run: rmqctl set_permissions -p a guest '^$' '^$' '^$'\n",
    ],
    [['/'], ''],
  ])('tells a monitoring user of / what the list omits of %j', async (names, stderr) => {
    mockOverview()
    get().reply(200, [])
    mockWhoami(['monitoring'])
    management()
      .get('/api/vhosts')
      .query(true)
      .reply(
        200,
        names.map((name) => ({name})),
      )
    management()
      .get('/api/exchanges')
      .query(true)
      .reply(200, [{vhost: '/'}])
    expect(await run('-q', 'shovel_status')).toMatchObject({exitCode: stderr ? 3 : 0, stderr})
  })

  it('reports which plugin is disabled', async () => {
    mockOverview()
    get().reply(404, notFound)
    expect(await run('shovel_status')).toEqual({
      exitCode: 69,
      stdout: banner,
      stderr: 'Error: the broker does not list shovels: enable its plugin rabbitmq_shovel_management.\n',
    })
  })

  it('exits with 77 if the user may not see shovels', async () => {
    mockOverview()
    get().reply(401, {error: 'not_authorised', reason: 'Not monitor user'})
    expect(await run('shovel_status')).toMatchObject({exitCode: 77, stdout: banner})
  })

  it('sends no request in a dry run with a node, if called as rabbitmqctl', async () => {
    expect(
      await runAs('rabbitmqctl', {}, 'shovel_status', '--url', origin, '-n', 'rabbit@x', '--dry-run'),
    ).toMatchObject({
      exitCode: 0,
      stdout: 'Shovel status on node rabbit@x\n',
    })
  })

  it('accepts --all-vhosts, unless a virtual host is named too', async () => {
    arrange([starting])
    expect(await run('-s', 'shovel_status', '--all-vhosts')).toMatchObject({exitCode: 0, stdout: startingRow})
    expect(await run('shovel_status', '--all-vhosts', '-p', 'orders')).toMatchObject({exitCode: 64})
  })

  it('is also a command of rabbitmq-diagnostics', async () => {
    arrange([])
    expect(await run('diagnostics', 'shovel_status')).toMatchObject({exitCode: 0, stdout: banner})
  })

  it('refuses a virtual host in which an administrator cannot get an entry', async () => {
    mockOverview()
    mockWhoami(['administrator'])
    const api = management().get('/api/shovels/orders').reply(200, [])
    api.get('/api/exchanges/orders/amq.default').query(true).reply(200, {name: ''})
    hideShovel('/api/parameters/shovel/orders')
    expect(await run('shovel_status', '-p', 'orders')).toMatchObject({
      exitCode: 77,
      stderr: expect.stringMatching(/^Error: the user has no permissions in vhost 'orders', .*\nrmqctl could not use/),
    })
  })
})

it.each([
  ['', 69, 'enable its plugin rabbitmq_shovel_management'],
  [{error: 'bad_request', reason: 'another cause'}, 65, 'another cause'],
])('shovel_status in the vhost / explains a 400 with the body %j', async (body, exitCode, reason) => {
  mockOverview()
  management().get('/api/shovels/%2F').reply(400, body)
  management().get('/api/shovels').optionally().reply(404, notFound)
  expect(await run('shovel_status', '-p', '/')).toMatchObject({exitCode, stderr: expect.stringContaining(reason)})
})
