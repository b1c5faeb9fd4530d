import nock from 'nock'
import {describe, expect, it} from 'vitest'
import {testBrokerCommand, testSelection} from '../helpers/base_commands.ts'
import {
  hiddenVhostError,
  management,
  mockMissingQueue,
  mockOverview,
  mockOwnEntry,
  mockWhoami,
  notFound,
  specialChars,
} from '../helpers/management.ts'
import {omittedQueues, removeDefaultMocks} from '../helpers/network.ts'
import {run, runAs} from '../helpers/run.ts'

const find = (name = 'q', vhost = 'orders') =>
  management().get(`/api/queues/${vhost}/${name}`).query({
    columns: 'vhost,name,messages_ready,type,state,node,members,online',
    disable_stats: 'true',
    enable_queue_totals: 'true',
  })
/** Mocks the listing with totals. Its filter ignores case, so the response may have other queues too. */
const listed = (items: object[], pattern = '^q$') =>
  management()
    .get('/api/queues/orders')
    .query((query) => query.enable_queue_totals === 'true' && query.name === pattern)
    .reply(200, {items})
function mockQueue(fields: object = {messages_ready: 2}) {
  const queue = {name: 'q', type: 'classic', ...fields}
  find().reply(200, queue)
  if (queue.type !== 'classic') listed([queue])
}
function mockMissingVhost() {
  nock.cleanAll()
  removeDefaultMocks()
  mockMissingQueue('orders', 'q', 404)
}
/** Mocks the request right before a deletion with a condition. */
const check = () =>
  management().get('/api/queues/orders/q').query({
    columns: 'messages_ready,type,state,node,members,online',
    disable_stats: 'true',
    enable_queue_totals: 'true',
  })
const running = {type: 'classic', state: 'running', messages_ready: 0}
const remove = (vhost = 'orders', name = 'q') => management().delete(`/api/queues/${vhost}/${name}`)
const refused = (reason: string, query = {}) => remove().query(query).reply(400, {error: 'bad_request', reason})
const banner = "Deleting queue 'q' on vhost 'orders' ...\n"
const argv = ['delete_queue', '-p', 'orders', 'q']
const done = 'Queue was successfully deleted with 2 ready messages\n'

