import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../helpers/clock.ts'
import {management, mockNodes, mockOverview, origin} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const members = (...names: string[]) =>
  management()
    .get('/api/nodes')
    .query({columns: 'name', disable_stats: 'true'})
    .reply(
      200,
      names.map((name) => ({name})),
    )
const check = () => management().get('/api/health/checks/node-is-mirror-sync-critical')
const argv = ['upgrade', 'await_online_synchronized_mirror']
const banner = (seconds: number) =>
  `Will wait for a synchronised mirror be online for all classic mirrored queues for ${seconds} seconds...\n`
const errorMessage = 'time is up, no synchronised mirror came online for at least some classic mirrored queues'

beforeEach(() => void useFakeClock())

describe('upgrade await_online_synchronized_mirror', () => {
  it('waits until the mirrors of the node are synchronised', async () => {
    mockOverview('3.10.8')
    members('rabbit@one', 'rabbit@two')
    check().reply(503, {status: 'failed', reason: 'There are queues without synchronised mirrors'})
    check().reply(200, {status: 'ok'})
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: banner(120), stderr: ''})
  })

  it('does not wait on a single node', async () => {
    mockOverview('3.10.8')
    members('rabbit@one')
    const message = 'Target node seems to be the only one in a single node cluster, the command does not apply'
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: `${banner(120)}${message}\n`, stderr: ''})
  })

  it('fails as rabbitmq-upgrade does when the timeout expires', async () => {
    mockOverview('3.10.8')
    members('rabbit@one', 'rabbit@two')
    check().reply(503, {status: 'failed', reason: 'There are queues without synchronised mirrors'}).persist()
    expect(await run(...argv, '-t', '1')).toEqual({
      exitCode: 69,
      stdout: banner(1),
      stderr: `Error:\n${errorMessage}\n`,
    })
  })

  it('reports that the version has no mirrors', async () => {
    mockOverview('4.3.6')
    const {exitCode, stderr} = await run(...argv, '-q')
    expect(exitCode).toBe(69)
    expect(stderr).toMatch(
      /^Error: RabbitMQ 4\.3\.6 cannot mirror classic queues \(3\.13 was the last version with mirroring\)/,
    )
  })
})

it('await_online_synchronized_mirror does not answer for another node than the serving one', async () => {
  mockOverview('3.13.7')
  mockNodes({'rabbit@one': true, 'rabbit@two': true})
  members('rabbit@one', 'rabbit@two')
  expect((await run(...argv, '--url', origin, '-n', 'rabbit@two')).stderr).toContain('only for the serving node')
})
