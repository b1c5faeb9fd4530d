import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../helpers/clock.ts'
import {management, mockOverview, notFound} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const members = (...names: string[]) =>
  management()
    .get('/api/nodes')
    .query({columns: 'name', disable_stats: 'true'})
    .reply(
      200,
      names.map((name) => ({name})),
    )
const check = () => management().get('/api/health/checks/node-is-quorum-critical')
const critical = {status: 'failed', reason: 'There are queues that would lose their quorum'}
const argv = ['upgrade', 'await_online_quorum_plus_one']
const banner = (seconds: number, queues = 'quorum queues and streams') =>
  `Will wait for a quorum + 1 of nodes to be online for all ${queues} for ${seconds} seconds...\n`

beforeEach(() => void useFakeClock())

describe('upgrade await_online_quorum_plus_one', () => {
  it('waits until the node is no longer critical, and prints no progress in a pipe', async () => {
    mockOverview()
    members('rabbit@one', 'rabbit@two')
    check().reply(503, critical)
    check().reply(200, {status: 'ok'})
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: banner(120), stderr: ''})
  })

  it('prints the node and the result as JSON', async () => {
    mockOverview()
    members('rabbit@one', 'rabbit@two')
    check().reply(200, {status: 'ok'})
    const stdout = '{"node":"rabbit@one","result":"ok"}\n'
    expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  const alone = 'Target node seems to be the only one in a single node cluster, the'
  for (const [options, stdout] of Object.entries({
    '': `${banner(120)}${alone} command does not apply\n`,
    '-q': '',
    '-s': '',
    '--formatter json': `{"message":"${alone} check does not apply","result":"ok"}\n`,
  })) {
    it(`does not wait on a single node, with ${options || 'no option'}`, async () => {
      mockOverview()
      members('rabbit@one')
      expect(await run(...argv, ...options.split(' ').filter(Boolean))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  const version4Message =
    'time is up, no quorum + 1 online replicas came online for at least some quorum queues or streams'
  for (const [version, options, stdout, stderr] of [
    ['4.3.6', [], banner(1), `Error:\n${version4Message}\n`],
    ['3.10.8', [], banner(1, 'quorum queues'), `Error:\n${version4Message.replace(' or streams', '')}\n`],
    ['4.3.6', ['--formatter', 'json'], '', `{"message":"${version4Message}","node":"rabbit@one","result":"error"}\n`],
  ] as const) {
    it(`fails as ${version} does when the timeout expires ${options.join(' ')}`, async () => {
      mockOverview(version)
      members('rabbit@one', 'rabbit@two')
      check().reply(503, critical).persist()
      expect(await run(...argv, '-t', '1', ...options)).toEqual({exitCode: 69, stdout, stderr})
    })
  }

  it('refuses -n with a node other than the serving node', async () => {
    mockOverview()
    const nodes = ['rabbit@one', 'rabbit@two'].map((name) => ({name, running: true}))
    management().get('/api/nodes').query({columns: 'name,running', disable_stats: 'true'}).reply(200, nodes)
    members('rabbit@one', 'rabbit@two')
    const stderr =
      'Error: the management API reports the outcome of this health check only for the serving node (rabbit@one): use the URL of rabbit@two.\n'
    const url = ['--url', 'http://localhost:15672', '-n', 'rabbit@two']
    expect(await run(...argv, '-q', ...url)).toEqual({exitCode: 69, stdout: '', stderr})
  })

  it('reports that the version lacks the check', async () => {
    mockOverview('3.8.9')
    members('rabbit@one', 'rabbit@two')
    check().reply(404, notFound)
    const stderr = 'Error: RabbitMQ 3.8.9 does not have health checks in its management API, added in 3.8.10.\n'
    expect(await run(...argv, '-q')).toEqual({exitCode: 69, stdout: '', stderr})
  })

  it('does not wait if the broker refuses the request', async () => {
    mockOverview()
    members('rabbit@one', 'rabbit@two')
    check().reply(401, {error: 'not_authorised', reason: 'Not monitor user'})
    expect(await run(...argv, '-q')).toMatchObject({exitCode: 77, stdout: ''})
  })
})
