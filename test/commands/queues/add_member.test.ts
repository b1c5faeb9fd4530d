import {describe, expect, it} from 'vitest'

import {dryRunMessage, testAction} from '../../helpers/base_commands.ts'
import {management, mockOverview, mockQueueLookup, notFound, specialChars} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const nodes = () => management().get('/api/nodes').query({columns: 'name,running', disable_stats: 'true'})
const all = [
  {name: 'rabbit@one', running: true},
  {name: 'rabbit@two', running: true},
  {name: 'rabbit@three', running: false},
]
const post = (body: Record<string, string> = {node: 'rabbit@two'}, queue = 'orders/invoices') =>
  management().post(`/api/queues/quorum/${queue}/replicas/add`, body)
const argv = ['queues', 'add_member', '-p', 'orders', 'invoices', 'rabbit@two']
const banner = 'Adding a member for queue invoices on node rabbit@two...'

describe('queues add_member', () => {
  testAction({
    argv,
    banner,
    firstRequest: nodes,
    requestsVersion: true,
    arrangeDryRun() {
      nodes().reply(200, all)
      mockOverview()
    },
    arrange() {
      nodes().reply(200, all)
      mockOverview()
      post().reply(204)
    },
  })

  it('adds a replica up to 4.2, and checks the node also in a dry run', async () => {
    nodes().reply(200, all)
    mockOverview('4.2.9')
    const stdout = 'Adding a replica for queue invoices on node rabbit@two...\n'
    expect(await run(...argv, '--dry-run')).toEqual({exitCode: 0, stdout, stderr: dryRunMessage})
    nodes().reply(200, all)
    const elsewhere = await run(...argv.slice(0, -1), 'rabbit@four', '--dry-run')
    expect(elsewhere.exitCode).toBe(64)
    expect(elsewhere.stderr).toMatch(/^Error: node rabbit@four is not a member of the cluster\n/)
  })

  it('accepts any queue in any virtual host', async () => {
    nodes().reply(200, all)
    mockOverview()
    post(undefined, `${specialChars.segment}/${specialChars.segment}`).reply(204)
    const argv = ['queues', 'add_member', '-q', '-p', specialChars.name, specialChars.name, 'rabbit@two']
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  it('sends the membership of the replica', async () => {
    nodes().reply(200, all)
    mockOverview('3.13.0')
    post({node: 'rabbit@two', membership: 'voter'}).reply(204)
    expect(await run(...argv, '-q', '--membership', 'voter')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  it('refuses a membership that 3.12 would ignore', async () => {
    nodes().reply(200, all)
    mockOverview('3.12.14')
    const stderr = 'Error: RabbitMQ 3.12.14 does not have non-voting quorum queue members, added in 3.13.\n'
    expect(await run(...argv, '-q', '--membership', 'voter')).toEqual({exitCode: 69, stdout: '', stderr})
  })

  it('refuses an unknown membership', async () => {
    const {exitCode, stderr} = await run(...argv, '--membership', 'x')
    expect(exitCode).toBe(64)
    expect(stderr).toContain(`Error: "voter status 'x' is not recognised."\n`)
  })

  for (const node of ['rabbit@three', 'rabbit@four']) {
    it(`refuses ${node}, which is not running in the cluster`, async () => {
      nodes().reply(200, all)
      const {exitCode, stdout, stderr} = await run('queues', 'add_member', 'invoices', node)
      expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
      expect(stderr).toMatch(new RegExp(`^Error: node ${node} is not a member of the cluster\nUsage: `))
    })
  }

  const failures = {
    not_quorum_queue: [69, 'Error:\nnot_quorum_queue\n'],
    classic_queue_not_supported: [69, 'Error:\nCannot add members to a classic queue\n'],
    node_not_running: [69, 'Error:\nnode_not_running\n'],
    timeout: [75, 'Error:\ntimeout\n'],
    not_found: [65, "queue 'invoices' was not found in virtual host 'orders'\n"],
  } as const
  for (const [reason, [exitCode, stderr]] of Object.entries(failures)) {
    it(`prints ${reason} as rabbitmq-queues does up to 4.2`, async () => {
      nodes().reply(200, all)
      mockOverview('4.2.9')
      post().reply(503, {error: 'service_unavailable', reason})
      const stdout = 'Adding a replica for queue invoices on node rabbit@two...\n'
      expect(await run(...argv)).toEqual({exitCode, stdout, stderr})
    })
  }

  for (const [type, reason, module] of [
    ['classic', 'classic_queue_not_supported', 'rabbit_classic_queue'],
    ['stream', 'not_quorum_queue', 'rabbit_stream_queue'],
    ['rabbit_mqtt_qos0_queue', 'not_quorum_queue', 'rabbit_mqtt_qos0_queue'],
  ]) {
    it(`prints the Erlang module of a ${type} queue from 4.3 on`, async () => {
      nodes().reply(200, all)
      mockOverview('4.3.0')
      post().reply(503, {error: 'service_unavailable', reason})
      mockQueueLookup('orders/invoices', {type})
      const stderr = `Error:\n{:unsupported, :${module}}\n`
      expect(await run(...argv, '-q')).toEqual({exitCode: 69, stdout: '', stderr})
    })
  }

  it('reports that the queue does not exist', async () => {
    nodes().reply(200, all)
    mockOverview()
    post().reply(404, notFound)
    const stderr = "queue 'invoices' was not found in virtual host 'orders'\n"
    expect(await run(...argv, '-q')).toEqual({exitCode: 65, stdout: '', stderr})
  })

  it('reports that the version cannot change replicas over HTTP', async () => {
    nodes().reply(200, all)
    mockOverview('3.10.8')
    post().reply(405)
    const stderr = 'Error: RabbitMQ 3.10.8 does not have replica management over HTTP, added in 3.11.19.\n'
    expect(await run(...argv, '-q')).toEqual({exitCode: 69, stdout: '', stderr})
  })

  it('reports that the administrator has disabled such changes', async () => {
    nodes().reply(200, all)
    mockOverview()
    const reason = 'Broker settings disallow quorum queue replica operations.'
    post().reply(405, {error: 'method_not_allowed', reason})
    const {exitCode, stderr} = await run(...argv, '-q')
    expect(exitCode).toBe(69)
    expect(stderr).toMatch(/^Error: the broker configuration forbids changes to replicas .*\n$/)
  })
})
