import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'
import {management, mockOverview} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const nodes = (...running: boolean[]) =>
  management()
    .get('/api/nodes')
    .query({columns: 'name,running', disable_stats: 'true'})
    .reply(
      200,
      running.map((running, i) => ({name: `rabbit@${i}`, running})),
    )
const banner = (count: string, seconds: number) =>
  `Will wait for at least ${count} nodes to join the cluster of rabbit@one. Timeout: ${seconds} seconds.\n`

beforeEach(() => void useFakeClock())

describe('await_online_nodes', () => {
  it('waits until enough nodes are running, and prints no progress in a pipe', async () => {
    mockOverview()
    nodes(true, false, false)
    nodes(true, true, false)
    expect(await run('await_online_nodes', '2')).toEqual({exitCode: 0, stdout: banner('2', 300), stderr: ''})
  })

  for (const [options, stdout] of Object.entries({
    '-q': '',
    '-s': '',
    '--formatter json': '{"node":"rabbit@one","result":"ok"}\n',
  })) {
    it(`prints ${stdout || 'nothing'} with ${options}`, async () => {
      mockOverview()
      nodes(true)
      expect(await run('await_online_nodes', '1', ...options.split(' '))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  for (const count of ['+2', '2.9', '2x']) {
    it(`reads ${count} as 2, as rabbitmqctl does`, async () => {
      mockOverview()
      nodes(true, true)
      expect(await run('await_online_nodes', count)).toEqual({exitCode: 0, stdout: banner(count, 300), stderr: ''})
    })
  }

  for (const count of ['0', '-1', 'abc', '']) {
    it(`refuses ${JSON.stringify(count)}`, async () => {
      const {exitCode, stderr} = await run('await_online_nodes', '--', count)
      expect(exitCode).toBe(65)
      expect(stderr).toMatch(/^Error: Bad argument: Argument must be a positive integer\n/)
    })
  }

  it('fails when the timeout expires', async () => {
    mockOverview()
    nodes(true).persist()
    const stderr = "Error:\nError: timed out while waiting. Not enough nodes joined rabbit@one's cluster.\n"
    expect(await run('await_online_nodes', '-t', '1', '2')).toEqual({exitCode: 70, stdout: banner('2', 1), stderr})
  })

  it('does not wait if the broker refuses the request', async () => {
    mockOverview()
    const refusal = {error: 'not_authorised', reason: 'Not monitor user'}
    management().get('/api/nodes').query({columns: 'name,running', disable_stats: 'true'}).reply(401, refusal)
    expect(await run('await_online_nodes', '-q', '2')).toMatchObject({exitCode: 77, stdout: ''})
  })
})
