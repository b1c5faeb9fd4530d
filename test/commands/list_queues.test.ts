import nock from 'nock'
import {beforeEach, describe, expect, it, vi} from 'vitest'
import {availabilityFields} from '../../src/model/queue_counts.ts'
import {testList} from '../helpers/base_commands.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {
  fullGrantAdvice,
  hiddenVhostError,
  management,
  mockDisabledStatistics,
  mockExistingVhost,
  mockMissingVhost,
  mockOverview,
  mockWhoami,
  notFound,
  specialChars,
  statisticsProbe,
} from '../helpers/management.ts'
import {omittedQueues, useSettledStatistics} from '../helpers/network.ts'
import {mockQueueSources} from '../helpers/queue_sources.ts'
import {run} from '../helpers/run.ts'

const definitions = {disable_stats: 'true', sort: ''}
const totals = {disable_stats: 'true', enable_queue_totals: 'true', sort: ''}
const reportedFields = availabilityFields.filter((field) => field !== 'node')
const withAvailability = (columns: string) =>
  columns.includes('messages') ? [...new Set([...columns.split(','), ...reportedFields])].join() : columns
const get = (columns: string, query: object = definitions) =>
  management()
    .get('/api/queues/orders')
    .query({columns: withAvailability(columns), ...query})
const getTotals = (columns = 'name,messages', vhost = 'orders') =>
  management()
    .get(`/api/queues/${vhost}`)
    .query({columns: withAvailability(columns), ...totals})
const banner = 'Timeout: 60.0 seconds ...\nListing queues for vhost orders ...\n'
const argv = ['list_queues', '-p', 'orders']

useSettledStatistics()
beforeEach(() => void useFakeClock())

