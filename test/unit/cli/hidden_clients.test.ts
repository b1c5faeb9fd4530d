import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../helpers/clock.ts'
import {createMessages} from '../../helpers/fake_broker.ts'
import {FakeDirectory} from '../../helpers/fake_directory.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run, withStreams} from '../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
  broker.responses.set('/whoami', {name: 'guest', tags: ['policymaker']})
  broker.addQueue('idle')
})

const channelOf = (user: string) => ({name: `${user} (1)`, connection_name: user, user, node: 'rabbit@one'})

/** Adds the queue `work` with one consumer, which the list of consumers has only if it is the caller's. */
function addWorker(channel: {user?: string}, tag = 'worker'): void {
  const consumer = {queue: {name: 'work', vhost: '/'}, consumer_tag: tag, channel_details: channel}
  broker.addQueue('work').overrides = {consumers: 1, consumer_details: [consumer]}
  broker.responses.set('/consumers', channel.user === 'guest' ? [consumer] : [])
}

const listQueueReads = () => broker.requests.filter((request) => request.startsWith('GET /queues/'))

describe('list_consumers without the monitoring tag', () => {
  it.each([
    ['app', ['GET /queues/work']],
    ['guest', []],
  ])('lists the consumer of %s, with %j', async (user, reads) => {
    addWorker(channelOf(user))
    expect(await run('list_consumers', '-s', 'queue_name')).toEqual({exitCode: 0, stdout: 'work\n', stderr: ''})
    expect(listQueueReads()).toEqual(reads)
  })

  it('skips a queue that is deleted meanwhile', async () => {
    addWorker(channelOf('app'))
    broker.responses.set('/queues/work', undefined)
    expect(await run('list_consumers', '-s', 'queue_name')).toMatchObject({exitCode: 0, stdout: ''})
  })
})

describe.each([
  'close_all_connections bye',
  'close_all_connections --global bye',
  'close_connection --where user!=other bye --yes',
  'close_connection --match ^billing bye --yes',
  'list_connections',
  'list_channels',
])('%s', (line) => {
  it('exits with 3 if the consumer of another user shows that it misses a client', async () => {
    addWorker(channelOf('app'))
    const stderr = expect.stringContaining("user 'app' consumes from 'work' in vhost '/'")
    expect(await run(...line.split(' '))).toMatchObject({exitCode: 3, stderr})
  })

  it("succeeds if the only consumer is the user's own", async () => {
    addWorker(channelOf('guest'))
    expect(await run(...line.split(' '))).toMatchObject({exitCode: 0})
  })

  it('reads no queue for a monitoring user', async () => {
    addWorker(channelOf('app'))
    broker.responses.set('/whoami', {name: 'guest', tags: ['monitoring']})
    expect(await run(...line.split(' '))).toMatchObject({exitCode: 0})
    expect(broker.requests.filter((request) => request.startsWith('GET /queues'))).toEqual([])
  })
})

describe("another user's client does not matter", () => {
  it.each(['list_connections --where user=guest', 'close_connection --where name~^other bye --yes'])(
    'to %s',
    async (line) => {
      addWorker(channelOf('app'))
      expect(await run(...line.split(' '))).toMatchObject({exitCode: 0})
    },
  )

  it('to close_all_connections --global on another node', async () => {
    addWorker({...channelOf('app'), node: 'rabbit@two'} as {user: string})
    expect(await run('close_all_connections', '--global', 'bye')).toMatchObject({exitCode: 0})
  })

  it('to close_all_connections once it has reached --limit', async () => {
    addWorker(channelOf('app'))
    broker.responses.set('/connections', [{name: 'own', vhost: '/', user: 'guest', node: 'rabbit@one'}])
    broker.accept(/^DELETE/)
    const outcome = await run('-q', 'close_all_connections', '--limit', '1', 'bye')
    expect(outcome).toEqual({exitCode: 0, stdout: 'Closed 1 connections\n', stderr: ''})
  })
})

describe('a guard without the monitoring tag', () => {
  const withFile = withStreams({stdin: '{"queues": []}'})

  it.each([
    ['refuses to prune a queue on which another user waits', 2, () => addWorker(channelOf('app'))],
    ['prunes a queue without consumers', 0, () => {}],
  ])('%s', async (_, exitCode, arrange) => {
    arrange()
    expect(await withFile.run('apply', '-', '-p', '/', '--prune', '--dry-run')).toMatchObject({exitCode})
  })

  it.each([
    ['0', 2],
    ['l_c54b7ea170fe9ddd_receiver', 0],
  ])('takes a consumer without a channel for AMQP 1.0 by its tag %s, and exits with %d', async (tag, exitCode) => {
    broker = new FakeDirectory('4.1.3')
    broker.responses.set('/whoami', {name: 'guest', tags: ['policymaker']})
    broker.addQueue('failed', createMessages(1))
    addWorker({}, tag)
    expect(await run('move_messages', 'failed', 'work', '--dry-run')).toMatchObject({exitCode})
  })

  it('does not convert a queue whose declarations by another user would fail', async () => {
    addWorker(channelOf('app'))
    const outcome = await run('convert_queues', 'work', '--allow-data-loss', '--dry-run')
    expect(outcome).toMatchObject({exitCode: 2, stderr: expect.stringContaining('may affect user app')})
  })
})
