import {describe, expect, it, onTestFinished, vi} from 'vitest'

import {skipRetryDelays} from '../helpers/clock.ts'
import {management, mockOverview, mockWhoami, notFound, origin} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const get = (below = '') => management().get(`/api/federation-links${below}`)
/** Mocks the list of links, and the user as an administrator. */
function mockLinks(links: object[], below = '') {
  get(below).reply(200, links)
  mockWhoami(['administrator'])
}
const banner = 'Listing federation links on node rabbit@one...\n'

const link = {
  node: 'rabbit@one',
  vhost: '/',
  type: 'exchange',
  exchange: 'x',
  upstream_exchange: 'x up',
  upstream: 'up',
  id: '5c470aa2',
  status: 'running',
  local_connection: '<rabbit@one.1.2.0>',
  uri: 'amqp://there',
  timestamp: '2026-11-22 9:05:07',
  local_channel: {name: '<rabbit@one.1.2.0> (1)'},
}
const broken = {
  node: 'rabbit@one',
  vhost: '/',
  type: 'queue',
  queue: 'q ä',
  upstream_queue: 'q ä',
  upstream: 'down',
  id: 'f340f264',
  status: 'error',
  error: 'econnrefused',
  consumer_tag: 'federation-link-down',
  uri: 'amqp://127.0.0.1:1',
  timestamp: '2026-11-22 14:26:19',
}
const brokenTerm = `[#{consumer_tag => <<"federation-link-down">>,error => econnrefused,
   exchange => <<>>,id => <<"f340f264">>,
   last_changed => <<"2026-11-22 14:26:19">>,local_connection => <<>>,
   queue => <<"q Ã¤">>,status => error,type => queue,upstream => <<"down">>,
   upstream_exchange => <<>>,upstream_queue => <<"q Ã¤">>,
   uri => <<"amqp://127.0.0.1:1">>,vhost => <<"/">>}]\n`

describe('federation_status', () => {
  it('prints null for missing values with --json', async () => {
    mockOverview()
    mockLinks([link])
    expect(JSON.parse((await run('federation_status', '--json')).stdout)).toMatchObject([{queue: null, error: null}])
  })

  it('prints the links as Erlang', async () => {
    mockOverview()
    mockLinks([broken, link])
    expect(await run('federation_status')).toEqual({
      exitCode: 0,
      stdout: `${banner}[#{error => <<>>,exchange => <<"x">>,id => <<"5c470aa2">>,
   last_changed => <<"2026-11-22 09:05:07">>,
   local_connection => <<"<rabbit@one.1.2.0>">>,queue => <<>>,
   status => running,type => exchange,upstream => <<"up">>,
   upstream_exchange => <<"x up">>,upstream_queue => <<>>,
   uri => <<"amqp://there">>,vhost => <<"/">>},
 ${brokenTerm.slice(1)}`,
      stderr: '',
    })
  })

  it('prints links that are down', async () => {
    mockOverview()
    mockLinks([broken], '/state/down/')
    expect(await run('federation_status', '--only-down')).toEqual({
      exitCode: 0,
      stdout: `Listing federation links which are down on node rabbit@one...\n${brokenTerm}`,
      stderr: '',
    })
  })

  it('prints JSON', async () => {
    mockOverview()
    mockLinks([{...broken, error: '{auth_failure,"no"}'}])
    expect(await run('federation_status', '--formatter', 'json')).toEqual({
      exitCode: 0,
      stdout:
        '[\n{"consumer_tag":"federation-link-down","error":"{auth_failure,\\"no\\"}","exchange":"","id":"f340f264","last_changed":"2026-11-22 14:26:19","local_connection":"","queue":"q ä","status":"error","type":"queue","upstream":"down","upstream_exchange":"","upstream_queue":"q ä","uri":"amqp://127.0.0.1:1","vhost":"/"}\n]\n',
      stderr: '',
    })
  })

  it('prints the links of another running node', async () => {
    mockOverview()
    management()
      .get('/api/nodes')
      .query({columns: 'name,running', disable_stats: 'true'})
      .reply(200, [{name: 'rabbit@two', running: true}])
    mockLinks([link, {...broken, node: 'rabbit@two'}])
    const outcome = await run('-q', 'federation_status', '--url', origin, '-n', 'rabbit@two')
    expect(outcome).toEqual({exitCode: 0, stdout: brokenTerm, stderr: ''})
  })

  for (const [options, stdout] of Object.entries({
    '': `${banner}[]\n`,
    '-q': '[]\n',
    'surplus arguments': `${banner}[]\n`,
    '--formatter table': banner,
    '--formatter json': '[\n]\n',
  })) {
    it(`prints no links with ${options || 'no option'}`, async () => {
      mockOverview()
      mockLinks([])
      const outcome = await run('federation_status', ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('does not wait for a retry beyond --timeout', async () => {
    skipRetryDelays()
    mockOverview()
    get()
      .times(2)
      .reply(() => {
        vi.advanceTimersByTime(450)
        return [500, '']
      })
    const now = vi.spyOn(performance, 'now').mockImplementation(() => Date.now())
    onTestFinished(() => now.mockRestore())
    mockLinks([])
    await run('federation_status', '--timeout', '1')
    const delays = vi.mocked(setTimeout).mock.calls.map(([, ms]) => ms)
    expect(delays).toEqual(expect.arrayContaining([250, 100]))
    expect(delays).not.toContain(500)
  })

  it('retries if the request fails because a link is starting', async () => {
    skipRetryDelays()
    mockOverview()
    get().times(2).reply(500, '')
    mockLinks([broken])
    expect(await run('-q', 'federation_status')).toEqual({exitCode: 0, stdout: brokenTerm, stderr: ''})
  })

  for (const [status, exitCode, text] of [
    [404, 69, 'Error: the broker does not list federation links: enable its plugin rabbitmq_federation_management.\n'],
    [401, 77, 'does not let the user "guest"'],
  ] as const) {
    it(`exits with ${exitCode} when the broker returns ${status}`, async () => {
      mockOverview()
      get().reply(status, notFound)
      const outcome = await run('federation_status')
      expect(outcome.exitCode).toBe(exitCode)
      expect(outcome.stderr).toContain(text)
    })
  }

  it.each([
    [
      ['/', 'a'],
      "Error: the list omits vhost 'a', in which user 'guest' has no permissions.\nAn entry without rights is enough. To set one as an administrator, run: rmqctl set_permissions -p a guest '^$' '^$' '^$'\n",
    ],
    [['/'], ''],
  ])('tells a monitoring user of / what the list omits of %j', async (names, stderr) => {
    mockOverview()
    get().reply(200, [])
    mockWhoami(['monitoring'])
    management()
      .get('/api/vhosts')
      .query(true)
      .reply(
        200,
        names.map((name) => ({name})),
      )
    management()
      .get('/api/exchanges')
      .query(true)
      .reply(200, [{vhost: '/'}])
    expect(await run('-q', 'federation_status')).toMatchObject({exitCode: stderr ? 3 : 0, stderr})
  })
})
