import {describe, expect, it} from 'vitest'
import {testBrokerCommand} from '../helpers/base_commands.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {management, mockAlarms, mockOverview, mockRefusedChannelLookup, origin} from '../helpers/management.ts'
import {run, withStreams} from '../helpers/run.ts'

const [one, two, three] = ['rabbit@one', 'rabbit@two', 'rabbit@three'] as const
const notAdministrator = {error: 'not_authorised', reason: 'Not administrator user'}
const columns = {
  overview:
    'node,rabbitmq_version,erlang_version,product_name,cluster_name,cluster_tags,listeners.node,listeners.protocol,listeners.ip_address,listeners.port',
  nodes:
    'name,type,running,being_drained,partitions,mem_alarm,disk_free_alarm,processors,applications.name,applications.version',
}

const listener = (node: string, protocol: string, port: number, ip_address = '127.0.0.1') => ({
  node,
  protocol,
  ip_address,
  port,
})
const node = (name: string, extra: object = {}) => ({
  name,
  type: 'disc',
  running: true,
  partitions: [],
  mem_alarm: false,
  disk_free_alarm: false,
  processors: 2,
  applications: [
    {name: 'kernel', version: '8.5.3'},
    {name: 'rabbit', version: '3.10.7'},
  ],
  ...extra,
})
const old = {
  node: one,
  rabbitmq_version: '3.10.8',
  erlang_version: '25.2.3',
  product_name: 'RabbitMQ',
  cluster_name: 'ä/b "c"',
  listeners: [
    listener(one, 'amqp', 5672, '::'),
    listener(one, 'amqp/ssl', 5671),
    listener(one, 'clustering', 25672, '::'),
    listener(one, 'http', 15672),
    listener(one, 'stream', 5552),
    listener(three, 'clustering', 25674),
  ],
}
const flag = {name: 'quorum_queue', desc: 'Support', doc_url: '', state: 'enabled', stability: 'stable'}

const first = () => management().get('/api/overview').query({columns: columns.overview})

function arrange(response: object = old, nodes: object[] = [node(one)], flags: number | object[] = [flag]) {
  first().reply(200, response)
  management().get('/api/nodes').query({columns: columns.nodes}).reply(200, nodes)
  mockAlarms(nodes as {name: string}[])
  const interceptor = management().get('/api/feature-flags')
  if (typeof flags === 'number') interceptor.reply(flags, notAdministrator)
  else interceptor.reply(200, flags)
}

const banner = `Cluster status of node ${one} ...\n`
const listeners = `Listeners

Node: ${one}, interface: 127.0.0.1, port: 15672, protocol: http, purpose: HTTP API
Node: ${one}, interface: 127.0.0.1, port: 5552, protocol: stream, purpose: stream
Node: ${one}, interface: [::], port: 25672, protocol: clustering, purpose: inter-node and CLI tool communication
Node: ${one}, interface: [::], port: 5672, protocol: amqp, purpose: AMQP 0-9-1 and AMQP 1.0
Node: ${one}, interface: 127.0.0.1, port: 5671, protocol: amqp/ssl, purpose: AMQP 0-9-1 and AMQP 1.0 over TLS
`
const plain = `Basics

Cluster name: ä/b "c"

Disk Nodes

${one}

Running Nodes

${one}

Versions

${one}: RabbitMQ 3.10.8 on Erlang 25.2.3

Maintenance status

Node: ${one}, status: not under maintenance

Alarms

(none)

Network Partitions

(none)

${listeners}
Feature flags

Flag: quorum_queue, state: enabled
`

const below = (stdout: string, heading: string) => stdout.split(`${heading}\n\n`)[1]?.split('\n\n')[0]

