import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {createAccessFixture, unknownUser, unknownVhost, user, vhost, vhostArgs} from '../helpers/live/access_fixture.ts'
import {canPrintListsAsCsv, compareOutcomes, compareRows, type ParityCase} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const {create, clear} = createAccessFixture(broker)
const bare = 'acc_bare'

beforeAll(async () => {
  await create()
  await callApi(broker, 'PUT', `/vhosts/${bare}`, {})
  await callApi(broker, 'PUT', `/users/${bare}`, {password: 's3cret', tags: ''})
  // This is what `set_user_tags acc_two ""` leaves.
  await callApi(broker, 'PUT', '/users/acc_two', {password: 's3cret', tags: ['']})
  await callApi(broker, 'PUT', '/user-limits/acc_two/max-channels', {value: -1})
  await callApi(broker, 'PUT', '/user-limits/acc_two/max-connections', {value: 0})
})
afterAll(async () => {
  await clear()
  await callApi(broker, 'DELETE', `/vhosts/${bare}`)
  for (const name of [bare, 'acc_two']) await callApi(broker, 'DELETE', `/users/${name}`)
})

const formats = ['json', 'csv', 'erlang'].map((name) => ['--formatter', name])
const variations = [[], ['-q'], ['-s'], ['--table-headers'], ...formats]

describe('lists of permissions and limits', () => {
  const lists = [
    ['list_topic_permissions', ...vhostArgs],
    ['list_user_topic_permissions', user],
    ['list_vhost_limits', '--global'],
    ['list_user_limits', '--global'],
  ]
  compareRows(
    broker,
    lists.flatMap((argv) => variations.map((options): ParityCase => ({args: [...argv, ...options]}))),
  )
  const userVariations = variations.filter((options) => !options.includes('csv') || canPrintListsAsCsv)
  compareRows(
    broker,
    userVariations.map((options): ParityCase => ({args: ['list_users', ...options]})),
  )

  const empty = [
    ['list_topic_permissions', '-p', bare],
    ['list_user_topic_permissions', bare],
    ['list_vhost_limits', '-p', bare],
  ]
  compareOutcomes(
    broker,
    empty.flatMap((argv) => [[], ...formats].map((options): ParityCase => ({args: [...argv, ...options]}))),
  )
})

describe('limits of one user or virtual host', () => {
  const singleObjectCommands = [
    ['list_vhost_limits', ...vhostArgs],
    ['list_user_limits', '--user', user],
  ]
  compareOutcomes(
    broker,
    singleObjectCommands.flatMap((argv) =>
      [[], ['-s'], ['--formatter', 'json'], ['--formatter', 'erlang']].map(
        (options): ParityCase => ({args: [...argv, ...options]}),
      ),
    ),
  )
  compareOutcomes(broker, [
    {args: ['list_user_limits']},
    {args: ['list_user_limits', '--user', bare]},
    {args: ['list_user_limits', '--user', 'acc_two']},
    {args: ['list_user_limits', '--user', user, '--global=false']},
    {args: ['list_vhost_limits', `--vhost=${vhost}`, '--no-global']},
    {args: ['list_vhost_limits', ...vhostArgs], tool: 'rabbitmq-diagnostics'},
    {args: ['list_user_limits', '--user', user], tool: 'rabbitmq-diagnostics'},
    {args: ['list_topic_permissions', ...vhostArgs, '-q', '--dry-run']},
    {args: ['list_vhost_limits', ...vhostArgs, '--global', '--dry-run']},
  ])
})

describe('lists for unknown users and virtual hosts', () => {
  const missing = [
    ['list_topic_permissions', '-p', unknownVhost],
    ['list_user_topic_permissions', unknownUser],
    ['list_vhost_limits', '-p', unknownVhost],
    ['list_user_limits', '--user', unknownUser],
  ]
  compareOutcomes(broker, [
    ...missing.flatMap((args): ParityCase[] => [{args}, {args: [...args, '--formatter', 'json']}]),
    {args: ['list_user_topic_permissions', '']},
    {args: ['list_user_limits', '--user', '']},
    {args: ['list_vhost_limits', '-p', '']},
    {args: ['list_topic_permissions', '-p', '..']},
  ])
})

describe('user tags', () => {
  const runWithTag = async (tag: string, ...args: string[]) => {
    const name = `acc_${tag}`
    await callApi(broker, 'PUT', `/users/${name}`, {password: 's3cret', tags: tag})
    await callApi(broker, 'PUT', `/permissions/${bare}/${name}`, {configure: '', write: '', read: ''})
    const outcome = await runRmqctl(broker, ['--username', name, '--password', 's3cret', '-q', ...args])
    await callApi(broker, 'DELETE', `/users/${name}`)
    return outcome
  }

  const limitsTag = isVersionAtLeast('4.3.8') ? 'administrator' : 'policymaker'
  it(`lets the tag ${limitsTag} set and clear the limits of a virtual host`, async () => {
    expect(await runWithTag(limitsTag, 'set_vhost_limits', '-p', bare, '{"max-queues":3}')).toMatchObject({
      exitCode: 0,
    })
    const listed = await runWithTag('management', 'list_vhost_limits', '-p', bare)
    expect(listed).toEqual({exitCode: 0, stdout: '{"max-queues":3}\n', stderr: ''})
    expect(await runWithTag(limitsTag, 'clear_vhost_limits', '-p', bare)).toMatchObject({exitCode: 0})
  })

  for (const [tag, ...args] of [
    ['management', 'set_vhost_limits', '-p', bare, '{"max-queues":3}'],
    ['policymaker', 'set_vhost_limits', '-p', vhost, '{"max-queues":3}'],
    ['policymaker', 'clear_vhost_limits', '-p', vhost],
    ['monitoring', 'set_user_limits', bare, '{"max-channels":3}'],
    ['monitoring', 'clear_user_limits', bare, 'all'],
    ['monitoring', 'list_topic_permissions', '-p', bare],
    ['monitoring', 'list_user_topic_permissions', bare],
    ['monitoring', 'set_topic_permissions', '-p', bare, bare, 'amq.topic', '', ''],
    ['monitoring', 'clear_topic_permissions', '-p', bare, bare],
    ['monitoring', 'set_permissions_globally', bare, '', '', ''],
    ['monitoring', 'set_vhost_tags', bare, 'x'],
    ['monitoring', 'update_vhost_metadata', bare, '--description', 'x'],
    ['monitoring', 'trace_on', '-p', bare],
  ] as [string, ...string[]][]) {
    it(`refuses ${args.join(' ')} to a user with the tag ${tag}`, async () => {
      expect(await runWithTag(tag, ...args)).toMatchObject({exitCode: 77, stdout: ''})
    })
  }
})
