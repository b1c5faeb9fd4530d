import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../helpers/clock.ts'
import {createMessages} from '../../helpers/fake_broker.ts'
import {FakeDirectory, fullAccess} from '../../helpers/fake_directory.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run, runAs} from '../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
  broker.addQueue('failed', createMessages(1))
  broker.addQueue('work', [], {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'})
  broker.addExchange('events', 'fanout')
  broker.bind('events', 'work')
})

const setEntry = (patterns: object) =>
  broker.responses.set('/permissions/guest', {user: 'guest', vhost: '/', ...fullAccess, ...patterns})

it('the dry run of a conversion exits with 77 if its lease is forbidden, and advises a pattern for every run', async () => {
  setEntry({configure: '^(?!rmqctl-replacing-)'})
  const outcome = await run('convert_queues', 'work', '--dry-run')
  expect(outcome).toMatchObject({exitCode: 77, stderr: expect.stringContaining('|^(rmqctl-.*)$')})
  setEntry({configure: '^(?!other$)'})
  expect(await run('convert_queues', 'work', '--dry-run')).toMatchObject({exitCode: 0})
})

describe.each([
  ['move_messages failed work', {configure: '^(?!rmqctl-)'}],
  ['move_messages failed work', {configure: '^rmqctl-'}],
  ['move_messages failed work', {write: '^(?!work$)'}],
  ['move_messages failed work', {read: ''}],
  ['move_messages failed work --header a=1', {write: '^(?!work$)'}],
  ['move_messages failed work --header a=1', {write: '^(?!rmqctl-)'}],
  ['move_messages failed work --header a=1', {read: '^(?!failed$)'}],
  ['requeue_messages failed', {write: '^(?!work$)'}],
  ['declare_queue new', {configure: '^$'}],
  ['declare_exchange new', {configure: '^$'}],
  ['declare_binding events failed', {read: '^$'}],
  ['delete_exchange events', {configure: '^$'}],
  ['get_messages failed', {read: '^$'}],
  ['publish_message --exchange events hi', {write: '^$'}],
  ['trace_tail --exchange events', {read: '^rmqctl-'}],
  ['api --method PUT queues/%2F/new', {configure: '^$'}],
])('the dry run of %s', (line, patterns) => {
  const argv = [...line.split(' '), '--dry-run']

  it(`exits with 77 under ${JSON.stringify(patterns)}`, async () => {
    setEntry(patterns)
    expect(await run(...argv)).toMatchObject({exitCode: 77, stderr: expect.stringContaining('set_permissions')})
    expect(broker.writes).toEqual([])
  })

  it('passes if only other names are forbidden', async () => {
    setEntry({configure: '^(?!other$)', write: '^(?!other$)', read: '^(?!other$)'})
    expect(await run(...argv)).toMatchObject({exitCode: 0})
  })
})

it.each([
  ['true', 0],
  ['false', 77],
])('a dry run without an entry, with temporary users set to %s, exits with %d', async (value, exitCode) => {
  broker.responses.set('/permissions/guest', undefined)
  const env = {RMQCTL_TEMPORARY_USERS: value}
  expect(await runAs('rmqctl', env, 'declare_queue', 'new', '--dry-run')).toMatchObject({exitCode})
  expect(broker.writes).toEqual([])
})

it('a dry run passes for a user who cannot read its entry', async () => {
  broker.responses.set('/whoami', {name: 'guest', tags: ['management']})
  expect(await run('declare_queue', 'new', '--dry-run')).toMatchObject({exitCode: 0})
  expect(broker.requests).not.toContain('GET /permissions/guest')
})

it('a requeue that may not write to the origin is refused before it stages a message', async () => {
  const death = {queue: 'work', reason: 'rejected', exchange: '', count: 1, time: 1, 'routing-keys': ['work']}
  broker.addQueue('failed', createMessages(1, {'x-last-death-queue': 'work', 'x-death': [death]}))
  setEntry({write: '^(?!work$)'})
  expect(await run('requeue_messages', 'failed', '--yes')).toMatchObject({exitCode: 77})
  expect(broker.startedShovels).toEqual([])
})