describe('cluster_status with a node that has not reported', () => {
  const members = [node(one), {name: two, type: 'disc', running: true}]
  const mockMembers = () => management().get('/api/nodes').query({columns: columns.nodes}).reply(200, members)

  it('waits for its statistics', async () => {
    useFakeClock()
    mockOverview('3.10.8')
    mockMembers()
    arrange(old, [node(one), node(two, {partitions: [one]})])
    const {stdout} = await run('cluster_status')
    expect(below(stdout, 'Network Partitions')).toBe(`Node ${two} cannot communicate with ${one}`)
  })

  it('reports its partitions and cores as unknown if they never arrive', async () => {
    useFakeClock()
    mockOverview('4.2.5')
    arrange({...old, rabbitmq_version: '4.2.5'}, members)
    mockMembers().persist()
    const {stdout, stderr} = await run('cluster_status')
    expect(below(stdout, 'Network Partitions')).toBe(`(unknown: node ${two} reports no statistics)`)
    expect(stdout).toContain('Total CPU cores available cluster-wide: unknown\n')
    expect(stderr).toContain(`the network partitions of ${two}`)
  })
})

describe('cluster_status without statistics', () => {
  function arrangeWithoutStatistics() {
    mockRefusedChannelLookup()
    mockOverview('4.2.5')
    arrange({...old, rabbitmq_version: '4.2.5', listeners: undefined}, [{name: one, type: 'disc', running: true}])
    management()
      .get('/api/health/checks/alarms')
      .reply(503, {status: 'failed', reason: 'There are alarms', alarms: [{node: one, resource: 'memory'}]})
  }

  it('prints the alarms, and names the setting that hides the rest', async () => {
    arrangeWithoutStatistics()
    const {exitCode, stdout} = await run('cluster_status')
    expect(exitCode).toBe(0)
    expect(stdout).toContain(`Alarms\n\nMemory alarm on node ${one}\n`)
    for (const heading of ['Network Partitions', 'Listeners'])
      expect(stdout).toContain(
        `${heading}\n\n(unknown: statistics are disabled by management_agent.disable_metrics_collector`,
      )
  })

  it('does not claim in JSON that there are no partitions', async () => {
    arrangeWithoutStatistics()
    const {stdout} = await run('cluster_status', '--formatter', 'json')
    expect(JSON.parse(stdout)).toMatchObject({running_nodes: [one], partitions: '', listeners: ''})
  })
})

