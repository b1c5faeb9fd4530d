import {describe, expect, it} from 'vitest'
import {testAction} from '../helpers/base_commands.ts'
import {FakeBroker} from '../helpers/fake_broker.ts'
import {testInvalidJson} from '../helpers/json_arguments.ts'
import {hiddenVhostError, management, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run, runAs, withStreams} from '../helpers/run.ts'

const put = (vhost = 'orders', name = 'limit') => management().put(`/api/policies/${vhost}/${name}`)
const list = () => management().get('/api/policies/orders')
const argv = ['set_policy', '-p', 'orders', 'limit', '^q', '{"max-length":5}']
const banner =
  'Setting policy "limit" for pattern "^q" to "{"max-length":5}" with priority "0" for vhost "orders" ...\n'

describe('set_policy', () => {
  testAction({
    argv,
    banner: banner.trimEnd(),
    firstRequest: () => put(),
    arrange: () => put().reply(204),
  })

  it('stores pattern, definition, priority and what it applies to', async () => {
    management()
      .put('/api/policies/orders/limit', {
        pattern: '^q',
        definition: {'max-length': 5, overflow: 'drop-head'},
        priority: -7,
        'apply-to': 'classic_queues',
      })
      .reply(201)
    const definition = ' {"max-length": 5, "overflow": "drop\\u002dhead"} '
    const options = ['--priority', '-7', '--apply-to', 'classic_queues']
    const outcome = await run('set_policy', '-p', 'orders', 'limit', '^q', definition, ...options)
    expect(outcome).toEqual({
      exitCode: 0,
      stdout: `Setting policy "limit" for pattern "^q" to "${definition}" with priority "-7" for vhost "orders" ...\n`,
      stderr: '',
    })
  })

  it('applies to everything with priority 0 by default', async () => {
    management()
      .put('/api/policies/%2F/limit', {pattern: '', definition: {ttl: 1}, priority: 0, 'apply-to': 'all'})
      .reply(204)
    expect(await run('-q', 'set_policy', 'limit', '', '{"ttl":1}')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  it('sends numbers exactly as given', async () => {
    const definition = '{"a":1.0,"b":9007199254740993,"c":-123456789012345678901234567890,"d":0.5,"e":[1,2.0]}'
    const body = `{"pattern":"^q","definition":${definition},"priority":0,"apply-to":"all"}`
    management().put('/api/policies/orders/limit', body).reply(204)
    const outcome = await run('-q', 'set_policy', '-p', 'orders', 'limit', '^q', definition)
    expect(outcome).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  for (const [input, shown] of [
    ['99999999999999999999', '99999999999999999999'],
    ['+3', '3'],
    ['007', '7'],
    ['-0', '0'],
  ]) {
    it(`accepts ${input} as a priority`, async () => {
      const {exitCode, stdout} = await run(...argv, `--priority=${input}`, '--dry-run')
      expect({exitCode, stdout}).toEqual({exitCode: 0, stdout: banner.replace('"0"', `"${shown}"`)})
    })
  }

  for (const input of ['abc', '1.5', '', '1e3', '0x1']) {
    it(`refuses '${input}' as a priority`, async () => {
      const {exitCode, stdout, stderr} = await run(...argv, `--priority=${input}`)
      expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
      const reason = input ? `invalid value for --priority: ${input} (expected an integer)` : '--priority needs a value'
      expect(stderr).toContain(`Error: ${reason}\n`)
    })
  }

  it('encodes special characters in names', async () => {
    put(specialChars.segment, specialChars.segment).reply(201)
    expect(await run('set_policy', '-p', specialChars.name, specialChars.name, '', '{"a":1}')).toMatchObject({
      exitCode: 0,
    })
  })

  for (const [text, message] of [
    ...['[1]', '"s"', '5', '5.0', '9007199254740993', 'null', 'true'].map((text) => [
      text,
      'The definition of a policy must be a JSON object',
    ]),
  ] as [string, string][]) {
    it(`refuses the definition ${text} before any request, with any formatter`, async () => {
      for (const options of [[], ['--formatter', 'json']]) {
        const {exitCode, stderr} = await run('set_policy', 'limit', '^q', text, ...options)
        expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: `Error:\n${message}\n`})
      }
    })
  }

  it.each([
    ['*', '{"max-length":1}', "the pattern is a regular expression, not a wildcard: write '.*' for all names"],
    ['^q', '{"max-lenght":1}', 'max-lenght looks like max-length'],
  ])(
    'names the mistake in %s %s before the error of the broker, except as rabbitmqctl',
    async (pattern, json, note) => {
      const args = ['set_policy', '-q', '-p', 'orders', 'limit', pattern, json]
      const error = 'Error:\nValidation failed\n'
      put().reply(400, {error: 'bad_request', reason: 'Validation failed'})
      expect(await run(...args)).toEqual({exitCode: 69, stdout: '', stderr: `Note: ${note}.\n${error}`})
      put().reply(400, {error: 'bad_request', reason: 'Validation failed'})
      expect(await runAs('rabbitmqctl', {}, ...args)).toEqual({exitCode: 69, stdout: '', stderr: error})
    },
  )

  testInvalidJson(['-q', 'set_policy', 'limit', '^q'])
  testInvalidJson(['set_policy', 'limit', '^q', '--formatter', 'json'])

  for (const [reason, shown] of [
    [
      'Validation failed\n\n[{&lt;&lt;"bogus"&gt;&gt;,1}] are not recognised policy settings\n',
      'Validation failed\n\n[{<<"bogus">>,1}] are not recognised policy settings\n',
    ],
    [
      'Validation failed\n\npattern should be regular expression but is invalid: {"missing )",\n                          1}\n',
      'Validation failed\n\npattern should be regular expression but is invalid: {"missing )",\n                          1}\n',
    ],
  ] as const) {
    it(`prints the broker's error: ${shown.slice(19, 50)}`, async () => {
      for (const options of [[], ['--formatter', 'json']]) {
        put().reply(400, {error: 'bad_request', reason})
        const {exitCode, stderr} = await run(...argv, ...options)
        expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: `Error:\n${shown}\n`})
      }
    })
  }

  it('fails for an unknown vhost', async () => {
    put().reply(404, {error: 'not_found', reason: 'vhost_not_found'})
    list().reply(404, notFound)
    mockWhoami(['administrator'])
    const stderr = "Virtual host 'orders' does not exist\n"
    expect(await run(...argv)).toEqual({exitCode: 65, stdout: banner, stderr})
  })

  it('exits with 77 when the user cannot see the vhost', async () => {
    put().reply(404, notFound)
    list().reply(404, notFound)
    mockWhoami(['policymaker'])
    expect(await run(...argv)).toEqual({exitCode: 77, stdout: banner, stderr: hiddenVhostError})
  })
})

describe('set_policy beside a policy with a dead-letter exchange', () => {
  const terminal = withStreams({stderr: {isTTY: true}})
  const createBroker = () => {
    const broker = new FakeBroker()
    broker.addQueue('jobs')
    broker.addQueue('own', [], {'x-dead-letter-exchange': 'dead'})
    const definition = {'dead-letter-exchange': 'dead'}
    broker.policies.set('dlx', {vhost: '/', name: 'dlx', pattern: '', 'apply-to': 'queues', priority: 1, definition})
    return broker
  }

  it.each([
    ['. {"max-length":5} --priority 2', /'limit' replaces 'dlx' and its dead-letter-exchange for 'jobs'\./],
    ['. {"max-length":5} --priority 1', /'limit' is either ignored or replaces 'dlx'/],
    ['. {"max-length":5} --priority 0', /^$/],
    ['^own {"max-length":5} --priority 2', /^$/],
    ['. {"dead-letter-exchange":"other"} --priority 2', /^$/],
  ])('warns on a terminal only if a queue loses it: %s', async (line, warning) => {
    createBroker()
    const outcome = await terminal.run('set_policy', 'limit', ...line.split(' '))
    expect(outcome).toMatchObject({exitCode: 0, stderr: expect.stringMatching(warning)})
  })

  it('succeeds if the queues cannot be listed', async () => {
    createBroker().on(/^GET \/queues/, () => [500, {}])
    expect(await terminal.run('set_policy', 'limit', '.', '{"max-length":5}')).toMatchObject({exitCode: 0})
  })

  it('sends one request in a script', async () => {
    const broker = createBroker()
    await run('set_policy', 'limit', '.', '{"max-length":5}', '--priority', '2')
    expect(broker.requests).toHaveLength(1)
  })
})
