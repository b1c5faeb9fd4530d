import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {type StartedBroker, startBroker} from '../helpers/broker/index.ts'
import {
  compareChanges,
  compareOutcomes,
  compareRows,
  invalidJsonDifference,
  type ParityCase,
} from '../helpers/live/compare.ts'
import {emptyVhost} from '../helpers/live/empty_vhost.ts'
import {createVhost} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {exportWithRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const version = inject('version')
const isOld = version === '3.10.8'

const vhost = 'par a/b "c"'
const empty = 'par empty'
const segment = encodeURIComponent(vhost)
const inVhost = ['-p', vhost]
const specialName = 'par\'s ä/b "c" (x)\\E*$|#%2F'
const json = ['--formatter', 'json']
const formats = [[], ['-q'], ['-s'], json, ['--formatter', 'csv'], ['--formatter', 'erlang'], ['--no-table-headers']]

const upstream = {uri: 'amqp://localhost', expires: 3_600_000, 'ack-mode': 'on-confirm'}
const policy = {pattern: '^old', definition: {'max-length': 1, expires: 5000}, priority: 2, 'apply-to': 'queues'}

const isTestName = (name: string) => name.startsWith('par')
const byText = (a: unknown, b: unknown) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)
const globals = async () =>
  (await callApi(broker, 'GET', '/global-parameters')).body
    .filter(({name}: {name: string}) => isTestName(name))
    .sort(byText)

async function clearGlobals() {
  for (const {name} of await globals())
    await callApi(broker, 'DELETE', `/global-parameters/${encodeURIComponent(name)}`)
}

/** Creates upstreams, limits, operator policies and global parameters, also with unusual names. */
async function prepare() {
  await clearGlobals()
  await emptyVhost(broker, vhost)
  for (const name of ['old', specialName]) {
    const path = `${segment}/${encodeURIComponent(name)}`
    await callApi(broker, 'PUT', `/parameters/federation-upstream/${path}`, {value: upstream})
    await callApi(broker, 'PUT', `/operator-policies/${path}`, policy)
  }
  await callApi(broker, 'PUT', `/vhost-limits/${segment}/max-queues`, {value: 100})
  await callApi(broker, 'PUT', '/global-parameters/par_old', {value: {b: [1, 'ä', null, true], a: {}}})
  await callApi(broker, 'PUT', `/global-parameters/${encodeURIComponent(specialName)}`, {value: 'ä "b"'})
}

const listInVhost = async (path: string) =>
  (await callApi(broker, 'GET', path)).body.filter((each: {vhost: string}) => each.vhost === vhost).sort(byText)

/** Reads the parameters from the API and from an export of rabbitmqctl. */
async function state() {
  const {parameters, global_parameters: all} = await exportWithRabbitmqctl(broker)
  return [
    ...[await listInVhost('/parameters'), await listInVhost('/operator-policies'), await globals()],
    parameters.filter((each: {vhost: string}) => each.vhost === vhost).sort(byText),
    all.filter(({name}: {name: string}) => isTestName(name)).sort(byText),
  ]
}

beforeAll(async () => {
  for (const name of [vhost, empty]) await createVhost(broker, name)
})
afterAll(async () => {
  for (const name of [vhost, empty]) await callApi(broker, 'DELETE', `/vhosts/${encodeURIComponent(name)}`)
  await clearGlobals()
})

const path = {reason: 'the name cannot be encoded in a URL path', exitCode: 65, stderr: /cannot be addressed/}

const set = (value: string, ...extra: string[]) => [
  'set_parameter',
  ...inVhost,
  'federation-upstream',
  'u',
  value,
  ...extra,
]
const good = '{"uri":"amqp://localhost"}'

