import {describe, expect, it} from 'vitest'

import {testBrokerCommand} from '../../helpers/base_commands.ts'
import {
  management,
  mockMissingQueue,
  mockOverview,
  mockWhoami,
  notFound,
  specialChars,
} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['diagnostics', 'list_policies_that_match', 'q1']
const banner = "Listing policies that match queue 'q1' in vhost '/' ...\n"
const exchange = ['--object-type', 'exchange']

function queue(
  fields: {type: string; policy?: string | null} = {type: 'classic', policy: null},
  {name = 'q1', vhost = '%2F'} = {},
) {
  const record = {vhost: '/', name: decodeURIComponent(name), messages: 0, ...fields}
  const api = management().get(`/api/queues/${vhost}/${name}`).query(true).reply(200, record)
  // Before 4.2, the metadata of a single queue lacks the policy.
  return ['classic', 'rabbit_mqtt_qos0_queue'].includes(record.type)
    ? api
        .get(`/api/queues/${vhost}/${name}`)
        .query(true)
        .reply(200, {...record, policy: undefined})
    : api
        .get(`/api/queues/${vhost}`)
        .query(true)
        .reply(200, {items: [record]})
}
const policies = (all: object[], vhost = '%2F') => management().get(`/api/policies/${vhost}`).reply(200, all)
const policy = (name: string, extra: object = {}) => ({
  vhost: '/',
  name,
  pattern: '.*',
  'apply-to': 'all',
  definition: {'max-length': 1},
  priority: 0,
  ...extra,
})
const namesOf = ({stdout}: {stdout: string}) =>
  stdout
    .split('\n')
    .map((line) => line.split('\t')[1] ?? '')
    .join(' ')
    .trim()
const table = ['-s', '--formatter', 'table']

