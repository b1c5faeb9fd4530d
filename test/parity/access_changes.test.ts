import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {
  createAccessFixture,
  jsonArgs,
  stopAndRestartVhost,
  unknownUser,
  unknownVhost,
  user,
  vhost,
  vhostArgs,
} from '../helpers/live/access_fixture.ts'
import {compareChanges, compareOutcomes, invalidJsonDifference, type ParityCase} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const version = inject('version')
const isOld = version === '3.10.8'
const hasProtection = isVersionAtLeast('4.0.6')
const {create, prepare, state, clear} = createAccessFixture(broker)

beforeAll(create)
afterAll(clear)

const set = (...patterns: string[]) => ['set_topic_permissions', ...vhostArgs, user, ...patterns]
const clearTopics = (...argv: string[]) => ['clear_topic_permissions', ...vhostArgs, ...argv]

const topics: ParityCase[] = [
  {args: set('amq.topic', '^ä\\d', '')},
  {args: set('amq.topic', '.*', '.*', '-q')},
  {args: set('amq.topic', '.*', '.*', ...jsonArgs)},
  {args: set('amq.topic', '.*', '.*', '--dry-run')},
  {args: set('ä/b "c"', 'a', 'b', '--formatter', 'erlang')},
  {args: set('', 'a', 'b')},
  {args: set('acc_nox', 'a', 'b')},
  {args: set('acc_nox', 'a', 'b', ...jsonArgs)},
  {args: ['set_topic_permissions', ...vhostArgs, unknownUser, 'amq.topic', '.*', '.*']},
  {args: ['set_topic_permissions', '-p', unknownVhost, user, 'amq.topic', '.*', '.*']},
  {args: ['set_topic_permissions', '-p', unknownVhost, user, 'amq.topic', '.*', '.*', ...jsonArgs]},
  {args: set('amq.topic', '(', '.*')},
  {args: set('amq.topic', '.*', '("\\d\'')},
  {args: set('amq.topic', '.*', '(é#{x}\t')},
  {args: clearTopics(user)},
  {args: clearTopics(user, ...jsonArgs)},
  {args: clearTopics(user, 'amq.topic')},
  {args: clearTopics(user, 'ä/b "c"', '-s')},
  {args: clearTopics(user, 'acc_nox')},
  {args: clearTopics('guest', 'amq.topic')},
  {args: clearTopics('guest')},
  {args: clearTopics(unknownUser)},
  ...(isOld ? [] : [{args: clearTopics(unknownUser, 'amq.topic', ...jsonArgs)}]),
  {args: ['clear_topic_permissions', '-p', unknownVhost, user]},
  {args: ['clear_topic_permissions', '-p', unknownVhost, user, ...jsonArgs]},
  {args: clearTopics(user, '')},
  {args: clearTopics(user, '', ...jsonArgs)},
  {args: clearTopics(unknownUser, '')},
  {args: ['clear_topic_permissions', '-p', unknownVhost, user, '']},
]

const limitVhost = (...argv: string[]) => ['set_vhost_limits', ...vhostArgs, ...argv]
const limitUser = (...argv: string[]) => ['set_user_limits', user, ...argv]