const parameterCases: ParityCase[] = [
  ...[[], ['-q'], ['-s'], json, ['--formatter', 'csv'], ['--formatter', 'erlang'], ['--dry-run']].map((extra) => ({
    args: set(good, ...extra),
  })),
  {args: set(' {"uri" : ["amqp://ä", "amqp://b"],\n "expires": 9007199254740993} ')},
  {args: set('{"uri":"amqp://h","prefetch-count":1.0}')},
  {args: ['set_parameter', ...inVhost, 'federation-upstream', specialName, good]},
  {args: ['set_parameter', `--vhost=${vhost}`, '--', 'federation-upstream', '-x', good]},
  {args: ['set_parameter', ...inVhost, 'vhost-limits', 'limits', '{"max-connections":-1}']},
  {
    args: [
      'set_parameter',
      ...inVhost,
      'operator_policy',
      'o',
      '{"pattern":"x","definition":{"max-length":1},"priority":0,"apply-to":"queues"}',
    ],
  },
  {
    args: [
      'set_parameter',
      ...inVhost,
      'operator_policy',
      'o',
      '{"pattern":"x","definition":{"dead-letter-exchange":""}}',
    ],
  },
  {args: set('{"x":1}')},
  {args: set('{"<x&>":"a"}')},
  {args: set('{}')},
  {args: set('[]')},
  ...(isOld ? [{args: set('{bad')}, {args: set('')}] : []),
  {args: ['set_parameter', ...inVhost, 'bogus', 'u', '{}']},
  {args: ['set_parameter', ...inVhost, 'policy', 'u', '{}']},
  {args: ['set_parameter', ...inVhost, '', 'u', '{}'], differs: path},
  {args: ['set_parameter', '-p', 'par none', 'federation-upstream', 'u', good]},
  {args: ['clear_parameter', ...inVhost, 'federation-upstream', 'old']},
  {args: ['clear_parameter', ...inVhost, 'federation-upstream', specialName, ...json]},
  {args: ['clear_parameter', ...inVhost, 'vhost-limits', 'limits', '-q']},
  {args: ['clear_parameter', ...inVhost, 'operator_policy', 'old']},
  {args: ['clear_parameter', ...inVhost, 'federation-upstream', 'none']},
  {args: ['clear_parameter', ...inVhost, 'bogus', 'none', ...json]},
  {args: ['clear_parameter', ...inVhost, 'policy', 'old']},
  {args: ['clear_parameter', '-p', 'par none', 'federation-upstream', 'old']},
]

const globalCases: ParityCase[] = [
  ...['5', '-1.5', '"ä"', 'null', 'true', '[]', '{}', '{"b":1,"a":[1.0,{"x":9007199254740993}]}'].map((value) => ({
    args: ['set_global_parameter', 'par_new', value],
  })),
  {args: ['set_global_parameter', 'par_old', '1', ...json]},
  {
    args: ['set_global_parameter', 'par_new', '{"uri":"amqp://u:bunny@h/v?a=1"}'],
    ...(!isVersionAtLeast('4.3.7') && {
      differs: {reason: 'the banner hides credentials, as from 4.3.7', stdout: /to "\{"uri":"amqp:\/\/h\/v"\}"/},
    }),
  },
  {args: ['set_global_parameter', specialName, '[1]', '-q']},
  {args: ['set_global_parameter', 'par_new', '1', '--dry-run']},
  ...(isOld ? [{args: ['set_global_parameter', 'par_new', 'bad']}] : []),
  {args: ['set_global_parameter', '..', '1', '--dry-run']},
  {args: ['clear_global_parameter', 'par_old']},
  {args: ['clear_global_parameter', specialName, ...json]},
  {args: ['clear_global_parameter', 'par_none']},
  {args: ['clear_global_parameter', 'par_none', '-q', ...json]},
]

const operatorSet = (definition: string, ...extra: string[]) => [
  'set_operator_policy',
  ...inVhost,
  'p',
  '^x',
  definition,
  ...extra,
]
const one = '{"max-length":5}'

