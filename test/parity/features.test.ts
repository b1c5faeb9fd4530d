import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {type StartedBroker, startBroker} from '../helpers/broker/index.ts'
import {compareOutcomes, compareRows} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {
  createToolLink,
  diffRows,
  noDifference,
  normalizeStderr,
  recordDifference,
  runRabbitmqctl,
  runRmqctl,
  toSortedRows,
} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const version = inject('version')
/** 3.13 also added the options for experimental flags. */
const hasDeprecatedFeatures = isVersionAtLeast('3.13')
const hasOptIn = isVersionAtLeast('4.0')

const json = ['--formatter', 'json']
const table = ['--formatter', 'table']
const formats = [[], ['-q'], ['-s'], json, ['--formatter', 'csv'], ['--formatter', 'erlang'], table]
const check = 'check_if_any_deprecated_features_are_used'

describe('feature flags', () => {
  const columns = [[], ['name', 'state', 'stability', 'provided_by', 'desc', 'doc_url'], ['desc,name']]
  compareRows(
    broker,
    columns.flatMap((names) => formats.map((format) => ({args: ['list_feature_flags', ...names, ...format]}))),
  )
  compareRows(broker, [{tool: 'rabbitmq-diagnostics', args: ['list_feature_flags', 'state']}])
  compareOutcomes(broker, [
    {args: ['list_feature_flags', 'bogus']},
    ...[[], ['-q'], json, ['--dry-run']].map((extra) => ({args: ['enable_feature_flag', 'all', ...extra]})),
    ...[[], ['-q'], json, ['--formatter', 'erlang']].map((extra) => ({
      args: ['enable_feature_flag', 'quorum_queue', ...extra],
    })),
    ...['bogus', 'ä/b "c"', '..', '日本'].map((name) => ({args: ['enable_feature_flag', name]})),
    {args: ['enable_feature_flag', 'bogus', ...json]},
    // Usage and options are those of the newest version.
    ...(hasOptIn ? [{args: ['enable_feature_flag', '']}] : []),
    ...[...(hasDeprecatedFeatures ? ['--experimental', '-e'] : []), ...(hasOptIn ? ['--opt-in', '-o'] : [])].map(
      (option) => ({
        args: ['enable_feature_flag', 'all', option],
      }),
    ),
  ])
})

describe.skipIf(hasDeprecatedFeatures)('deprecated features of a version without them', () => {
  for (const [tool, args] of [
    ['rabbitmqctl', ['list_deprecated_features']],
    ['rabbitmqctl', ['list_deprecated_features', '--used', ...json]],
    ['rabbitmq-diagnostics', [check]],
  ] as const) {
    it(`${tool} ${args.join(' ')}`, async () => {
      const {exitCode, stderr} = await runRmqctl(broker, [...args], {link: createToolLink(tool)})
      expect(exitCode).toBe(69)
      expect(stderr).toBe(
        `Error: RabbitMQ ${broker.version} does not have a list of deprecated features, added in 3.13.\n`,
      )
    })
  }
})