const limits: ParityCase[] = [
  {args: limitVhost('{"max-connections":10}')},
  {args: limitVhost('{"max-connections":10}', '-q')},
  {args: limitVhost('{"max-connections":10}', ...jsonArgs)},
  {args: limitVhost('{"max-connections":10}', '--dry-run')},
  {args: limitVhost(' {"max-queues" : 0,\n"max-connections":-1} ')},
  {args: limitVhost('{"max-queues":123456789012345678901234567890}')},
  {args: limitVhost('{}')},
  {args: limitVhost('{"max-queues":1,"bogus":10}')},
  {args: limitVhost('{"b":[1],"a":{"c":null}}')},
  {args: limitVhost('{"max-queues":"x"}')},
  {args: limitVhost('{"max-queues":"x","max-connections":1.5}', ...jsonArgs)},
  {args: limitVhost('bad'), differs: invalidJsonDifference},
  {args: limitVhost(''), differs: invalidJsonDifference},
  {args: limitVhost("{'a':1}{"), differs: invalidJsonDifference},
  {args: ['set_vhost_limits', '-p', unknownVhost, '{"max-connections":10}']},
  {args: ['set_vhost_limits', '-p', unknownVhost, '{"max-connections":10}', ...jsonArgs]},
  {args: ['clear_vhost_limits', ...vhostArgs]},
  {args: ['clear_vhost_limits', ...vhostArgs, ...jsonArgs]},
  {args: ['clear_vhost_limits', ...vhostArgs, '-s']},
  {args: ['clear_vhost_limits', '-p', unknownVhost]},
  {args: ['clear_vhost_limits', '-p', unknownVhost, ...jsonArgs]},
  {args: limitUser('{"max-channels":10}')},
  {args: limitUser('{"max-channels":10}', '-q')},
  {args: limitUser('{"max-channels":10}', ...jsonArgs)},
  {args: limitUser('{"max-channels":10}', '--dry-run')},
  {args: limitUser('{"max-connections":-1,"max-channels":0}')},
  {args: limitUser('{"max-channels":123456789012345678901234567890}')},
  {args: limitUser('{}')},
  {args: limitUser('{"max-channels":1,"bogus":10}')},
  {args: limitUser('{"max-channels":1,"max-connections":"x"}')},
  {args: limitUser('{"max-connections":1,"max-channels":1.5}', ...jsonArgs)},
  {args: limitUser('{"b":2,"max-channels":1,"a":1}')},
  {args: limitUser(JSON.stringify({['b'.repeat(30)]: [2], ['a'.repeat(30)]: 'x'}))},
  {args: limitUser('bad'), differs: invalidJsonDifference},
  {args: ['set_user_limits', unknownUser, '{"max-channels":10}']},
  {args: ['set_user_limits', unknownUser, '{"bogus":10}']},
  {args: ['set_user_limits', unknownUser, '{}', ...jsonArgs]},
  {args: ['clear_user_limits', user, 'max-connections']},
  {args: ['clear_user_limits', user, 'max-channels', ...jsonArgs]},
  {args: ['clear_user_limits', user, 'all', '-q']},
  {args: ['clear_user_limits', user, 'bogus']},
  {args: ['clear_user_limits', unknownUser, 'all']},
  {args: ['clear_user_limits', unknownUser, 'max-channels', ...jsonArgs]},
]

const untraced = {
  reason: 'rabbitmqctl reports success for a missing virtual host',
  exitCode: 65,
  stdout: /^Starting tracing for vhost "acc_nowhere" \.\.\.\n$/,
  stderr: /^Virtual host 'acc_nowhere' does not exist\n$/,
}

const vhosts: ParityCase[] = [
  {args: ['set_vhost_tags', vhost, 'b', 'a', 'two']},
  {args: ['set_vhost_tags', vhost]},
  {args: ['set_vhost_tags', vhost, 'a,b', 'c d', '"', '-q']},
  {args: ['set_vhost_tags', vhost, 'x', ...jsonArgs]},
  {args: ['set_vhost_tags', vhost, 'x', '--dry-run']},
  {args: ['set_vhost_tags', unknownVhost, 'x']},
  {args: ['trace_on', ...vhostArgs]},
  {args: ['trace_on', ...vhostArgs, ...jsonArgs]},
  {args: ['trace_on', ...vhostArgs, '-s']},
  {args: ['trace_on', ...vhostArgs, 'extra', 'arguments']},
  {args: ['trace_on', ...vhostArgs, '-n', broker.node, '--formatter', 'erlang']},
  {args: ['trace_on', ...vhostArgs, '-n', broker.node, '--dry-run']},
  {args: ['trace_off', ...vhostArgs]},
  {args: ['trace_off', ...vhostArgs, ...jsonArgs]},
  {args: ['trace_off', ...vhostArgs, 'extra', '-q']},
  {args: ['trace_off', ...vhostArgs, '--formatter', 'table']},
  {args: ['trace_on', '-p', unknownVhost], differs: untraced},
  {args: ['restart_vhost', ...vhostArgs]},
  {args: ['restart_vhost', ...vhostArgs, '-q']},
  {args: ['restart_vhost', ...vhostArgs, ...jsonArgs]},
  {args: ['restart_vhost', ...vhostArgs, '--formatter', 'erlang']},
  {args: ['restart_vhost', '-p', unknownVhost]},
  {args: ['restart_vhost', '-p', unknownVhost, ...jsonArgs]},
]

