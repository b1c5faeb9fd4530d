import {describe, expect, it} from 'vitest'
import {testAction} from '../../helpers/base_commands.ts'
import {management, mockMissingQueue, mockOverview, mockWhoami, specialChars} from '../../helpers/management.ts'
import {removeDefaultMocks} from '../../helpers/network.ts'
import {run} from '../../helpers/run.ts'

const argv = ['streams', 'set_stream_retention_policy', 's', '7D']
const banner = 'Setting retention policy of stream queue s to 7D ...'
const get = (name = 's', vhost = '%2F') =>
  management().get(`/api/queues/${vhost}/${name}`).query({columns: 'type,arguments,policy', disable_stats: 'true'})

/** Mocks a stream, and the policy `p` if `policy` gives its definition. */
function mockStream({policy, ...queue}: {arguments?: object; policy?: object} = {}, name = 's', vhost = '%2F') {
  mockOverview('4.2.5')
  const policies = policy
    ? [{vhost: '/', name: 'p', pattern: '', 'apply-to': 'queues', priority: 0, definition: policy}]
    : []
  management().get(`/api/policies/${vhost}`).reply(200, policies)
  management().get(`/api/operator-policies/${vhost}`).reply(200, [])
  return get(name, vhost).reply(200, {type: 'stream', arguments: {}, ...queue})
}

const reason = 'Error: the management API can set the retention of a stream only with a policy: '
function missing(status: number) {
  // The default mock of the listing would take precedence.
  removeDefaultMocks()
  management().get('/api/whoami%2F').optionally().reply(400, '', {vary: 'origin'})
  management().get('/api/whoami%252F').optionally().reply(404)
  mockMissingQueue('%2F', 's', status)
}

describe('set_stream_retention_policy', () => {
  testAction({
    argv,
    banner,
    firstRequest: get,
    requestsVersion: true,
    arrange: () => mockStream({arguments: {'x-max-age': '7D'}}),
  })

  for (const [age, queue] of Object.entries({
    '168h': {arguments: {'x-max-age': '7D'}},
    '7D': {arguments: {'x-max-age': '1D'}, policy: {'max-age': '7D'}},
    '1M': {policy: {'max-age': '30D'}},
    '1Y': {policy: {'max-age': '365D'}},
    '60m': {policy: {'max-age': '3600s'}},
  })) {
    it(`succeeds for ${age} if the stream has ${JSON.stringify(queue)}`, async () => {
      mockStream(queue)
      expect(await run(...argv.slice(0, 3), age, '-q')).toEqual({exitCode: 0, stdout: '', stderr: ''})
    })
  }

  for (const queue of [{}, {arguments: {'x-max-age': '6D'}}]) {
    it(`names the policy to set if none is in effect, for a stream with ${JSON.stringify(queue)}`, async () => {
      mockStream(queue)
      expect(await run(...argv)).toEqual({
        exitCode: 69,
        stdout: `${banner}\n`,
        stderr: `${reason}to create one, run: rmqctl set_policy --apply-to queues -p '/' 's-retention' '^s$' '{"max-age":"7D"}'\n`,
      })
    })
  }

  it('quotes that policy for a shell, and escapes its pattern', async () => {
    mockStream({}, specialChars.segment, specialChars.segment)
    const name = ['-p', specialChars.name, specialChars.name]
    const {stderr} = await run('streams', 'set_stream_retention_policy', ...name, '7D')
    expect(stderr).toContain(
      `-p '${specialChars.name}' '${specialChars.name}-retention' '^ä/b "c" #1\\?&%2F$' '{"max-age"`,
    )
    mockStream({}, "it's")
    const quoted = await run('streams', 'set_stream_retention_policy', "it's", '7D')
    expect(quoted.stderr).toContain(` 'it'\\''s-retention' '^it'\\''s$' `)
  })

  it('names the effective policy instead of replacing it', async () => {
    mockStream({policy: {'max-age': '6D'}})
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(69)
    expect(stderr).toBe(`${reason}set "max-age" to "7D" in the policy 'p', which applies to it.\n`)
  })

  for (const age of ['', 'foo', '0s', '000D', '5W', '5', '-1D', '1.5h', '7d', '7 D', '٣D']) {
    it(`refuses the age ${JSON.stringify(age)} before any request`, async () => {
      const outcome = await run('streams', 'set_stream_retention_policy', '-q', '--', 's', age)
      expect(outcome).toEqual({exitCode: 69, stdout: '', stderr: 'Error:\ninvalid_max_age\n'})
    })
  }

  it('reports that a queue is not a stream', async () => {
    get().reply(200, {type: 'classic', arguments: {}})
    const {exitCode, stderr} = await run(...argv)
    expect({exitCode, stderr}).toEqual({
      exitCode: 69,
      stderr: "Error: queue 's' is not a stream: retention applies only to streams.\n",
    })
  })

  for (const [version, exitCode, stderr] of [
    ['3.10.8', 69, 'Error:\nnot_found\n'],
    ['4.3.6', 65, 'Object (queue, stream, exchange, etc) was not found\n'],
  ] as const) {
    for (const status of [200, 404]) {
      it(`fails for an unknown stream on ${version}, if the virtual host request returns ${status}`, async () => {
        missing(status)
        if (status === 404) mockWhoami(['administrator'])
        mockOverview(version)
        expect(await run(...argv)).toEqual({exitCode, stdout: `${banner}\n`, stderr})
      })
    }
  }

  it('exits with 77 when the user cannot see the virtual host', async () => {
    missing(404)
    mockWhoami(['management'])
    expect(await run(...argv)).toMatchObject({exitCode: 77})
  })

  for (const args of [[], ['s'], ['s', '7D', 'more']]) {
    it(`refuses ${args.length} arguments`, async () => {
      expect(await run('streams', 'set_stream_retention_policy', ...args)).toMatchObject({exitCode: 64, stdout: ''})
    })
  }
})