describe('list_queues', () => {
  testList({
    argv,
    banner: 'Timeout: 60.0 seconds ...\nListing queues for vhost orders ...',
    firstRequest: () => getTotals(),
    arrange: () =>
      getTotals().reply(200, [
        {name: 'n', messages: 1},
        {name: 'a\t"b"', messages: 0},
        {name: 'é', messages: 2},
      ]),
    header: 'name\tmessages',
    rows: 'a\t"b"\t0\nn\t1\né\t2\n',
    json: ['{"name":"a\\t\\"b\\"","messages":0}', '{"name":"n","messages":1}', '{"name":"é","messages":2}'],
    csv: '"name","messages"\n"a\t""b""","0"\n"n","1"\n"é","2"\n',
  })

  for (const [vhost, segment] of [
    ['/', '%2F'],
    [specialChars.name, specialChars.segment],
  ] as const) {
    it(`encodes the vhost ${vhost}`, async () => {
      getTotals('name,messages', segment).reply(200, [{name: 'q', messages: 1}])
      expect(await run('-s', 'list_queues', '-p', vhost)).toMatchObject({stdout: 'q\t1\n'})
    })
  }

  it('does not print the last statistics of a queue that has lost its quorum', async () => {
    const replicas = {type: 'quorum', members: ['a', 'b', 'c'], online: ['a']}
    const queue = {name: 'q', state: 'running', ...replicas}
    mockQueueSources([{...queue, messages: 0}], [{...queue, messages: 0, consumers: 0}])
    expect(await run('-s', ...argv, 'name', 'state', 'messages', 'consumers')).toEqual({
      exitCode: 0,
      stdout: 'q\tminority\t\t\n',
      stderr: '',
    })
  })

  describe('the columns', () => {
    for (const input of [
      ['messages', 'name'],
      ['messages,name'],
      ['messages,', 'name'],
      ['messages', 'name', 'messages'],
    ]) {
      it(`are read from ${JSON.stringify(input)}`, async () => {
        getTotals().reply(200, [{name: 'q', messages: 1}])
        expect(await run('-q', ...argv, ...input)).toMatchObject({stdout: 'messages\tname\n1\tq\n'})
      })
    }

    it('are fetched with the field that sorts the rows, printed or not', async () => {
      get('name,state', totals).reply(200, [
        {name: 'b', state: 'down'},
        {name: 'a', state: 'running'},
      ])
      expect(await run('-s', ...argv, 'state')).toMatchObject({stdout: 'running\ndown\n'})
    })

    it.each([
      ['policy,leader,slave_nodes', 'new\trabbit@new\t', ['metadata']],
      ['messages', '7', ['totals']],
      ['messages,consumers', '7\t1', ['statistics', 'totals']],
      ['policy,leader,slave_nodes,consumers', 'new\trabbit@new\t\t1', ['metadata', 'statistics']],
    ])('%s come from their most current sources', async (columns, row, expectedSources) => {
      const sources = mockQueueSources(
        [{name: 'q', type: 'quorum', messages: 7, policy: 'new', leader: 'rabbit@new'}],
        [{name: 'q', messages: 0, consumers: 1, policy: 'old', leader: 'rabbit@old', slave_nodes: ['rabbit@old']}],
      )
      expect(await run('-s', ...argv, columns)).toMatchObject({stdout: `${row}\n`})
      expect(sources.sort()).toEqual(expectedSources)
    })

    it.each([
      ['are resolved from the policies', [{name: 'o', priority: 0}], 'o\t[{<<"max-length">>, 5}]'],
      [
        'are from the statistics after a tie',
        [
          {name: 'a', priority: 0},
          {name: 'b', priority: 0},
        ],
        'b\t[]',
      ],
      ['are from the statistics if a pattern is unknown', [{name: 'b', priority: 0, pattern: '(q)(?1)'}], 'b\t[]'],
    ])('of policies %s before 4.2.5', async (_, operatorPolicies, row) => {
      const queue = {name: 'q', vhost: 'orders', type: 'classic', policy: 'p'}
      mockQueueSources([queue], [{...queue, consumers: 0, operator_policy: 'b', effective_policy_definition: {}}])
      mockOverview('4.0.5')
      const policy = {vhost: 'orders', pattern: '', 'apply-to': 'queues', priority: 0}
      management()
        .get('/api/policies/orders')
        .reply(200, [{...policy, name: 'p', definition: {'max-length': 9}}])
        .get('/api/operator-policies/orders')
        .reply(
          200,
          operatorPolicies.map((each) => ({...policy, definition: {'max-length': 5}, ...each})),
        )
      expect(await run('-s', ...argv, 'operator_policy', 'effective_policy_definition')).toMatchObject({
        stdout: `${row}\n`,
      })
    })

    const queue = {
      name: 'q',
      vhost: 'orders',
      type: 'classic',
      durable: true,
      exclusive: false,
      policy: null,
      arguments: {'x-queue-type': 'classic', 'x-max-length': 10},
      effective_policy_definition: {'max-length': 5},
      consumers: 1,
      consumer_utilisation: 0.5,
      message_stats: {disk_reads: 3, publish_details: {rate: 1.5}},
      slave_nodes: ['rabbit@two'],
    }
    for (const [column, cell, json] of [
      ['durable', 'true', 'true'],
      ['policy', '', '""'],
      [
        'arguments',
        '[{"x-max-length",10},{"x-queue-type","classic"}]',
        '[["x-max-length","long",10],["x-queue-type","longstr","classic"]]',
      ],
      ['effective_policy_definition', '[{<<"max-length">>, 5}]', '{"max-length":5}'],
      ['exclusive', 'false', 'false'],
      ['consumer_utilisation', '0.5', '0.5'],
      ['disk_reads', '3', '3'],
      ['disk_writes', '', '""'],
      ['message_stats.publish_details.rate', '1.5', '1.5'],
      ['slave_nodes', '[rabbit@two]', '["rabbit@two"]'],
    ] as const) {
      it(`include ${column}`, async () => {
        mockQueueSources([queue], [queue])
        for (const [format, stdout] of [
          ['table', `${cell}\n`],
          ['json', `[\n{"${column}":${json}}\n]\n`],
        ] as const) {
          const outcome = await run('-s', ...argv, column, '--formatter', format)
          expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
        }
      })
    }

    it('are taken from the statistics if the totals of a queue are missing', async () => {
      mockQueueSources(
        [
          {name: 'classic', messages: 3, type: 'classic'},
          {name: 'stream', type: 'stream'},
        ],
        [
          {name: 'classic', messages: 2, type: 'classic'},
          {name: 'stream', consumers: 0, messages: 5, type: 'stream'},
        ],
      )
      const {stdout} = await run('-s', ...argv, 'name', 'messages', 'type')
      expect(stdout).toBe('classic\t3\tclassic\nstream\t5\tstream\n')
    })
  })

  describe('a queue without statistics', () => {
    const columns = 'name,messages,memory'
    const old = {name: 'old', messages: 5, consumers: 1, memory: 1}
    const fresh = {name: 'fresh', messages: 2, state: 'running'}
    const list = (...options: string[]) => run('-s', ...argv, ...options, columns)
    const incomplete = {exitCode: 0, stdout: 'fresh\t2\t\nold\t5\t1\n', stderr: ''}

    it('is waited for if it is new, and the counts are read after the wait', async () => {
      const sources = mockQueueSources(
        [old, fresh],
        [old, fresh],
        [old, fresh],
        [old, {...fresh, messages: 0, consumers: 0, memory: 0}],
      )
      expect(await list()).toEqual({exitCode: 0, stdout: 'fresh\t2\t0\nold\t5\t1\n', stderr: ''})
      expect(sources.slice(2)).toEqual(['statistics', 'totals'])
    })

    it.each(['exclusive', 'auto_delete'])('is printed at once with its messages if it is %s', async (property) => {
      const sources = mockQueueSources([old, fresh], [old, {...fresh, [property]: true}])
      expect(await list()).toEqual(incomplete)
      expect(sources).toHaveLength(2)
    })

    it('is omitted if it is declared during the wait for another', async () => {
      const queues = [old, fresh]
      mockQueueSources(queues, [old, fresh], [old, {...fresh, consumers: 0, memory: 0}])
      statisticsProbe().reply(200, () => {
        queues.push({...fresh, name: 'later'})
        return [{name: 'rabbit@one', uptime: 60_000}]
      })
      expect(await list()).toMatchObject({stdout: 'fresh\t2\t0\nold\t5\t1\n'})
    })

    it('is not waited for if it is down', async () => {
      const queues = [old, {...fresh, state: 'down'}]
      const sources = mockQueueSources(queues, queues)
      const stderr = "Warning: queue 'fresh' in vhost 'orders' is down, so its counts are unknown.\n"
      expect(await list()).toEqual({exitCode: 0, stdout: 'fresh\t\t\nold\t5\t1\n', stderr})
      expect(sources).toHaveLength(2)
    })

    it.each(['consumers', 'memory'])('fails a list of %s if statistics are disabled', async (column) => {
      mockQueueSources([fresh], [fresh])
      mockDisabledStatistics()
      expect(await run('-s', ...argv, 'name', 'messages', column)).toMatchObject({
        exitCode: 69,
        stderr: expect.stringContaining(`the field ${column} of queues`),
      })
    })

    it('is no longer waited for after its deletion', async () => {
      const sources = mockQueueSources([old, fresh], [old, fresh], [old])
      expect(await list()).toMatchObject({exitCode: 0})
      expect(sources.slice(2)).toEqual(['statistics', 'totals'])
    })

    it('is printed without them when --timeout expires', async () => {
      mockQueueSources([old, fresh], [old, fresh])
      expect(await list('-t', '1')).toEqual(incomplete)
    })

    it('leave `exclusive` empty for queues that are not classic', async () => {
      get('name,exclusive,type', definitions).reply(200, [{name: 'q', type: 'quorum', exclusive: false}])
      expect(await run('-s', ...argv, 'exclusive')).toMatchObject({stdout: '\n'})
    })

    for (const [version, stdout] of [
      ['3.10.8', '\t\nrabbit@two\t[rabbit@two, rabbit@one]\n'],
      ['4.0.5', 'rabbit@one\t[rabbit@one]\nrabbit@two\t[rabbit@two, rabbit@one]\n'],
    ] as const) {
      it(`use the node of a classic queue as its leader or not, as ${version} does`, async () => {
        get('name,leader,type,node,members').reply(200, [
          {name: 'a', type: 'classic', node: 'rabbit@one'},
          {name: 'b', type: 'quorum', leader: 'rabbit@two', members: ['rabbit@two', 'rabbit@one']},
        ])
        mockOverview(version)
        expect(await run('-s', ...argv, 'leader', 'members')).toEqual({exitCode: 0, stdout, stderr: ''})
      })
    }

    it('are empty, with one warning, if the API lacks them', async () => {
      get('name', definitions).reply(200, [{name: 'q'}])
      expect(await run('-s', ...argv, 'exclusive_consumer_pid', 'name')).toEqual({
        exitCode: 0,
        stdout: '\tq\n',
        stderr:
          'Warning: the management API has no exclusive_consumer_pid (nearest: exclusive_consumer_tag); the values are left empty.\n',
      })
    })

    it('are refused before any request if they do not exist', async () => {
      const {exitCode, stdout, stderr} = await run(...argv, 'zulu', 'name', 'constructor,name')
      expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
      expect(stderr).toMatch(/^Error: Info key\(s\) constructor,zulu are not supported\nUsage: rmqctl list_queues /)
    })
  })

  describe('an unavailable queue', () => {
    const warning = (state: string) => `Warning: queue 'b' in vhost 'orders' ${state}, so its counts are unknown.\n`

    it.each([
      ['name,messages', 'a\t1\nb\t\n', warning('is down on node rabbit@two')],
      ['name,messages,state', 'a\t1\trunning\nb\t\tdown\n', ''],
    ])('of a killed node is listed with the columns %s', async (columns, stdout, stderr) => {
      omittedQueues.push({name: 'b', type: 'classic', state: 'down', node: 'rabbit@two'})
      getTotals(columns).reply(200, [{name: 'a', messages: 1, state: 'running'}])
      expect(await run('-s', ...argv, ...columns.split(','))).toEqual({exitCode: 0, stdout, stderr})
    })

    it('does not show the count from before it lost quorum', async () => {
      omittedQueues.push({name: 'b', type: 'quorum', state: 'running', members: ['x', 'y', 'z'], online: ['x']})
      getTotals().reply(200, [{name: 'b', messages: 7}])
      const stderr = warning('has lost quorum (offline: y, z)')
      expect(await run('-s', ...argv)).toEqual({exitCode: 0, stdout: 'b\t\n', stderr})
    })
  })

  describe('selects', () => {
    const states = [
      {name: 'a', state: 'running'},
      {name: 'b', state: 'down'},
      {name: 'c', state: 'minority'},
    ]
    for (const [options, columns, query, stdout] of [
      [['--online'], 'name,state', totals, 'a\nc\n'],
      [['--offline'], 'name,state', totals, 'b\n'],
      [['--online', '--offline'], 'name', definitions, 'a\nb\nc\n'],
      [['--no-online'], 'name', definitions, 'a\nb\nc\n'],
    ] as const) {
      it(`with ${options.join(' ')}`, async () => {
        get(columns, query).reply(200, states)
        expect(await run('-s', ...argv, 'name', ...options)).toEqual({exitCode: 0, stdout, stderr: ''})
      })
    }

    it('queues whose leader is on the serving node with --local', async () => {
      mockOverview()
      get('name,node,leader').reply(200, [
        {name: 'a', node: 'rabbit@one'},
        {name: 'b', node: 'rabbit@two'},
        {name: 'c', node: 'rabbit@two', leader: 'rabbit@one'},
      ])
      expect(await run('-s', ...argv, 'name', '--local')).toEqual({exitCode: 0, stdout: 'a\nc\n', stderr: ''})
    })

    it('queues whose leader is on the node given by -n with --local', async () => {
      const nodes = 'name,node,leader'
      overviewOfTwo()
      nodeTwo(nodes, [
        {name: 'a', node: 'rabbit@one'},
        {name: 'b', node: 'rabbit@two'},
      ])
      const outcome = await run('-s', '-n', 'rabbit@two', ...argv, 'name', '--local')
      expect(outcome).toEqual({exitCode: 0, stdout: 'b\n', stderr: ''})
    })
  })

  for (const [options, stdout] of Object.entries({
    '': banner,
    '-s': '',
    '--formatter json': '[\n]\n',
    '--formatter csv': '',
    '--formatter json_stream': '',
    '--formatter erlang': `${banner}[]\n`,
  })) {
    it(`prints nothing for no rows with ${options || 'no option'}, as rabbitmqctl does`, async () => {
      getTotals().reply(200, [])
      mockExistingVhost()
      const outcome = await run(...argv, ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('prints no queues for an unknown vhost', async () => {
    getTotals().reply(404, notFound)
    mockWhoami(['administrator'])
    const stderr = mockMissingVhost()
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: banner, stderr})
  })

  for (const [vhosts, exitCode, stderr] of [
    [['orders'], 77, `Error: user 'guest' has no access to virtual host 'orders'.\n${fullGrantAdvice}`],
    [['invoices'], 0, "Virtual host 'orders' does not exist\n"],
  ] as const) {
    it(`looks for the vhost in the list ${vhosts[0]} for a user with the monitoring tag`, async () => {
      getTotals().reply(404, notFound)
      mockWhoami(['monitoring'])
      const names = vhosts.map((name) => ({name}))
      management().get('/api/vhosts').query({columns: 'name', disable_stats: 'true'}).reply(200, names).persist()
      management().get('/api/vhosts/orders').query(true).optionally().reply(404, notFound)
      expect(await run(...argv)).toEqual({exitCode, stdout: banner, stderr})
    })
  }

  it('exits with 77 when the user cannot see the vhost', async () => {
    getTotals().reply(404, notFound)
    mockWhoami(['management'])
    expect(await run(...argv)).toEqual({exitCode: 77, stdout: banner, stderr: hiddenVhostError})
  })

  for (const name of ['', '.', '..']) {
    it(`lists the queues in the vhost '${name}', which cannot be sent in a path`, async () => {
      management()
        .get('/api/queues')
        .query({columns: 'name,messages,vhost,type,state,members,online', ...totals})
        .reply(200, [
          {name: 'a', messages: 1, vhost: 'orders'},
          {name: 'b', messages: 2, vhost: name},
        ])
      expect(await run('-s', 'list_queues', '-p', name)).toEqual({exitCode: 0, stdout: 'b\t2\n', stderr: ''})
    })
  }

  it('prints its default timeout, or that of -t', async () => {
    for (const [options, shown] of [
      [[], '60.0'],
      [['-t', '5'], '5.0'],
      [['--timeout=120'], '120.0'],
    ] as const) {
      const {stdout} = await run(...argv, '--dry-run', ...options)
      expect(stdout).toBe(`Timeout: ${shown} seconds ...\nListing queues for vhost orders ...\n`)
    }
  })

  it('prints its banner and no rows if a response is truncated', async () => {
    getTotals().reply(200, '[{"name":"a","messages":1},{"na', {'content-type': 'application/json'})
    expect(await run(...argv)).toEqual({
      exitCode: 69,
      stdout: banner,
      stderr:
        'Error: http://localhost:15672 responded to GET /api/queues/orders?columns=name%2Cmessages%2Ctype%2Cstate%2Cmembers%2Conline&disable_stats=true&enable_queue_totals=true&sort= with invalid JSON.\n',
    })
  })
})

const nodeTwo = (columns: string, queues: object[]) =>
  nock('http://two:15672')
    .get('/api/queues/orders')
    .query({columns, ...definitions})
    .reply(200, queues)

const overviewOfTwo = () =>
  nock('http://two:15672')
    .get('/api/overview')
    .query({columns: 'node,rabbitmq_version', disable_stats: 'true'})
    .reply(200, {node: 'rabbit@two', rabbitmq_version: '4.3.6'})

it('names the request and the limit of the broker if the default timeout expires first', async () => {
  useFakeClock()
  management()
    .get('/api/queues/orders')
    .query(true)
    .reply(() => {
      vi.advanceTimersByTime(60_000)
      return [200, []]
    })
  const {exitCode, stderr} = await run('list_queues', '-p', 'orders', 'name')
  expect(exitCode).toBe(75)
  expect(stderr).toMatch(/Timeout value used: 60\. .* GET \/api\/queues\/orders within 60 seconds: RabbitMQ/)
})
