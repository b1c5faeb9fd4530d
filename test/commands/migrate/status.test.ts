import {describe, expect, it} from 'vitest'
import {parse as parseYaml} from 'yaml'

import {useFakeClock} from '../../helpers/clock.ts'
import {createMigrationShovel, mockClusters, recordWrites, runMigrate} from '../../helpers/migration.ts'

const createStatus = (queue: string, state: object) => ({
  vhost: '/',
  name: `rmqctl-migrate-${queue}`,
  node: 'n',
  ...state,
})

describe('migrate status', () => {
  it('shows the active cluster of each queue, its messages, and the clients that are still on the old cluster', async () => {
    useFakeClock()
    const connection = {type: 'network', vhost: '/', user: 'web', peer_host: '10.0.0.1'}
    mockClusters({
      blue: {
        '/api/queues/%2F': [{vhost: '/', name: 'a', type: 'classic', messages: 3}],
        '/api/connections': [
          {...connection, name: '10.0.0.1:5 -> 10.0.0.9:5672', user_provided_name: 'shop'},
          {...connection, name: '10.0.0.2:5 -> 10.0.0.9:5672', user_provided_name: 'Shovel rmqctl-migrate-a'},
        ],
      },
      green: {
        '/api/parameters': [createMigrationShovel('a', 'new'), createMigrationShovel('b', 'old')],
        '/api/shovels': ['a', 'b'].map((name) => createStatus(name, {state: 'running'})),
        '/api/queues/%2F': [{vhost: '/', name: 'b', type: 'quorum', messages: 7}],
      },
    })
    expect(await runMigrate('status')).toEqual({
      exitCode: 0,
      stdout: 'vhost\tname\tactive\told\tnew\n/\ta\tnew\t3\t\n/\tb\told\t\t7\n',
      stderr: '1 of 2 queues active on the new cluster.\nStill on http://blue:15672: shop (user web, 10.0.0.1:5)\n',
    })
  })

  it.each([
    [
      '{shutdown,{server_initiated_close,406,\n  <<"PRECONDITION_FAILED - message size 17825792 is larger than configured max size 16777216">>}}',
      'a message of 17825792 bytes exceeds the max_message_size of 16 MiB',
    ],
    ['{noproc,{gen_server,call,[<0.2407.0>,next_publish_seqno,130000]}}', 'exceeds its max_message_size of 16 MiB'],
    [
      'PRECONDITION_FAILED - message size 17825792 is larger than configured max size 16777216',
      'a message of 17825792 bytes exceeds the max_message_size of 16 MiB',
    ],
    [
      'internal error, see the node log',
      'see the node log. One cause is a message above the max_message_size of 16 MiB',
    ],
    ['{badmatch,<<"NOT_FOUND - hunter2">>}', 'are not being forwarded: {badmatch,….'],
    ['{{badmatch,<<"hunter2">>},[]}', 'are not being forwarded: {{badmatch,….'],
    ['failed to connect to source', 'are not being forwarded: failed to connect to source.'],
  ])('explains a shovel that has terminated with %s', async (reason, explanation) => {
    mockClusters({
      blue: {'/api/queues/%2F': [{vhost: '/', name: 'a', type: 'classic', messages: 3}]},
      green: {
        '/api/parameters': [createMigrationShovel('a', 'new')],
        '/api/shovels': [createStatus('a', {state: 'terminated', reason})],
      },
    })
    expect((await runMigrate('status')).stderr).toContain(explanation)
  })

  it.each([
    ['json', JSON.parse],
    ['yaml', (text: string) => parseYaml(text)],
  ])('includes the blocked transfers and every remaining client in %s', async (formatter, parse) => {
    const hosts = Array.from({length: 16}, (_, index) => `10.0.0.${index}`)
    mockClusters({
      blue: {
        '/api/queues/%2F': [
          {vhost: '/', name: 'a', type: 'classic', messages: 3},
          {vhost: '/', name: 'b', type: 'classic', state: 'down'},
        ],
        '/api/connections': hosts.map((host) => ({vhost: '/', user: 'web', peer_host: host, name: `${host}:5`})),
      },
      green: {
        '/api/parameters': ['a', 'b'].map((name) => createMigrationShovel(name, 'new')),
        '/api/shovels': [
          createStatus('a', {state: 'running'}),
          createStatus('b', {state: 'terminated', reason: 'failed to connect to source'}),
        ],
      },
    })
    expect(parse((await runMigrate('status', '--formatter', formatter)).stdout)).toEqual({
      queues: [
        {vhost: '/', name: 'a', active: 'new', old: 3, new: null},
        {vhost: '/', name: 'b', active: 'new', old: 'unknown', new: null},
      ],
      blocked_transfers: [{vhost: '/', name: 'b', state: 'blocked', reason: 'failed to connect to source'}],
      remaining_clients: hosts.map((host) => ({name: '', product: '', user: 'web', host, connections: [`${host}:5`]})),
      missing_bindings: 0,
    })
  })

  it.each([
    ['blocked', [{name: 'a', state: 'blocked', reason: 'a resource alarm on the new cluster blocks the shovel'}]],
    ['flow', []],
  ])('tells an alarm from flow control for a shovel in the state %s', async (state, expected) => {
    useFakeClock()
    mockClusters({
      blue: {'/api/queues/%2F': [{vhost: '/', name: 'a', type: 'classic', messages: 3}]},
      green: {'/api/parameters': [createMigrationShovel('a', 'new')], '/api/shovels': [createStatus('a', {state})]},
    })
    const {stdout} = await runMigrate('status', '--formatter', 'json')
    expect(JSON.parse(stdout).blocked_transfers).toMatchObject(expected)
  })

  it('has empty lists in JSON if nothing remains', async () => {
    mockClusters({blue: {}, green: {}})
    const {stdout} = await runMigrate('status', '--formatter', 'json')
    expect(JSON.parse(stdout)).toEqual({queues: [], blocked_transfers: [], remaining_clients: [], missing_bindings: 0})
  })

  it('prints no JSON if the clients cannot be listed', async () => {
    mockClusters({blue: {}, green: {}})
    recordWrites((request) => (request === 'blue GET /connections' ? 403 : undefined))
    expect(await runMigrate('status', '--formatter', 'json')).toMatchObject({exitCode: 77, stdout: ''})
  })

  it('reports a binding that was added to the old cluster since the start', async () => {
    const both = {
      '/api/vhosts': [{name: '/'}],
      '/api/exchanges/%2F': [{name: 'amq.direct', type: 'direct', durable: true, arguments: {}}],
      '/api/queues/%2F': [{vhost: '/', name: 'a', type: 'classic', durable: true, arguments: {}, messages: 0}],
    }
    const made = [
      {vhost: '/', source: 'amq.direct', destination: 'a', destination_type: 'queue', routing_key: 'k', arguments: {}},
    ]
    mockClusters({blue: {...both, '/api/exchanges/%2F/amq.direct/bindings/source': made}, green: both})
    const {stdout, stderr} = await runMigrate('status', '--formatter', 'json')
    expect(JSON.parse(stdout).missing_bindings).toBe(1)
    expect(stderr).toContain('The new cluster lacks 1 binding of http://blue:15672')
  })
})
