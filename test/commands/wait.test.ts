import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'
import {management, mockOverview} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const getOverview = () => management().get('/api/overview').query({columns: 'node', disable_stats: 'true'})

function mockBoot() {
  getOverview().replyWithError(Object.assign(new Error('refused'), {code: 'ECONNREFUSED'}))
  getOverview().times(2).reply(200, {node: 'rabbit@one'})
  management().get('/api/health/checks/ready-to-serve-clients').reply(503, {status: 'failed', reason: 'booting'})
  management().get('/api/health/checks/ready-to-serve-clients').reply(200, {status: 'ok'})
  mockOverview()
}

beforeEach(() => void useFakeClock())

describe('wait', () => {
  it.each(['/nonexistent/pid', '--pid=99999999'])('waits for a node on another machine, given %s', async (arg) => {
    mockBoot()
    const {exitCode, stdout, stderr} = await run('wait', arg)
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: expect.stringContaining('only its API was checked')})
    expect(stdout).toMatch(/are running on node 'rabbit@one'\n$/)
    expect(stdout).not.toMatch(/pid is|OS process/)
  })

  it('waits for the API if --via cannot be used', async () => {
    mockBoot()
    expect(await run('wait', '/nonexistent/pid', '--via', 'ssh {host} {command}')).toMatchObject({exitCode: 0})
  })

  it('fails as soon as the process exits', async () => {
    const kill = vi.spyOn(process, 'kill').mockReturnValueOnce(true).mockReturnValueOnce(true)
    onTestFinished(() => kill.mockRestore())
    getOverview().reply(503).persist()
    expect(await run('wait', '--pid', '99999999')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('process_not_running'),
    })
  })

  it('times out', async () => {
    getOverview().reply(503).persist()
    expect(await run('wait', '-q', '-t', '1', '/nonexistent/pid')).toMatchObject({exitCode: 75, stdout: ''})
  })
})
