import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'
import {management, mockOverview, notFound} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const alarms = (status: number) =>
  management()
    .get('/api/health/checks/alarms')
    .reply(status, status === 200 ? {status: 'ok'} : {status: 'failed', reason: 'There are alarms'})

beforeEach(() => void useFakeClock())

describe('await', () => {
  it('retries a check until it passes, and prints only its last output', async () => {
    mockOverview('4.3.6', 2)
    alarms(503)
    const api = alarms(200)
    const {exitCode, stdout, stderr} = await run('await', 'diagnostics', 'check_alarms')
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
    expect(stdout).toMatch(/reported no alarms/)
    expect(stdout).not.toContain('There are alarms')
    api.done()
  })

  it('retries authenticate_user while the broker is unavailable, but not with a wrong password', async () => {
    management().get('/api/whoami').reply(503)
    management().get('/api/whoami').reply(401, {error: 'not_authorized', reason: 'Not_Authorized'})
    expect(await run('await', '-t', '5', 'authenticate_user', 'alice', 's3cret')).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining('invalid credentials'),
    })
  })

  it('exits with 75 when the timeout expires, and explains why', async () => {
    const api = management().persist()
    api.get('/api/overview').query(true).reply(200, {node: 'rabbit@one', rabbitmq_version: '4.3.6'})
    api.get('/api/queues/%2F/q').query(true).reply(404, notFound)
    expect(await run('await', '-t', '1', 'check_queue', 'q')).toEqual({
      exitCode: 75,
      stdout: '',
      stderr: "Error: check_queue did not pass within 1 second: there is no queue 'q' in vhost '/'.\n",
    })
  })

  describe('with a condition on a count, which may be five seconds old', () => {
    /** Mocks a queue whose count depends on the seconds since now. Returns a function that reads these seconds. */
    function queueWith(messagesAt: (seconds: number) => number) {
      const start = Date.now()
      const elapsed = () => (Date.now() - start) / 1000
      const api = management().persist()
      api.get('/api/overview').query(true).reply(200, {node: 'rabbit@one', rabbitmq_version: '4.3.6'})
      const queue = {vhost: '/', name: 'q', type: 'classic', state: 'running'}
      api
        .get('/api/queues/%2F/q')
        .query(true)
        .reply(200, () => ({...queue, messages: messagesAt(elapsed())}))
      return elapsed
    }

    it.each([
      ['six seconds after it first passes', (seconds: number) => (seconds < 2 ? 1 : 0), 8],
      ['six seconds after it last failed', (seconds: number) => (seconds === 5 ? 1 : 0), 11.5],
    ])('ends %s', async (_, messagesAt, end) => {
      const elapsed = queueWith(messagesAt)
      expect(await run('await', 'check_queue', 'q', 'messages=0')).toMatchObject({exitCode: 0, stderr: ''})
      expect(elapsed()).toBe(end)
    })

    it('exits with 75 if the timeout is shorter', async () => {
      queueWith(() => 0)
      expect(await run('await', '-t', '3', 'check_queue', 'q', 'messages=0')).toMatchObject({
        exitCode: 75,
        stderr: expect.stringContaining('it did not keep passing long enough'),
      })
    })

    it('does not wait for other conditions', async () => {
      const elapsed = queueWith(() => 0)
      expect(await run('await', 'check_queue', 'q', 'state=running')).toMatchObject({exitCode: 0})
      expect(elapsed()).toBe(0)
    })
  })

  it('exits immediately if the user lacks permission', async () => {
    management().get('/api/overview').query(true).reply(401, {error: 'not_authorized', reason: 'Login failed'})
    expect(await run('await', 'check_queue', 'q')).toMatchObject({exitCode: 77, stdout: ''})
  })

  for (const [argv, reason] of [
    [['delete_queue', 'q'], 'await supports only checks and lists, not delete_queue'],
    [['config', 'remove', 'prod'], 'await supports only checks and lists'],
    [['await', 'check_queue', 'q'], 'await supports only checks and lists'],
    [['check_queue'], 'not enough arguments.'],
    [['check_queues', 'q'], "unknown command 'check_queues'"],
    [[], 'not enough arguments.'],
  ] as const) {
    it(`refuses ${argv.join(' ') || 'no command'}, without a request`, async () => {
      const {exitCode, stdout, stderr} = await run('await', ...argv)
      expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
      expect(stderr).toContain(reason)
    })
  }
})
