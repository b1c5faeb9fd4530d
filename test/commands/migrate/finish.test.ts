import nock from 'nock'
import {describe, expect, it} from 'vitest'

import {useFakeClock} from '../../helpers/clock.ts'
import {createMigrationShovel, mockClusters, recordWrites, runMigrate} from '../../helpers/migration.ts'

const connection = {
  type: 'network',
  vhost: '/',
  user: 'web',
  peer_host: '10.0.0.1',
  name: '10.0.0.1:5 -> 10.0.0.9:5672',
}

describe('migrate finish', () => {
  it('does not report success for a virtual host that neither cluster has', async () => {
    mockClusters({blue: {'/api/vhosts': [{name: '/'}]}, green: {'/api/vhosts': [{name: '/'}]}})
    expect(await runMigrate('finish', '-p', 'typo')).toMatchObject({
      exitCode: 65,
      stderr: "Error: virtual host 'typo' does not exist on the source cluster, http://blue:15672.\n",
    })
  })

  it('names what stays on the old cluster, without repeating the other notes of the plan', async () => {
    useFakeClock()
    const overview = {cluster_name: 'blue', rabbitmq_version: '3.13.7', listeners: [{protocol: 'mqtt'}]}
    mockClusters({blue: {'/api/overview': overview}, green: {}})
    recordWrites()
    expect((await runMigrate('plan')).stderr).toContain('max_message_size')
    expect(await runMigrate('finish')).toMatchObject({
      exitCode: 0,
      stderr: expect.stringMatching(/^Note: retained MQTT messages stay.*\n$/),
    })
  })

  it.each([
    [
      'a queue that is active there',
      [createMigrationShovel('a', 'old')],
      {},
      "'a' in vhost '/' is still active on http://blue:15672: run migrate switch",
    ],
    [
      'a migration to a third cluster',
      [],
      {'/api/exchanges': [{vhost: 'web', name: 'rmqctl-migrate-marker', type: 'fanout'}]},
      "vhost 'web' is prepared for a migration only on http://blue:15672, so it may be migrating to another cluster: check --to, select another virtual host with --vhost, or run migrate start again",
    ],
    [
      'a client',
      [createMigrationShovel('a', 'new')],
      {'/api/connections': [{...connection, user_provided_name: 'shop'}]},
      'shop (user web, 10.0.0.1:5) is still connected to http://blue:15672',
    ],
    [
      'an unrelated shovel',
      [createMigrationShovel('a', 'new')],
      {'/api/connections': [{...connection, user_provided_name: 'Shovel imports'}]},
      'Shovel imports (user web, 10.0.0.1:5) is still connected to http://blue:15672',
    ],
    [
      'a queue whose node is down',
      [createMigrationShovel('a', 'new')],
      {'/api/queues': [{vhost: '/', name: 'other', type: 'classic', state: 'down'}]},
      "on http://blue:15672, queue 'other' in vhost '/' is down, so it may still have messages",
    ],
    [
      'messages, also in a queue that is not connected',
      [createMigrationShovel('a', 'new')],
      {'/api/queues': [{vhost: '/', name: 'other', type: 'classic', messages: 1}]},
      "'other' in vhost '/' still has 1 message on http://blue:15672",
    ],
  ])('removes nothing while the old cluster has %s', async (_, parameters, blue, reason) => {
    mockClusters({blue, green: {'/api/parameters': parameters}})
    expect(await runMigrate('finish')).toMatchObject({exitCode: 2, stderr: `Error: nothing was removed: ${reason}.\n`})
  })

  const delayed = {vhost: '/', name: 'later', type: 'x-delayed-message'}
  const nodes = (count: number) => Array.from({length: count}, (_, at) => ({name: `rabbit@${at}`, running: true}))
  it.each([
    ['a stream with messages', {'/api/queues': [{vhost: '/', name: 'log', type: 'stream', messages: 1}]}, 2],
    ['an empty stream', {'/api/queues': [{vhost: '/', name: 'log', type: 'stream', messages: 0}]}, 0],
    ['delayed messages', {'/api/nodes': nodes(1), '/api/exchanges': [{...delayed, messages_delayed: 1}]}, 2],
    ['no delayed messages', {'/api/nodes': nodes(1), '/api/exchanges': [{...delayed, messages_delayed: 0}]}, 0],
    ['none on one of two nodes', {'/api/nodes': nodes(2), '/api/exchanges': [{...delayed, messages_delayed: 0}]}, 2],
  ])('needs --allow-data-loss only if messages may stay behind: %s', async (_, blue, exitCode) => {
    useFakeClock()
    mockClusters({blue, green: {}})
    const writes = recordWrites()
    const outcome = await runMigrate('finish')
    expect(outcome.exitCode, outcome.stderr).toBe(exitCode)
    if (exitCode === 2) expect([outcome.stderr, writes.size]).toEqual([expect.stringContaining('Delete it there'), 0])
    expect(await runMigrate('finish', '--allow-data-loss')).toMatchObject({exitCode: 0})
  })

  it('does not leave the messages of a queue behind, even with --allow-data-loss', async () => {
    mockClusters({blue: {'/api/queues': [{vhost: '/', name: 'jobs', type: 'classic', messages: 1}]}, green: {}})
    expect(await runMigrate('finish', '--allow-data-loss')).toMatchObject({exitCode: 2})
  })

  it('removes nothing if a client connects while messages are counted', async () => {
    nock('http://blue:15672').get('/api/connections').query(true).reply(200, [], {vary: 'origin'})
    mockClusters({
      blue: {'/api/connections': [connection]},
      green: {'/api/parameters': [createMigrationShovel('a', 'new')]},
    })
    expect(await runMigrate('finish')).toMatchObject({
      exitCode: 2,
      stderr: 'Error: nothing was removed: user web (10.0.0.1:5) is still connected to http://blue:15672.\n',
    })
  })
})