describe.runIf(hasDeprecatedFeatures)('a broker with injected feature flags', () => {
  let broker: StartedBroker
  const tool = 'rabbitmq-diagnostics'

  beforeAll(async () => {
    broker = await startBroker({version, config: ['deprecated_features.permit.transient_nonexcl_queues = true']})
  })
  afterAll(() => broker?.stop())

  async function expectParity(args: string[], tool = 'rabbitmqctl', isSame = true) {
    const rabbitmqctlOutcome = await runRabbitmqctl(broker, args, {tool})
    const rmqctlOutcome = await runRmqctl(broker, args, {link: createToolLink(tool)})
    if (isSame)
      expect({...rmqctlOutcome, stderr: normalizeStderr(rmqctlOutcome.stderr)}).toEqual({
        ...rabbitmqctlOutcome,
        stderr: normalizeStderr(rabbitmqctlOutcome.stderr),
      })
    return rmqctlOutcome
  }

  /** A new node enables all stable flags, so the test adds flags that no version has. */
  async function inject(name: string, stability: string) {
    const flag = `#{${name} => #{provided_by => rabbit, desc => "A \\"flag\\"", stability => ${stability}}}`
    const outcome = await broker.rabbitmqctl('eval', `rabbit_feature_flags:inject_test_feature_flags(${flag}).`)
    expect(outcome).toMatchObject({exitCode: 0})
  }
  const stateOf = async (name: string) =>
    (await callApi(broker, 'GET', '/feature-flags')).body.find((each: {name: string}) => each.name === name)?.state

  it('lists deprecated features as rabbitmqctl does', async () => {
    const columns = ['name', 'deprecation_phase', 'provided_by', 'desc', 'doc_url']
    for (const format of ['table', 'json', 'csv', 'erlang', 'json_stream'])
      for (const names of [[], columns]) {
        const args = ['list_deprecated_features', ...names, '--formatter', format]
        const [rmqctlOutcome, rabbitmqctlOutcome] = [await runRmqctl(broker, args), await runRabbitmqctl(broker, args)]
        expect(
          diffRows(toSortedRows(rmqctlOutcome.stdout, format), toSortedRows(rabbitmqctlOutcome.stdout, format)),
        ).toEqual(noDifference)
      }
  })

  it('reports that no deprecated feature is in use', async () => {
    for (const extra of [[], ['-q'], ['-s'], json]) await expectParity([check, ...extra], tool)
    await expectParity([check])
    await expectParity(['list_deprecated_features', '--used', ...table])
    await expectParity(['list_deprecated_features', '--used', ...json])
  })

  /** 3.13 does not detect the use of transient queues. */
  const used = isVersionAtLeast('4.0')
    ? {name: 'transient_nonexcl_queues', path: '/queues/%2F/ftr', body: {durable: false}}
    : {
        name: 'classic_queue_mirroring',
        path: '/policies/%2F/ftr',
        body: {pattern: '^ftr', definition: {'ha-mode': 'all'}},
      }

  it('reports that a deprecated feature is in use', async () => {
    const {status} = await callApi(broker, 'PUT', used.path, used.body)
    expect(status).toBe(201)
    for (const extra of [[], ['-q'], ['-s'], json]) {
      expect(await expectParity([check, ...extra], tool)).toMatchObject({exitCode: 69})
    }
  })

  it('lists the deprecated feature in use', async () => {
    recordDifference('rabbitmqctl calls an undefined function and lists nothing')
    const {stdout} = await expectParity(['list_deprecated_features', '--used', '-s', 'name', ...table], tool, false)
    expect(stdout).toBe(`${used.name}\n`)
    await callApi(broker, 'DELETE', used.path)
  })

  it('enables a stable flag', async () => {
    await inject('ftr_a', 'stable')
    await inject('ftr_b', 'stable')
    const rabbitmqctlOutcome = await runRabbitmqctl(broker, ['enable_feature_flag', 'ftr_a'])
    expect(await stateOf('ftr_b')).toBe('disabled')
    const rmqctlOutcome = await runRmqctl(broker, ['enable_feature_flag', 'ftr_b'])
    expect({...rmqctlOutcome, stdout: rmqctlOutcome.stdout.replace('ftr_b', 'ftr_a')}).toEqual(rabbitmqctlOutcome)
    expect([await stateOf('ftr_a'), await stateOf('ftr_b')]).toEqual(['enabled', 'enabled'])
  })

  it('enables all stable flags, and no others', async () => {
    await inject('ftr_c', 'stable')
    await inject('ftr_new', 'experimental')
    const rabbitmqctlOutcome = await runRabbitmqctl(broker, ['enable_feature_flag', 'all'])
    expect(await stateOf('ftr_c')).toBe('enabled')
    await inject('ftr_d', 'stable')
    expect(await runRmqctl(broker, ['enable_feature_flag', 'all'])).toEqual(rabbitmqctlOutcome)
    expect([await stateOf('ftr_d'), await stateOf('ftr_new')]).toEqual(['enabled', 'disabled'])
  })

  it('enables an experimental flag with --opt-in', async () => {
    await expectParity(['enable_feature_flag', 'ftr_new'])
    await expectParity(['enable_feature_flag', 'ftr_new', ...json])
    expect(await stateOf('ftr_new')).toBe('disabled')
    expect(await runRmqctl(broker, ['enable_feature_flag', 'ftr_new', '--opt-in'])).toMatchObject({exitCode: 0})
    expect(await stateOf('ftr_new')).toBe('enabled')
  })
})