const update = (...argv: string[]) => ['update_vhost_metadata', ...argv]
const newer: ParityCase[] = [
  {args: ['set_vhost_tags', vhost, 'ä']},
  {args: ['set_permissions_globally', user, '^c', '', '.*']},
  {args: ['set_permissions_globally', user, '^c', '', '.*', '-q']},
  {args: ['set_permissions_globally', user, '^c', '', '.*', ...jsonArgs]},
  {args: ['set_permissions_globally', user, '^c', '', '.*', '--dry-run']},
  {args: ['set_permissions_globally', unknownUser, '', '', '']},
  {args: ['set_permissions_globally', user, '.*', '(', '.*']},
  {args: update(vhost, '--description', 'ä "b"')},
  {args: update(vhost, '-d', '', '-q')},
  {args: update(vhost, '--tags', ' b ,a,,ä', ...jsonArgs)},
  {args: update(vhost, '--tags', '')},
  {args: update(vhost, '--default-queue-type', 'stream')},
  {args: update(vhost, '--default-queue-type=classic', '--description=d', '--tags=t')},
  {args: update(vhost, '--description', 'd', '--dry-run')},
  {args: update(unknownVhost, '--description', 'd')},
  {args: update(unknownVhost, '--description', 'd', ...jsonArgs)},
]

const protection: ParityCase[] = [
  {args: update(vhost, '--protected-from-deletion')},
  {args: update(vhost, '--protected-from-deletion=true', '--tags', 'x')},
  {args: update(vhost, '--protected-from-deletion=false', ...jsonArgs)},
  {args: update(vhost, '--no-protected-from-deletion')},
  {args: update(unknownVhost, '--protected-from-deletion', '--tags', 'x')},
  {args: update(vhost)},
  {args: update(vhost, '--default-queue-type', 'bogus')},
  ...['enable', 'disable'].flatMap((verb): ParityCase[] => [
    {args: [`${verb}_vhost_deletion_protection`, vhost]},
    {args: [`${verb}_vhost_deletion_protection`, vhost, '-q']},
    {args: [`${verb}_vhost_deletion_protection`, vhost, ...jsonArgs]},
    {args: [`${verb}_vhost_deletion_protection`, unknownVhost]},
  ]),
]

describe('changes to topic permissions', () => compareChanges(broker, {prepare, state}, topics))
describe('changes of limits', () => compareChanges(broker, {prepare, state}, limits))
describe('changes of virtual hosts', () => compareChanges(broker, {prepare, state}, vhosts))
describe.skipIf(isOld)('commands that 3.10.8 lacks', () => compareChanges(broker, {prepare, state}, newer))
describe.skipIf(!hasProtection)('deletion protection', () => compareChanges(broker, {prepare, state}, protection))

it('starts a stopped virtual host', async () => {
  await prepare()
  const restart = ['restart_vhost', ...vhostArgs]
  const other = await stopAndRestartVhost(broker, vhost, () => runRabbitmqctl(broker, restart))
  expect(await stopAndRestartVhost(broker, vhost, () => runRmqctl(broker, [...restart, '-n', broker.node]))).toEqual(
    other,
  )
  expect(other.stdout).toContain(`Successfully restarted vhost '${vhost}' on node`)
})

describe('invalid command lines', () => {
  compareOutcomes(broker, [
    {args: ['set_topic_permissions', 'a', 'b', 'c']},
    {args: ['set_user_limits', 'a']},
    {args: ['list_user_limits', '--user']},
    {args: ['list_vhost_limits', '--global=maybe']},
    {args: ['restart_vhost', '-t', 'x']},
  ])
})