describe('migrate finish after a 429', () => {
  /** Rejects the first deletion of one of two shovels, and changes the clusters during the wait. */
  async function finish(delayedQueue: string, change: (state: Record<string, unknown[]>) => unknown) {
    useFakeClock()
    const [queues, connections] = [[], []]
    const shovels = ['a', 'b'].map((name) => createMigrationShovel(name, 'new'))
    mockClusters({blue: {'/api/queues': queues, '/api/connections': connections}, green: {'/api/parameters': shovels}})
    nock('http://green:15672')
      .delete(`/api/parameters/shovel/%2F/rmqctl-migrate-${delayedQueue}`)
      .reply(429, () => {
        change({queues, connections, shovels})
        return ''
      })
    const removed: string[] = []
    for (const name of ['blue', 'green'])
      nock(`http://${name}:15672`)
        .persist()
        .delete(/./)
        .optionally()
        .reply((request: string | {url: string}) => {
          removed.push(decodeURIComponent(typeof request === 'string' ? request : request.url).replace(/.*\//, ''))
          return [204, '']
        })
    return {...(await runMigrate('finish', '--retries', '1')), removed}
  }
  const publish = ({queues}: Record<string, unknown[]>) =>
    queues?.push({vhost: '/', name: 'b', type: 'classic', messages: 1})

  it('removes nothing if a message has arrived', async () => {
    expect(await finish('a', publish)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining("nothing was removed: 'b' in vhost '/' still has 1 message"),
      removed: [],
    })
  })

  it('removes nothing if a client has connected', async () => {
    const outcome = await finish('a', ({connections}) => connections?.push(connection))
    expect(outcome).toMatchObject({exitCode: 2, stderr: expect.stringContaining('is still connected'), removed: []})
  })

  it('removes nothing if a queue was switched back', async () => {
    const outcome = await finish('a', ({shovels}) => shovels?.splice(1, 1, createMigrationShovel('b', 'old')))
    expect(outcome).toMatchObject({exitCode: 2, stderr: expect.stringContaining('is still active'), removed: []})
  })

  it('keeps the remaining shovels and exits with 3 if it has removed one', async () => {
    expect(await finish('b', publish)).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining("the cleanup was stopped: 'b' in vhost '/' still has 1 message"),
      removed: ['rmqctl-migrate-a'],
    })
  })

  it('continues if nothing has changed', async () => {
    const {exitCode, stderr, removed} = await finish('a', () => {})
    expect(exitCode, stderr).toBe(0)
    expect(removed.slice(0, 2)).toEqual(['rmqctl-migrate-a', 'rmqctl-migrate-b'])
  })
})

describe('migrate finish, while the old cluster changes', () => {
  const green = {'/api/parameters': [createMigrationShovel('a', 'new')]}
  const createQueue = (type: string) => ({vhost: '/', name: 'a', type, messages: 0})

  it('removes nothing if the count of 0 of a quorum queue was stale', async () => {
    useFakeClock()
    const queue = createQueue('quorum')
    setInterval(() => (queue.messages = 1), 9000)
    mockClusters({blue: {'/api/queues': [queue]}, green})
    const writes = recordWrites()
    expect([(await runMigrate('finish')).exitCode, writes.size]).toEqual([2, 0])
  })

  it('removes nothing if a client is connected only until the messages have been counted', async () => {
    const connections = [connection]
    mockClusters({blue: {'/api/connections': connections}, green})
    const writes = recordWrites((request) => void (request === 'blue GET /queues' && connections.pop()))
    expect([(await runMigrate('finish')).exitCode, writes.size]).toEqual([2, 0])
  })

  it.each([
    [undefined, 'during cleanup'],
    [429, 'the cleanup was stopped'],
  ])('reports a message that arrives during a deletion there with status %s', async (status, reason) => {
    useFakeClock()
    const queue = createQueue('classic')
    mockClusters({
      blue: {
        '/api/exchanges/%2F': [{vhost: '/', name: 'rmqctl-migrate-marker', type: 'fanout'}],
        '/api/queues': [queue],
      },
      green,
    })
    const writes = recordWrites((request) =>
      request.startsWith('blue DELETE') && queue.messages++ === 0 ? status : undefined,
    )
    expect(await runMigrate('finish', '--retries', '1')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining(reason),
    })
    expect(writes.has('blue DELETE /exchanges/%2F/rmqctl-migrate-marker')).toBe(status === undefined)
  })

  it('removes nothing if it has no statistics to show its clients', async () => {
    nock('http://blue:15672')
      .persist()
      .get('/api/channels/none')
      .reply(400, {error: 'bad_request', reason: 'Stats in management UI are disabled on this node'}, {vary: 'origin'})
    mockClusters({blue: {}, green})
    expect(await runMigrate('finish')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('must list clients'),
    })
  })
})

it('a dry run of migrate finish removes nothing from the old cluster', async () => {
  useFakeClock()
  const responses = {'/api/exchanges/%2F': [{vhost: '/', name: 'rmqctl-migrate-marker', type: 'fanout'}]}
  mockClusters({blue: responses, green: responses})
  const writes = recordWrites()
  expect([(await runMigrate('finish', '--dry-run')).exitCode, [...writes.keys()]]).toEqual([0, []])
})
