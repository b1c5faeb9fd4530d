import {describe, expect, it} from 'vitest'
import {testAction, testSelection} from '../helpers/base_commands.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {
  grantAdvice,
  hiddenVhostError,
  management,
  mockMissingQueue,
  mockOverview,
  mockOwnEntry,
  mockWhoami,
  notFound,
  specialChars,
} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const purge = (vhost = 'orders', name = 'q') => management().delete(`/api/queues/${vhost}/${name}/contents`)
const banner = "Purging queue 'q' in vhost 'orders' ...\n"
const argv = ['purge_queue', '-p', 'orders', 'q']

describe('purge_queue', () => {
  testAction({
    argv,
    banner: banner.trimEnd(),
    firstRequest: () => purge(),
    arrange: () => purge().reply(204),
  })

  it.each([
    [
      '^billing',
      `Someone has limited user 'guest' in this virtual host, perhaps on purpose. ${grantAdvice("'.*' '.*' '^billing|^(q)$'")}`,
    ],
    ['.*', ''],
  ])('suggests permissions only if they could cure a refusal: the read pattern is %s', async (read, advice) => {
    purge('orders').twice().reply(401, {error: 'not_authorised', reason: 'Access refused.'})
    mockOwnEntry({configure: '.*', write: '.*', read})
    mockWhoami(['administrator'])
    const outcome = await run('purge_queue', '-p', 'orders', 'q')
    expect([outcome.exitCode, outcome.stderr.split('Access refused.\n')[1]]).toEqual([77, advice])
  })

  it('quotes names for the shell in its advice', async () => {
    purge("it's%20%24").twice().reply(401, {error: 'not_authorised', reason: 'Access refused.'})
    mockOwnEntry({}, "it's%20%24")
    mockWhoami(['administrator'])
    const {exitCode, stderr} = await run('purge_queue', '-p', "it's $", 'q')
    expect(exitCode).toBe(77)
    expect(stderr).toContain(`set_permissions -p 'it'\\''s $' guest '^$' '^$' '^(q)$'\n`)
  })

  it('does not advise set_permissions to a user of another backend', async () => {
    purge().reply(401, {error: 'not_authorised', reason: 'User not authorised to access virtual host'})
    management()
      .get('/api/whoami')
      .reply(200, {name: 'ada', tags: ['management'], is_internal_user: false})
    const {stderr} = await run(...argv)
    expect(stderr).toMatch(/\nGive user 'ada' permissions in vhost 'orders' in its authorisation backend, .*\n$/)
  })

  it('gives no such advice if the password is wrong', async () => {
    useFakeClock()
    purge().reply(401, {error: 'not_authorised', reason: 'Login failed'})
    management().get('/api/whoami').reply(401, {error: 'not_authorised', reason: 'Login failed'})
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(77)
    expect(stderr).not.toContain('set_permissions')
  })

  it('encodes special characters in names', async () => {
    purge(specialChars.segment, specialChars.segment).reply(204)
    expect(await run('purge_queue', '-p', specialChars.name, specialChars.name)).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
  })

  for (const [version, exitCode, stderr] of [
    ['3.10.8', 69, 'Error:\nnot_found\n'],
    ['4.0.5', 65, 'Object (queue, stream, exchange, etc) was not found\n'],
  ] as const) {
    it(`fails for an unknown queue as ${version} does, with any formatter`, async () => {
      for (const options of [[], ['--formatter', 'json']]) {
        purge().reply(404, notFound)
        mockMissingQueue('orders', 'q')
        mockOverview(version)
        const outcome = await run(...argv, ...options)
        expect(outcome).toEqual({exitCode, stdout: options.length > 0 ? '' : banner, stderr})
      }
    })

    it(`fails for an unknown vhost as ${version} does`, async () => {
      purge().reply(404, notFound)
      mockMissingQueue('orders', 'q', 404)
      mockWhoami(['administrator'])
      mockOverview(version)
      expect(await run(...argv)).toEqual({exitCode, stdout: banner, stderr})
    })
  }

  it('exits with 77 when the user cannot see the vhost', async () => {
    purge().reply(404, notFound)
    mockMissingQueue('orders', 'q', 404)
    mockWhoami(['management'])
    expect(await run(...argv)).toEqual({exitCode: 77, stdout: banner, stderr: hiddenVhostError})
  })

  it('fails for a stream', async () => {
    const reason = "queue.purge not supported by stream queues queue 'q' in vhost 'orders'"
    purge().reply(400, {error: 'bad_request', reason})
    expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr: 'Error:\nnot_supported\n'})
  })

  it('explains why it cannot reach a queue that is exclusive to another connection', async () => {
    const reason = "cannot obtain exclusive access to locked queue 'q' in vhost 'orders'."
    purge().reply(400, {error: 'bad_request', reason})
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(65)
    expect(stderr).toContain(reason)
  })

  it('refuses a name with a newline, for which the broker would use another queue', async () => {
    const {exitCode, stderr} = await run('purge_queue', '-p', 'orders', 'a\nb')
    expect(exitCode).toBe(65)
    expect(stderr).toContain(
      'Error: "a\\nb" cannot be addressed over the management API: the broker would strip the newlines',
    )
  })

  testSelection({
    argv: ['purge_queue', '-p', 'orders'],
    pluralNoun: 'queues',
    pastParticiple: 'purged',
    list: (names) => {
      const columns = 'name,type,exclusive,messages,state,node,members,online'
      const query = {columns, disable_stats: 'true', enable_queue_totals: 'true', sort: ''}
      const queues = names.map((name) => ({name, type: 'classic', messages: 3}))
      management().get('/api/queues/orders').query(query).reply(200, queues)
    },
    remove: (name) => purge('orders', name),
  })
})