describe('cluster_status', () => {
  testBrokerCommand({
    argv: ['--url', origin, '-n', one, 'cluster_status'],
    banner: banner.trimEnd(),
    firstRequest: () =>
      management().get('/api/overview').query({columns: 'node,rabbitmq_version', disable_stats: 'true'}),
  })

  for (const [options, stdout] of Object.entries({
    '': banner + plain,
    '-q': plain,
    '-s': plain,
    '--formatter table': banner + plain,
    '--formatter csv': `"${plain.trimEnd().replaceAll('"', '""')}"\n`,
  })) {
    it(`prints all sections with ${options || 'no option'}`, async () => {
      mockOverview()
      arrange()
      const outcome = await run('cluster_status', ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('prints the JSON keys of 3.10.8', async () => {
    mockOverview()
    arrange()
    const {stdout} = await run('diagnostics', 'cluster_status', '--formatter', 'json')
    const shown = (interface_: string, port: number, protocol: string, purpose: string) =>
      `{"interface":"${interface_}","node":"${one}","port":${port},"protocol":"${protocol}","purpose":"${purpose}"}`
    expect(stdout).toBe(
      `{"alarms":[],"cluster_name":"ä/b \\"c\\"","disk_nodes":["${one}"],"feature_flags":[{"desc":"Support","doc_url":"","name":"quorum_queue","stability":"stable","state":"enabled"}],"listeners":{"${one}":[${[
        shown('127.0.0.1', 15672, 'http', 'HTTP API'),
        shown('127.0.0.1', 5552, 'stream', 'stream'),
        shown('[::]', 25672, 'clustering', 'inter-node and CLI tool communication'),
        shown('[::]', 5672, 'amqp', 'AMQP 0-9-1 and AMQP 1.0'),
        shown('127.0.0.1', 5671, 'amqp/ssl', 'AMQP 0-9-1 and AMQP 1.0 over TLS'),
      ]}]},"maintenance_status":{"${one}":"not under maintenance"},"partitions":{},"ram_nodes":[],"running_nodes":["${one}"],"versions":{"${one}":{"erlang_version":"25.2.3","rabbitmq_name":"RabbitMQ","rabbitmq_version":"3.10.8"}}}\n`,
    )
  })

  it('prints an Erlang term without the listener data that the API lacks', async () => {
    mockOverview()
    const extra = node(two, {type: 'ram', partitions: [one], mem_alarm: true, disk_free_alarm: true})
    arrange({...old, listeners: old.listeners.slice(0, 1)}, [node(one), extra], [{...flag, callbacks: ['enable']}])
    const {stdout} = await run('cluster_status', '-q', '--formatter', 'erlang')
    expect(stdout).toMatchInlineSnapshot(`
      "[{nodes,[{disc,[rabbit@one]},{ram,[rabbit@two]}]},
       {running_nodes,[rabbit@one,rabbit@two]},
       {cluster_name,<<"Ã¤/b \\"c\\"">>},
       {partitions,[{rabbit@two,[rabbit@one]}]},
       {alarms,[{rabbit@one,[]},
                {rabbit@two,[{resource_limit,disk,rabbit@two},
                             {resource_limit,memory,rabbit@two}]}]},
       {listeners,[{rabbit@one,[{listener,rabbit@one,amqp,[],
                                          {0,0,0,0,0,0,0,0},
                                          5672,[]}]},
                   {rabbit@two,[]}]},
       {versions,[{rabbit@one,#{<<"erlang_version">> => <<"25.2.3">>,
                                <<"rabbitmq_name">> => <<"RabbitMQ">>,
                                <<"rabbitmq_version">> => <<"3.10.8">>}},
                  {rabbit@two,#{<<"erlang_version">> => <<>>,
                                <<"rabbitmq_name">> => <<"RabbitMQ">>,
                                <<"rabbitmq_version">> => <<"3.10.7">>}}]},
       {maintenance_status,[{rabbit@one,<<"not under maintenance">>},
                            {rabbit@two,<<"unknown">>}]},
       {feature_flags,[[{name,quorum_queue},
                        {desc,<<"Support">>},
                        {doc_url,<<>>},
                        {state,enabled},
                        {stability,stable},
                        {callbacks,[enable]}]]}]
      "
    `)
  })

  describe('of several nodes', () => {
    const unhealthyNodes = [
      node(two, {type: 'ram', mem_alarm: true, disk_free_alarm: true}),
      {name: three, type: 'disc', running: false},
      node(one, {partitions: [three, two], mem_alarm: true}),
    ]
    const gaps = `Warning: the management API does not report whether ${two} is under maintenance.\n`

    it('prints what the API knows, and warns of what it lacks', async () => {
      mockOverview()
      arrange(old, unhealthyNodes)
      const {exitCode, stdout, stderr} = await run('cluster_status')
      expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: gaps})
      for (const [heading, ...lines] of [
        ['Disk Nodes', one, three],
        ['RAM Nodes', two],
        ['Running Nodes', one, two],
        ['Versions', `${one}: RabbitMQ 3.10.8 on Erlang 25.2.3`, `${two}: RabbitMQ 3.10.7 on Erlang `],
        ['Maintenance status', `Node: ${one}, status: not under maintenance`, `Node: ${two}, status: unknown`],
        [
          'Alarms',
          `Memory alarm on node ${one}`,
          `Free disk space alarm on node ${two}`,
          `Memory alarm on node ${two}`,
        ],
        ['Network Partitions', `Node ${one} cannot communicate with ${three}, ${two}`],
      ] as const) {
        expect(below(stdout, heading)).toBe(lines.join('\n'))
      }
      expect(below(stdout, 'Listeners')).not.toContain(three)
    })

    it.each([
      ['rmqctl', false, ' on Erlang '],
      ['rmqctl', true, ''],
      ['rabbitmqctl', true, ' on Erlang '],
    ])('does not warn of the Erlang versions of a healthy cluster: %s, terminal %s', async (program, isTTY, end) => {
      mockOverview()
      arrange(old, [node(one), node(two, {being_drained: false})])
      const {runAs} = withStreams({stdout: {isTTY}, stderr: {isTTY: program === 'rmqctl'}})
      const outcome = await runAs(program, {}, 'cluster_status')
      expect(outcome.stdout).toContain(`${two}: RabbitMQ 3.10.7${end}\n`)
      expect(outcome.stderr).toBe('')
    })

    it('prints the same as JSON, with the same warning', async () => {
      mockOverview()
      arrange(old, unhealthyNodes)
      const {stdout, stderr} = await run('cluster_status', '--formatter', 'json')
      expect(stderr).toBe(gaps)
      expect(JSON.parse(stdout)).toMatchObject({
        alarms: [
          {node: one, resource: 'memory', type: 'resource_limit'},
          {node: two, resource: 'disk', type: 'resource_limit'},
          {node: two, resource: 'memory', type: 'resource_limit'},
        ],
        disk_nodes: [one, three],
        maintenance_status: {[one]: 'not under maintenance', [two]: 'unknown'},
        partitions: {[one]: [three, two]},
        ram_nodes: [two],
        running_nodes: [one, two],
        versions: {[two]: {erlang_version: '', rabbitmq_name: 'RabbitMQ', rabbitmq_version: '3.10.7'}},
      })
    })

    for (const [description, name] of [
      ['stopped', three],
      ['unknown', 'rabbit@elsewhere'],
    ] as const) {
      it(`fails before the banner if the node given by -n is ${description}`, async () => {
        mockOverview()
        management()
          .get('/api/nodes')
          .query({columns: 'name,running', disable_stats: 'true'})
          .reply(200, unhealthyNodes)
        const outcome = await run('--url', origin, '-n', name, 'cluster_status')
        const stderr = `Error: unable to perform an operation on node '${name}': rabbit@one responds at ${origin}, and its cluster has no running node of that name. Start ${name}, use a URL of its cluster, or remove --node.\n`
        expect(outcome).toEqual({exitCode: 69, stdout: '', stderr})
      })
    }

    it('prints the node given by -n if it runs', async () => {
      mockOverview()
      management().get('/api/nodes').query({columns: 'name,running', disable_stats: 'true'}).reply(200, unhealthyNodes)
      arrange(old, unhealthyNodes)
      const {exitCode, stdout} = await run('--url', origin, '-n', two, 'cluster_status')
      expect(exitCode).toBe(0)
      expect(stdout).toMatch(/^Cluster status of node rabbit@two \.\.\.\nBasics\n/)
    })
  })

  describe('of later versions', () => {
    const newer = {...old, rabbitmq_version: '4.0.5', cluster_tags: {region: 'eu', zone: 'a-1'}}
    const nodes = [node(one, {being_drained: false}), node(two, {being_drained: true, processors: 4})]

    it('prints tags, cores and maintenance of every node', async () => {
      mockOverview('4.0.5')
      arrange(newer, nodes)
      const {stdout} = await run('cluster_status')
      expect(below(stdout, 'Basics')).toBe('Cluster name: ä/b "c"\nTotal CPU cores available cluster-wide: 6')
      expect(below(stdout, 'Cluster Tags')).toBe('region: eu\nzone: a-1')
      expect(below(stdout, 'CPU Cores')).toBe(
        `Node: ${one}, available CPU cores: 2\nNode: ${two}, available CPU cores: 4`,
      )
      expect(below(stdout, 'Maintenance status')).toBe(
        `Node: ${one}, status: not under maintenance\nNode: ${two}, status: marked for maintenance`,
      )
      expect(stdout.match(/^[A-Z][A-Za-z ]+(?=\n\n)/gm)).toEqual([
        ...['Basics', 'Cluster Tags', 'Disk Nodes', 'Running Nodes', 'Versions', 'CPU Cores', 'Maintenance status'],
        ...['Alarms', 'Network Partitions', 'Listeners', 'Feature flags'],
      ])
    })

    it('prints tags and cores as JSON', async () => {
      mockOverview('4.0.5')
      arrange(newer, nodes)
      const {stdout} = await run('cluster_status', '--formatter', 'json')
      expect(JSON.parse(stdout)).toMatchObject({
        cluster_tags: [
          ['region', 'eu'],
          ['zone', 'a-1'],
        ],
        cpu_cores: {[one]: 2, [two]: 4},
      })
    })

    it('prints tags as an object with --json', async () => {
      mockOverview('4.0.5')
      arrange(newer, nodes)
      expect(JSON.parse((await run('cluster_status', '--json')).stdout).cluster_tags).toEqual({
        region: 'eu',
        zone: 'a-1',
      })
    })

    it('prints no RAM nodes from 4.3 on', async () => {
      for (const [version, has] of Object.entries({'4.0.5': true, '4.2.11': true, '4.3.0': false, '5.0.0': false})) {
        mockOverview(version)
        arrange({...newer, rabbitmq_version: version}, nodes)
        const {stdout} = await run('cluster_status', '--formatter', 'json')
        expect('ram_nodes' in JSON.parse(stdout), version).toBe(has)
      }
    })

    it('reports that there are no tags', async () => {
      mockOverview('4.0.5')
      arrange({...newer, cluster_tags: {}}, nodes)
      const {stdout} = await run('cluster_status')
      expect(below(stdout, 'Cluster Tags')).toBe('(none)')
    })

    for (const [version, counts] of Object.entries({
      '3.8.9': false,
      '3.10.8': false,
      '3.10.17': false,
      '3.10.18': true,
      '3.11.9': true,
      '4.3.6-rc.1': true,
    })) {
      it(`${counts ? 'prints' : 'does not print'} cores on ${version}`, async () => {
        mockOverview(version)
        arrange({...old, rabbitmq_version: version})
        const {stdout} = await run('cluster_status')
        expect(stdout.includes('CPU Cores')).toBe(counts)
      })
    }
  })

  it('prints no feature flags, and a warning, if the user may not see them', async () => {
    mockOverview()
    arrange(old, [node(one)], 401)
    const {exitCode, stdout, stderr} = await run('cluster_status')
    expect(exitCode).toBe(0)
    expect(stdout).toMatch(/\n\nFeature flags\n\n?$/)
    expect(stderr).toBe('Warning: the management API does not report the feature flags.\n')
  })

  it('warns on a terminal too of missing values that may hide a problem', async () => {
    mockOverview()
    arrange(old, [node(one)], 401)
    const {stderr} = await withStreams({stdout: {isTTY: true}}).run('cluster_status')
    expect(stderr).toBe('Warning: the management API does not report the feature flags.\n')
  })

  it('prints null for what is unknown with --json', async () => {
    mockOverview()
    arrange(old, [node(one), node(two)], 401)
    expect(JSON.parse((await run('cluster_status', '--json')).stdout)).toMatchObject({
      feature_flags: null,
      maintenance_status: {[two]: null},
      versions: {[two]: {erlang_version: null}},
    })
  })

  it('exits with 77 if the user may not see the nodes', async () => {
    mockOverview()
    first().reply(200, old)
    management().get('/api/nodes').query({columns: columns.nodes}).reply(401, {error: 'x', reason: 'Not monitor user'})
    management().get('/api/feature-flags').query(true).reply(401, {error: 'x', reason: 'Not administrator user'})
    const {exitCode, stdout, stderr} = await run('cluster_status')
    expect({exitCode, stdout}).toEqual({exitCode: 77, stdout: banner})
    expect(stderr).toContain('requires the monitoring tag')
  })
})