describe('list_policies_that_match', () => {
  testBrokerCommand({
    argv: [...argv, ...exchange],
    banner: "Listing policies that match exchange 'q1' in vhost '/' ...",
    firstRequest: () => management().get('/api/policies/%2F'),
  })

  const outputs = {
    '--formatter table': `${banner}vhost\tname\tpattern\tapply-to\tdefinition\tpriority\n/\tp\t^q\tqueues\t[{<<"expires">>, 5}, {<<"overflow">>, reject-publish}]\t3\n`,
    '--formatter json':
      '{"policies":[{"vhost":"/","name":"p","pattern":"^q","apply-to":"queues","definition":{"expires":5,"overflow":"reject-publish"},"priority":3}],"result":"ok"}\n',
    '-q --formatter erlang':
      '[[{vhost,<<"/">>},\n  {name,<<"p">>},\n  {pattern,<<"^q">>},\n  {\'apply-to\',<<"queues">>},\n  {definition,[{<<"expires">>,5},{<<"overflow">>,<<"reject-publish">>}]},\n  {priority,3}]]\n',
  }
  for (const [options, stdout] of Object.entries(outputs)) {
    it(`prints a policy with ${options}`, async () => {
      mockOverview()
      queue()
      const definition = {overflow: 'reject-publish', expires: 5}
      policies([policy('p', {pattern: '^q', 'apply-to': 'queues', definition, priority: 3})])
      expect(await run(...argv, ...options.split(' '))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('prints a table by default', async () => {
    mockOverview()
    queue()
    policies([policy('p')])
    const {stdout} = await run(...argv)
    expect(stdout).toMatch(/^Listing .*\n┌.*\n│ vhost │ name │/)
  })

  it('prints the highest priority first, and the effective policy first among equal priorities', async () => {
    mockOverview()
    queue({type: 'classic', policy: 'n'})
    policies([
      ...['b', 'n', 'ä', 'a'].map((name) => policy(name, {priority: 2})),
      policy('low'),
      policy('high', {priority: 10}),
    ])
    expect(namesOf(await run(...argv, ...table))).toBe('high n a b ä low')
  })

  for (const [type, names] of Object.entries({
    classic: 'all classic_queues queues',
    quorum: 'all queues quorum_queues',
    stream: 'all queues streams',
    rabbit_mqtt_qos0_queue: 'all qos0_queues queues',
    other: 'all queues',
  })) {
    it(`matches a queue of type ${type} with policies for ${names}`, async () => {
      mockOverview()
      queue({type})
      const targets = ['all', 'queues', 'exchanges', 'classic_queues', 'quorum_queues', 'streams', 'qos0_queues']
      policies(targets.map((name) => policy(name, {'apply-to': name, definition: {'max-length-bytes': 1}})))
      expect(namesOf(await run(...argv, ...table))).toBe(names)
    })
  }

  for (const [version, type, names] of [
    ['3.10.8', 'classic', 'expires max-in-memory-length single-active-consumer'],
    ['3.12.6', 'classic', 'expires max-in-memory-length single-active-consumer'],
    ['3.12.7', 'classic', 'expires single-active-consumer'],
    ['4.0.5', 'classic', 'expires queue-leader-locator single-active-consumer'],
    ['4.1.8', 'quorum', 'delivery-limit expires max-in-memory-length queue-leader-locator'],
    ['4.2.0', 'quorum', 'delivery-limit expires max-in-memory-length queue-leader-locator single-active-consumer'],
    ['4.1.8', 'stream', 'max-age queue-leader-locator'],
    ['4.2.0', 'stream', 'max-age queue-leader-locator single-active-consumer'],
    [
      '4.3.6',
      'other',
      'delivery-limit expires max-age max-in-memory-length queue-leader-locator single-active-consumer',
    ],
  ] as const) {
    it(`omits policies with a setting that ${type} queues lack on ${version}`, async () => {
      mockOverview(version)
      queue({type})
      const settings = ['max-age', 'delivery-limit', 'expires', 'queue-leader-locator', 'max-in-memory-length']
      policies(
        [...settings, 'single-active-consumer'].map((name) =>
          policy(name, {definition: {[name]: 1, 'max-length-bytes': 1}}),
        ),
      )
      expect(namesOf(await run(...argv, ...table))).toBe(names)
    })
  }

  it('matches the pattern to bytes, anywhere in the name', async () => {
    mockOverview()
    queue({type: 'classic'}, {name: specialChars.segment, vhost: specialChars.segment})
    const patterns = {a: '^..\\/b', b: '^.\\/b', c: '"c"', d: 'ä', e: '^b'}
    policies(
      Object.entries(patterns).map(([name, pattern]) => policy(name, {pattern})),
      specialChars.segment,
    )
    const outcome = await run(
      'diagnostics',
      'list_policies_that_match',
      '-p',
      specialChars.name,
      specialChars.name,
      ...table,
    )
    expect(namesOf(outcome)).toBe('a c d')
  })

  it('refuses a pattern that it cannot parse, if the policy could apply', async () => {
    mockOverview()
    queue()
    policies([policy('p', {pattern: '(q)\\1'})])
    const {exitCode, stdout, stderr} = await run(...argv, ...table)
    expect({exitCode, stdout}).toEqual({exitCode: 65, stdout: ''})
    expect(stderr).toMatch(/^Error: the pattern of policy "p" in vhost "\/" cannot be evaluated, .*\n$/)
    mockOverview()
    queue()
    policies([policy('p', {pattern: '(q)\\1', 'apply-to': 'exchanges'}), policy('r')])
    expect(namesOf(await run(...argv, ...table))).toBe('r')
  })

  describe('of an exchange', () => {
    for (const [name, segment] of [
      ['x', 'x'],
      ['', 'amq.default'],
    ] as const) {
      it(`lists policies for exchanges and for all: '${name}'`, async () => {
        policies([
          policy('b', {definition: {'max-age': '1D'}}),
          policy('n', {'apply-to': 'exchanges'}),
          policy('q', {'apply-to': 'queues'}),
        ])
        management().get(`/api/exchanges/%2F/${segment}`).reply(200, {name, policy: 'n'})
        const outcome = await run('diagnostics', 'list_policies_that_match', name, ...exchange, ...table)
        expect(namesOf(outcome)).toBe('n b')
      })
    }

    it('lists policies also for an exchange that does not exist', async () => {
      policies([policy('p')])
      management().get('/api/exchanges/%2F/q1').reply(404, notFound)
      expect(namesOf(await run(...argv, ...exchange, ...table))).toBe('p')
    })

    for (const [options, stdout] of [
      ['-q --formatter table', '\n'],
      ['--formatter json', '{"policies":[],"result":"ok"}\n'],
    ] as const) {
      it(`lists no policies in an unknown virtual host, with ${options}`, async () => {
        management().get('/api/policies/%2F').reply(404, notFound)
        mockWhoami(['administrator'])
        expect(await run(...argv, ...exchange, ...options.split(' '))).toEqual({exitCode: 0, stdout, stderr: ''})
      })
    }

    it('exits with 77 when the user cannot see the virtual host', async () => {
      management().get('/api/policies/%2F').reply(404, notFound)
      mockWhoami(['management'])
      expect(await run(...argv, ...exchange)).toMatchObject({exitCode: 77})
    })
  })

  for (const status of [200, 404]) {
    it(`fails for an unknown queue, if the virtual host request returns ${status}`, async () => {
      const arrange = () => {
        mockOverview()
        mockMissingQueue('%2F', 'q1', status)
        if (status === 404) mockWhoami(['administrator'])
      }
      arrange()
      const stderr = 'Object (queue, stream, exchange, etc) was not found\n'
      expect(await run(...argv)).toEqual({exitCode: 65, stdout: banner, stderr})
      arrange()
      const stdout = '{"message":"object (queue, exchange) not found","policies":[],"result":"error"}\n'
      expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('refuses objects other than queues and exchanges', async () => {
    const stderr = "Error: policies apply to queues and exchanges, not to 'foo': use --object-type queue or exchange.\n"
    expect(await run(...argv, '-q', '--object-type', 'foo')).toEqual({exitCode: 70, stdout: '', stderr})
  })

  it('reports that a version has other rules', async () => {
    mockOverview('3.9.29')
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(69)
    expect(stderr).toMatch(/^Error: RabbitMQ 3\.9\.29 does not have the current rules .* added in 3\.10\.\n$/)
  })

  for (const args of [[], ['q', 'more']]) {
    it(`refuses ${args.length} arguments`, async () => {
      expect(await run('diagnostics', 'list_policies_that_match', ...args)).toMatchObject({exitCode: 64, stdout: ''})
    })
  }
})