describe('delete_queue', () => {
  testBrokerCommand({
    argv,
    banner: banner.trimEnd(),
    firstRequest: () => find(),
  })

  it('names the missing permission if only the deletion is refused', async () => {
    mockQueue()
    remove().twice().reply(401, {error: 'not_authorised', reason: 'Access refused.'})
    mockOwnEntry({read: '.*'})
    mockWhoami(['administrator'])
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(77)
    expect(stderr).toContain("set_permissions -p orders guest '^(q)$' '^$' '.*'\n")
  })

  for (const [options, stdout] of Object.entries({
    '': `${banner}${done}`,
    '-q': done,
    '-s': done,
    '--formatter json': '{"message":"Queue was successfully deleted with 2 ready messages"}\n',
    '--formatter erlang': `${banner}<<"Queue was successfully deleted with 2 ready messages">>\n`,
  })) {
    it(`prints how many messages were ready, with ${options || 'no option'}`, async () => {
      mockQueue()
      remove().reply(204)
      const outcome = await run(...argv, ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('counts only the listed queue with exactly this name before 3.13.1', async () => {
    find('a.b%20%2F%C3%A4%5C').reply(200, {type: 'classic'})
    const items = [
      {name: 'A.B /Ä\\', messages_ready: 5},
      {name: 'a.b /ä\\', type: 'classic', messages_ready: 7},
    ]
    listed(items, '^a\\.b\\ \\/ä\\\\$')
    remove('orders', 'a.b%20%2F%C3%A4%5C').reply(204)
    const {stdout} = await run('-q', 'delete_queue', '-p', 'orders', 'a.b /ä\\')
    expect(stdout).toBe('Queue was successfully deleted with 7 ready messages\n')
  })

  for (const [queue, message] of [
    [{type: 'stream', messages_ready: 4}, 'Queue was successfully deleted with 0 ready messages\n'],
    [{type: 'stream'}, 'Queue was successfully deleted with 0 ready messages\n'],
    [{type: 'quorum', messages_ready: 0}, 'Queue was successfully deleted\n'],
    [{type: 'quorum'}, 'Queue was successfully deleted\n'],
  ] as const) {
    it(`prints no count for ${JSON.stringify(queue)}`, async () => {
      mockQueue(queue)
      remove().reply(204)
      expect(await run('-q', ...argv)).toEqual({exitCode: 0, stdout: message, stderr: ''})
    })
  }

  for (const [options, query, shown] of [
    [['--if-empty'], {'if-empty': 'true'}, 'if queue is empty ...'],
    [['-u'], {'if-unused': 'true'}, 'if queue is unused ...'],
    [['-ue'], {'if-empty': 'true', 'if-unused': 'true'}, 'if queue is empty and if queue is unused ...'],
    [['--if-unused=false', '-e', '--no-if-empty'], {}, '...'],
  ] as const) {
    it(`passes the conditions to the broker with ${options.join(' ')}`, async () => {
      mockQueue()
      if (shown !== '...') check().reply(200, running)
      remove().query(query).reply(204)
      const {exitCode, stdout} = await run(...argv, ...options)
      expect({exitCode, stdout}).toEqual({
        exitCode: 0,
        stdout: `Deleting queue 'q' on vhost 'orders' ${shown}\n${done}`,
      })
    })
  }

  for (const [option, condition, reason, old] of [
    ['-e', 'if-empty', "queue 'q' in vhost 'orders' not empty", 'Queue is not empty'],
    ['-u', 'if-unused', "queue 'q' in vhost 'orders' in use", 'Queue is in use'],
  ] as const) {
    for (const [version, exitCode, message] of [
      ['3.10.8', 64, old],
      ['4.0.5', 69, `{:amqp_error, :precondition_failed, ~c"${reason}", :none}`],
    ] as const) {
      it(`fails as ${version} does if ${condition} is not met, with any formatter`, async () => {
        for (const options of [[], ['--formatter', 'json']]) {
          mockQueue()
          check().reply(200, running)
          refused(reason, {[condition]: 'true'})
          mockOverview(version)
          const outcome = await run(...argv, option, ...options)
          expect(outcome).toMatchObject({exitCode, stderr: `Error:\n${message}\n`})
        }
      })
    }
  }

  it("prints the broker's error for a quorum queue with a condition, as rabbitmqctl", async () => {
    const reason =
      "cannot delete queue 'q' in vhost 'orders'. queue.delete operations with if-empty flag set are not supported by quorum queues"
    mockQueue({type: 'quorum'})
    check().reply(200, {...running, type: 'quorum'})
    refused(reason, {'if-empty': 'true'})
    const stderr = `Error:\n{:amqp_error, :not_implemented, ~c"${reason}", :none}\n`
    expect(await runAs('rabbitmqctl', {}, ...argv, '-e')).toMatchObject({exitCode: 69, stderr})
  })

  describe('with a condition', () => {
    const down = {vhost: 'orders', name: 'q', type: 'classic', state: 'down', node: 'rabbit@three'}

    it('sends no deletion for a queue that has messages', async () => {
      mockQueue()
      check().reply(200, {...running, messages_ready: 2})
      mockOverview('3.10.8')
      expect(await run(...argv, '-e')).toMatchObject({exitCode: 64, stderr: 'Error:\nQueue is not empty\n'})
    })

    it.each([
      ['was stopped', 200, {type: 'rabbit_classic_queue', state: 'stopped'}],
      ['was killed', 500, ''],
      ['is down on 3.10.8', 404, notFound],
    ])('sends no deletion if the node %s', async (_, status, body) => {
      omittedQueues.push(down)
      if (status === 404) mockOverview('3.10.8')
      find().reply(status, body)
      listed([])
      check().reply(status, body)
      listed([])
      expect(await run(...argv, '-e')).toEqual({
        exitCode: 69,
        stdout: "Deleting queue 'q' on vhost 'orders' if queue is empty ...\n",
        stderr: "Error: queue 'q' in vhost 'orders' is down on node rabbit@three: try again when it is running.\n",
      })
    })

    it('keeps a running quorum queue, which the broker refuses, also with --allow-data-loss', async () => {
      mockQueue({type: 'quorum', messages_ready: 100})
      management()
        .get(/status$/)
        .reply(404, notFound)
      check().reply(200, {...running, type: 'quorum', messages_ready: 100})
      refused('queue.delete operations with if-empty flag set are not supported by quorum queues', {'if-empty': 'true'})
      const {exitCode, stderr} = await run(...argv, '-e', '--allow-data-loss')
      expect(stderr).toContain('not supported by quorum queues')
      expect(exitCode).toBe(69)
    })

    it('deletes an unavailable queue with --allow-data-loss', async () => {
      omittedQueues.push(down)
      find().reply(500)
      listed([down])
      check().reply(500)
      listed([down])
      remove().reply(204)
      expect(await run(...argv, '-e', '--allow-data-loss')).toMatchObject({exitCode: 0, stderr: ''})
    })
  })

  it.each([
    [{name: 'a:1 -> b:2'}, "run: rmqctl close_connection 'a:1 -> b:2' 'closed by an operator'\n"],
    [[], 'Find that with describe_queue, and close it with close_connection.\n'],
  ])('names close_connection for an exclusive queue with the owner %j', async (owner, advice) => {
    const reason = "cannot obtain exclusive access to locked queue 'q' in vhost 'orders'."
    mockQueue()
    refused(reason)
    management()
      .get('/api/queues/orders/q')
      .query({columns: 'owner_pid_details,consumer_details'})
      .reply(200, {owner_pid_details: owner})
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(65)
    expect(stderr).toContain(reason)
    expect(stderr).toContain(advice)
  })

  it('reports that it cannot force a deletion that the API refuses', async () => {
    mockQueue()
    refused("cannot delete protected queue 'q' in vhost 'orders'")
    const {exitCode, stderr} = await run(...argv, '--force')
    expect(exitCode).toBe(65)
    expect(stderr).toMatch(
      /^Note: the management API cannot force a deletion: set --via to do so\.\nError: .*protected/,
    )
  })

  it('ignores --force if the API deletes the queue', async () => {
    mockQueue()
    remove().reply(204)
    expect(await run(...argv, '--force')).toEqual({
      exitCode: 0,
      stdout: `${banner}${done}`,
      stderr: '',
    })
  })

  const unknown = {'4.0.5': 'Queue not found', '4.1.0': 'No such queue was found'}
  for (const [version, text] of Object.entries(unknown)) {
    it(`fails for an unknown queue as ${version} does, with any formatter`, async () => {
      for (const options of [[], ['--formatter', 'json']]) {
        find().reply(404, notFound)
        mockOverview(version)
        const {exitCode, stderr} = await run(...argv, ...options)
        expect({exitCode, stderr}).toEqual({exitCode: 64, stderr: `Error:\n${text}\n`})
      }
    })
  }

  it('lists no queues for a missing queue with --if-empty --if-exists', async () => {
    find().reply(404, notFound)
    management().get('/api/exchanges/orders/amq.default').query(true).reply(200, {name: ''})
    const {exitCode, stderr} = await run(...argv, '--if-empty', '--if-exists', '--trace-http')
    expect(exitCode).toBe(0)
    expect(stderr).not.toContain('/api/queues/orders?')
  })

  it('fails for an unknown vhost as for an unknown queue', async () => {
    mockMissingVhost()
    mockWhoami(['administrator'])
    mockOverview('3.10.8')
    expect(await run(...argv)).toEqual({exitCode: 64, stdout: banner, stderr: 'Error:\nQueue not found\n'})
  })

  it('exits with 77 when the user cannot see the vhost', async () => {
    mockMissingVhost()
    mockWhoami(['management'])
    expect(await run(...argv)).toEqual({exitCode: 77, stdout: banner, stderr: hiddenVhostError})
  })

  it('encodes special characters in names', async () => {
    find(specialChars.segment, specialChars.segment).reply(200, running)
    remove(specialChars.segment, specialChars.segment).reply(204)
    expect(await run('delete_queue', '-p', specialChars.name, specialChars.name)).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
  })

  it('refuses an empty name as rabbitmqctl does', async () => {
    const {exitCode, stdout, stderr} = await run('delete_queue', '')
    expect({exitCode, stdout}).toEqual({exitCode: 65, stdout: ''})
    expect(stderr).toMatch(/^Error: Bad argument: queue name cannot be an empty string\n/)
  })

  for (const name of ['a\nb', 'ab\r']) {
    it(`refuses the name ${JSON.stringify(name)} before any request`, async () => {
      const {exitCode, stderr} = await run('delete_queue', '-p', 'orders', name)
      expect(exitCode).toBe(65)
      expect(stderr).toContain('cannot be addressed over the management API')
    })
  }

  testSelection({
    argv: ['delete_queue', '-p', 'orders'],
    pluralNoun: 'queues',
    pastParticiple: 'deleted',
    list: (names) => {
      const columns = 'name,type,exclusive,messages,state,node,members,online'
      const query = {columns, disable_stats: 'true', enable_queue_totals: 'true', sort: ''}
      const queues = names.map((name) => ({name, type: 'classic', messages: 3}))
      management().get('/api/queues/orders').query(query).reply(200, queues)
    },
    remove: (name) => remove('orders', name),
  })
})
