import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'
import {management, mockListeners, mockOverview, notFound} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const getOverview = () => management().get('/api/overview').query({columns: 'node', disable_stats: 'true'})
const overview = {node: 'rabbit@one'}
const check = () => management().get('/api/health/checks/ready-to-serve-clients')
const silent = {exitCode: 0, stdout: '', stderr: ''}

beforeEach(() => void useFakeClock())

describe('await_startup', () => {
  it('waits while the broker refuses connections or cannot respond yet', async () => {
    getOverview().replyWithError(Object.assign(new Error('refused'), {code: 'ECONNREFUSED'}))
    getOverview().reply(503)
    getOverview().reply(200, overview)
    check().reply(200, {status: 'ok'})
    expect(await run('await_startup')).toEqual(silent)
  })

  it('waits until the node accepts clients', async () => {
    getOverview().times(2).reply(200, overview)
    check().reply(503, {status: 'failed', reason: 'booting'})
    check().reply(200, {status: 'ok'})
    expect(await run('await_startup')).toEqual(silent)
  })

  it('waits for a client listener in the overview if the version has no health checks', async () => {
    getOverview().times(2).reply(200, overview)
    check().times(2).reply(404, notFound)
    management().get('/api/health/checks/protocol-listener/amqp').times(2).reply(404, notFound)
    mockOverview('3.8.9')
    for (const protocol of ['https', 'mqtt']) mockListeners([{node: 'rabbit@one', protocol}])
    expect(await run('await_startup')).toEqual(silent)
  })

  it.each(['amqp/ssl', 'http/web-mqtt', 'https/web-stomp'])(
    'waits for %s without a readiness check',
    async (protocol) => {
      getOverview().times(2).reply(200, {node: 'rabbit@one'})
      check().times(2).reply(404, notFound)
      mockOverview('4.0.5')
      for (const protocols of [
        ['http', 'http/prometheus', 'clustering'],
        ['http', protocol],
      ])
        management()
          .get('/api/health/checks/protocol-listener/amqp')
          .reply(503, {status: 'failed', reason: 'No active listener', protocols})
      expect(await run('await_startup')).toEqual(silent)
    },
  )

  it('checks once with -t 0, and fails if the node has not started', async () => {
    getOverview().reply(200, overview)
    check().reply(200, {status: 'ok'})
    expect(await run('await_startup', '-t', '0')).toEqual(silent)

    getOverview().reply(200, overview)
    check().reply(503, {status: 'failed', reason: 'booting'})
    expect(await run('await_startup', '-t', '0')).toEqual({
      exitCode: 75,
      stdout: '',
      stderr:
        'Error: operation await_startup on http://localhost:15672 timed out. Timeout value used: 0\nThe node is still booting.\n',
    })
  })

  it('waits until another node runs', async () => {
    getOverview().times(2).reply(200, overview)
    for (const running of [false, true])
      management()
        .get('/api/nodes')
        .query({columns: 'name,running', disable_stats: 'true'})
        .reply(200, [{name: 'rabbit@two', running}])
    expect(await run('await_startup', '--url', 'http://localhost:15672', '-n', 'rabbit@two')).toEqual(silent)
  })

  it('prints the node and the result as JSON', async () => {
    getOverview().reply(200, overview)
    check().reply(200, {status: 'ok'})
    mockOverview()
    const stdout = '{"node":"rabbit@one","result":"ok"}\n'
    expect(await run('await_startup', '--formatter', 'json')).toEqual({...silent, stdout})
  })

  it('fails when the timeout expires', async () => {
    getOverview().reply(503).persist()
    const stderr =
      'Error: operation await_startup on http://localhost:15672 timed out. Timeout value used: 1\nhttp://localhost:15672 returned 503 for GET /api/overview.\n'
    expect(await run('await_startup', '-t', '1')).toEqual({exitCode: 75, stdout: '', stderr})
  })

  it('does not wait if the broker refuses the credentials', async () => {
    getOverview().reply(401, {error: 'not_authorised', reason: 'Login failed'})
    expect(await run('await_startup')).toMatchObject({exitCode: 77, stdout: ''})
  })

  it('sends no request in a dry run', async () => {
    expect(await run('await_startup', '--dry-run')).toEqual(silent)
  })
})
