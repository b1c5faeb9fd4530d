import {describe, expect, it} from 'vitest'

import {
  hiddenVhostError,
  management,
  mockOverview,
  mockQueueLookup,
  mockWhoami,
  notFound,
  specialChars,
} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const status = (queue = 'orders/invoices') => management().get(`/api/queues/quorum/${queue}/status`)
const queue = () =>
  management()
    .get('/api/queues/orders/invoices')
    .query({columns: 'type,leader,members,online', disable_stats: 'true', enable_queue_totals: 'true'})
/** Searches the queues of the virtual host, which shows whether the user may see it. */
const mockQueueList = () =>
  management().get('/api/queues/orders').query({
    columns: 'name',
    disable_stats: 'true',
    enable_queue_totals: 'true',
    name: '^invoices$',
    use_regex: 'true',
    page: '1',
    page_size: '500',
  })
const argv = ['queues', 'quorum_status', '-p', 'orders', 'invoices']
const banner = 'Status of queue invoices on node rabbit@one ...\n'
const rows = [
  {'Node Name': 'rabbit@one', 'Raft State': 'leader', Term: 2, 'Snapshot Index': -1},
  {'Node Name': 'rabbit@two', 'Raft State': 'noproc', Term: '', 'Snapshot Index': ''},
]

describe('queues quorum_status', () => {
  const outputs = {
    '--formatter json':
      '[\n{"Node Name":"rabbit@one","Raft State":"leader","Term":2,"Snapshot Index":-1}\n,{"Node Name":"rabbit@two","Raft State":"noproc","Term":"","Snapshot Index":""}\n]\n',
    '--json':
      '[\n{"Node Name":"rabbit@one","Raft State":"leader","Term":2,"Snapshot Index":-1}\n,{"Node Name":"rabbit@two","Raft State":"noproc","Term":null,"Snapshot Index":null}\n]\n',
    '-q --formatter erlang':
      '[[{<<"Node Name">>,rabbit@one},\n  {<<"Raft State">>,leader},\n  {<<"Term">>,2},\n  {<<"Snapshot Index">>,-1}],\n [{<<"Node Name">>,rabbit@two},\n  {<<"Raft State">>,noproc},\n  {<<"Term">>,<<>>},\n  {<<"Snapshot Index">>,<<>>}]]\n',
    '--formatter string': `${banner}[{"Node Name", :rabbit@one}, {"Raft State", :leader}, {"Term", 2}, {"Snapshot Index", -1}]\n[{"Node Name", :rabbit@two}, {"Raft State", :noproc}, {"Term", ""}, {"Snapshot Index", ""}]\n`,
    '-s --formatter table': 'rabbit@one\tleader\t2\t-1\nrabbit@two\tnoproc\t\t\n',
    '': `${banner}┌────────────┬────────────┬──────┬────────────────┐
│ Node Name  │ Raft State │ Term │ Snapshot Index │
├────────────┼────────────┼──────┼────────────────┤
│ rabbit@one │ leader     │ 2    │ -1             │
├────────────┼────────────┼──────┼────────────────┤
│ rabbit@two │ noproc     │      │                │
└────────────┴────────────┴──────┴────────────────┘
`,
  }
  for (const [options, stdout] of Object.entries(outputs)) {
    it(`prints the status from the broker with ${options || 'no option'}`, async () => {
      mockOverview()
      status().reply(200, rows)
      expect(await run(...argv, ...options.split(' ').filter(Boolean))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('accepts any queue in any virtual host', async () => {
    mockOverview()
    status(`${specialChars.segment}/${specialChars.segment}`).reply(200, rows.slice(0, 1))
    const argv = [
      'diagnostics',
      'quorum_status',
      '-s',
      '--formatter',
      'table',
      '-p',
      specialChars.name,
      specialChars.name,
    ]
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: 'rabbit@one\tleader\t2\t-1\n', stderr: ''})
  })

  it('falls back to the queue details on older versions', async () => {
    mockOverview('3.10.8')
    status().reply(400)
    queue().reply(200, {type: 'quorum', leader: 'a@x', members: ['a@x', 'b@x', 'c@x'], online: ['b@x', 'a@x']})
    const {exitCode, stdout, stderr} = await run(...argv, '-s', '--formatter', 'table')
    expect({exitCode, stdout}).toEqual({
      exitCode: 0,
      stdout: 'a@x\tleader\t\t\t\t\t\nb@x\tfollower\t\t\t\t\t\nc@x\t\t\t\t\t\t\n',
    })
    expect(stderr).toMatch(
      /^Warning: the management API of RabbitMQ 3\.10\.8 reports only .*; the other columns are empty\.\n$/,
    )
  })

  it('does not show a member that is down as the leader', async () => {
    mockOverview('3.13.7')
    status().reply(500, {error: 'Internal Server Error', reason: 'crash'})
    queue().reply(200, {type: 'quorum', leader: 'a@x', members: ['a@x'], online: []})
    expect(await run(...argv, '-s', '--formatter', 'table')).toMatchObject({stdout: 'a@x\t\t\t\t\t\t\n'})
  })

  it('refers to a quorum queue up to 4.2', async () => {
    mockOverview('4.2.9')
    status().reply(200, rows.slice(0, 1))
    const {stdout} = await run(...argv, '--formatter', 'string')
    expect(stdout).toMatch(/^Status of quorum queue invoices on node rabbit@one \.\.\.\n\[/)
  })

  for (const [version, type, reason, text] of [
    ['4.2.9', 'classic', 'classic_queue_not_supported', 'Cannot get quorum status of a classic queue'],
    ['4.2.9', 'stream', 'not_quorum_queue', 'not_quorum_queue'],
    ['4.3.0', 'classic', 'classic_queue_not_supported', '{:unsupported, :rabbit_classic_queue}'],
    ['4.3.0', 'stream', 'not_quorum_queue', '{:unsupported, :rabbit_stream_queue}'],
  ] as const) {
    it(`fails for a queue of type ${type}, as ${version} does`, async () => {
      mockOverview(version)
      status().reply(503, {status: 'failed', reason})
      if (version === '4.3.0') mockQueueLookup('orders/invoices', {type})
      expect(await run(...argv, '-q')).toEqual({exitCode: 69, stdout: '', stderr: `Error:\n${text}\n`})
    })
  }

  it('fails for a stream of 3.10', async () => {
    mockOverview('3.10.8')
    status().reply(404, notFound)
    queue().reply(200, {type: 'stream'})
    expect(await run(...argv, '-q')).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: 'Error:\nstream_queue_not_supported\n',
    })
  })

  for (const [version, exitCode, stderr] of [
    ['3.10.8', 69, 'Error:\nnot_found\n'],
    ['4.2.5', 65, 'Object (queue, stream, exchange, etc) was not found\n'],
    ['4.3.6', 65, "queue 'invoices' was not found in virtual host 'orders'\n"],
  ] as const) {
    it(`reports that the queue does not exist, as ${version} does`, async () => {
      mockOverview(version)
      status().reply(404, notFound)
      queue().reply(404, notFound)
      mockQueueList().reply(200, {items: []})
      expect(await run(...argv, '-q')).toEqual({exitCode, stdout: '', stderr})
    })
  }

  it('exits with 77 when the user cannot see the virtual host', async () => {
    mockOverview()
    status().reply(404, notFound)
    queue().reply(404, notFound)
    mockQueueList().reply(404, notFound)
    mockWhoami(['management'])
    expect(await run(...argv, '-q')).toEqual({exitCode: 77, stdout: '', stderr: hiddenVhostError})
  })
})