const operatorCases: ParityCase[] = [
  ...[[], ['-q'], json, ['--dry-run'], ['--priority', '-7', '--apply-to', 'queues'], ['--apply-to', 'bogus']].map(
    (extra) => ({
      args: operatorSet(one, ...extra),
    }),
  ),
  {args: ['set_operator_policy', ...inVhost, 'old', '^new', '{"expires":1000}']},
  {args: ['set_operator_policy', ...inVhost, specialName, '^ä\t"\\d"', '{"message-ttl":9007199254740993}']},
  {args: operatorSet('{"dead-letter-exchange":"x"}')},
  {args: operatorSet('{"max-length":-1}')},
  {args: operatorSet('{"max-length":1.0}')},
  {args: operatorSet('{}')},
  {args: operatorSet('{bad'), differs: invalidJsonDifference},
  {args: ['set_operator_policy', ...inVhost, 'p', '(', one]},
  {args: ['set_operator_policy', '-p', 'par none', 'p', '^x', one]},
  {args: ['clear_operator_policy', ...inVhost, 'old']},
  {args: ['clear_operator_policy', ...inVhost, specialName, ...json]},
  {args: ['clear_operator_policy', ...inVhost, 'none']},
  {args: ['clear_operator_policy', '-p', 'par none', 'old', '-q']},
]

describe('changes', () =>
  compareChanges(broker, {prepare, state}, [...parameterCases, ...globalCases, ...operatorCases]))

describe('lists', () => {
  beforeAll(prepare)
  const lists = [
    ['list_parameters', ...inVhost],
    ['list_operator_policies', ...inVhost],
  ]
  compareRows(broker, [
    ...lists.flatMap((argv) => formats.map((format) => ({args: [...argv, ...format]}))),
    ...lists.map(([name = '']) => ({tool: 'rabbitmq-diagnostics', args: [name, ...inVhost]})),
    ...['list_global_parameters'].flatMap((name) => formats.map((format) => ({args: [name, ...format]}))),
  ])
  compareOutcomes(broker, [
    ...lists.flatMap(([name = '']) => formats.map((format) => ({args: [name, '-p', empty, ...format]}))),
    ...lists.flatMap(([name = '']) => [{args: [name, '-p', 'par none']}, {args: [name, '-p', 'par none', ...json]}]),
    ...lists.map(([name = '']) => ({args: [name, 'name']})),
  ])

  it('shows a policymaker the parameters of their virtual hosts', async () => {
    await callApi(broker, 'PUT', '/users/par_lesser', {password: 's3cret', tags: 'policymaker'})
    await callApi(broker, 'PUT', `/permissions/${segment}/par_lesser`, {configure: '', write: '', read: ''})
    const env = {RMQCTL_USERNAME: 'par_lesser', RMQCTL_PASSWORD: 's3cret'}
    const seen = await runRmqctl(broker, ['-s', 'list_parameters', ...inVhost], {env})
    const hidden = await runRmqctl(broker, ['-s', 'list_parameters', '-p', empty], {env})
    await callApi(broker, 'DELETE', '/users/par_lesser')
    expect(seen.stdout).toContain(`federation-upstream\t${specialName}\t`)
    expect({seen: seen.exitCode, hidden: hidden.exitCode}).toEqual({seen: 0, hidden: 77})
  })
})

describe.runIf(!isOld)('a broker that allows no changes of operator policies', () => {
  let restricted: StartedBroker
  beforeAll(async () => {
    const config = ['management.restrictions.operator_policy_changes.disabled = true']
    restricted = await startBroker({version, config})
  })
  afterAll(() => restricted?.stop())

  it('makes every such command fail with that reason', async () => {
    for (const args of [operatorSet(one), ['clear_operator_policy', 'p']]) {
      const {exitCode, stderr} = await runRmqctl(restricted, [...args, '-q', '-p', '/'])
      expect(exitCode).toBe(69)
      expect(stderr).toContain('forbids changes to operator policies over the management API')
    }
    expect(await runRmqctl(restricted, ['list_operator_policies', '-q'])).toMatchObject({exitCode: 0, stdout: '\n'})
  })
})