describe.runIf(isOld)('on a version without the command', () => {
  const v = encodeURIComponent(vhost)
  const without = 'RabbitMQ 3.10.8 does not have'

  it('sets permissions in every virtual host', async () => {
    await prepare()
    const outcome = await runRmqctl(broker, ['set_permissions_globally', user, '^c', '', '.*'])
    expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
    const {body: all} = await callApi(broker, 'GET', '/vhosts?columns=name')
    const {body: granted} = await callApi(broker, 'GET', `/users/${encodeURIComponent(user)}/permissions`)
    expect(granted).toHaveLength(all.length)
    for (const each of granted) expect(each).toMatchObject({configure: '^c', write: '', read: '.*'})
  })

  it('changes description and tags, and keeps the rest', async () => {
    await prepare()
    const {vhost: before, ...others} = await state()
    expect(await runRmqctl(broker, ['update_vhost_metadata', vhost, '-d', 'ä'])).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
    expect(await state()).toEqual({vhost: {...before, description: 'ä'}, ...others})
    expect(await runRmqctl(broker, ['update_vhost_metadata', vhost, '--tags', 'x, y'])).toMatchObject({exitCode: 0})
    expect(await state()).toEqual({vhost: {...before, description: 'ä', tags: ['x', 'y']}, ...others})
  })

  it('refuses a default queue type, and changes nothing', async () => {
    await prepare()
    const before = await state()
    const args = ['update_vhost_metadata', vhost, '-d', 'ä', '--default-queue-type', 'quorum']
    const stderr = `Error: ${without} support for changing the default queue type, added in 3.11.17.\n`
    expect(await runRmqctl(broker, ['-q', ...args])).toEqual({exitCode: 69, stdout: '', stderr})
    expect(await state()).toEqual(before)
  })

  it('does not send back a tag that the API corrupts', async () => {
    await prepare()
    await runRabbitmqctl(broker, ['set_vhost_tags', vhost, 'ä'])
    const before = await state()
    for (const args of [
      ['trace_on', ...vhostArgs],
      ['update_vhost_metadata', vhost, '-d', 'x'],
      ['set_vhost_tags', vhost, 'ö'],
    ]) {
      const {exitCode, stderr} = await runRmqctl(broker, args)
      expect(exitCode).toBe(65)
      expect(stderr).toMatch(
        /^Error: the management API of this version would corrupt the tag '[äö]': use another tag\.\n$/,
      )
      expect(await state()).toEqual(before)
    }
    await callApi(broker, 'PUT', `/vhosts/${v}`, {tags: ''})
  })
})

describe.skipIf(hasProtection)('on a version without deletion protection', () => {
  for (const args of [
    ['enable_vhost_deletion_protection', vhost],
    ['disable_vhost_deletion_protection', vhost],
    ['enable_vhost_deletion_protection', unknownVhost],
    ['update_vhost_metadata', vhost, '--protected-from-deletion', '-d', 'x'],
    ['update_vhost_metadata', vhost, '--protected-from-deletion=false'],
  ]) {
    it(`refuses ${args.join(' ')}, and changes nothing`, async () => {
      await prepare()
      const before = await state()
      const stderr = `Error: RabbitMQ ${broker.version} does not have deletion protection of virtual hosts, added in 4.0.6.\n`
      expect(await runRmqctl(broker, ['-q', ...args])).toEqual({exitCode: 69, stdout: '', stderr})
      expect(await state()).toEqual(before)
    })
  }
})

it('does not send a tag that the API trims', async () => {
  await prepare()
  const before = await state()
  const {exitCode, stderr} = await runRmqctl(broker, ['set_vhost_tags', vhost, 'a', ' b'])
  expect({exitCode, stderr}).toEqual({
    exitCode: 65,
    stderr: "Error: the management API would trim the tag ' b': use another tag.\n",
  })
  expect(await state()).toEqual(before)
})
