import {beforeEach, describe, expect, it} from 'vitest'
import {parseSelection} from '../../../src/cli/views/conditions.ts'
import {amqpConnectionColumns} from '../../../src/cli/views/connections.ts'
import {queueColumns} from '../../../src/cli/views/queues.ts'
import ListNodes from '../../../src/commands/list_nodes.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {management} from '../../helpers/management.ts'
import {mockNetwork, omittedQueues} from '../../helpers/network.ts'
import {run, withStreams} from '../../helpers/run.ts'

mockNetwork()
beforeEach(() => void useFakeClock())

const running = {vhost: 'orders', state: 'running', messages: 1, consumers: 0, memory: 1}
const small = {...running, name: 'small', type: 'classic', message_bytes: 1000}
const large = {...running, name: 'large', type: 'quorum', message_bytes: 5_000_000}
const log = {...running, name: 'log', type: 'stream', members: ['rabbit@one']}
const down = {vhost: 'orders', name: 'down', type: 'classic', state: 'down', node: 'rabbit@two'}
const fresh = {vhost: 'orders', name: 'fresh', type: 'classic', state: 'running', messages: 0, auto_delete: true}

function mockQueues(...queues: {name: string; arguments?: object}[]) {
  omittedQueues.push(...queues)
  management().persist().get('/api/vhosts/orders').query(true).optionally().reply(200, {name: 'orders'})
  management().persist().get('/api/queues/orders').query(true).reply(200, queues)
}

const list = (...argv: string[]) => run('list_queues', '-s', '-p', 'orders', 'name', ...argv)
const namesDown = (outcome: string) =>
  `Warning: 1 row is ${outcome}, because message_bytes is unknown:\n  'down' is down on node rabbit@two\n`
const incomplete = `${namesDown('not listed')}Error: the list may be incomplete.\n`

describe('the size of a quorum queue', () => {
  beforeEach(() => mockQueues(small, large))

  it('is sorted by and tested', async () => {
    expect(await list('--sort', 'message_bytes', '--reverse')).toEqual({
      exitCode: 0,
      stdout: 'large\nsmall\n',
      stderr: '',
    })
    expect((await list('--where', 'message_bytes>1MB')).stdout).toBe('large\n')
  })

  it.each([['--json'], ['-o', 'yaml'], ['-o', 'markdown']])('is printed with %s %s', async (...argv) => {
    expect((await list('message_bytes', ...argv)).stdout).toContain('5000000')
  })

  it('is printed on a terminal', async () => {
    const terminal = withStreams({stdout: {isTTY: true, columns: 80}})
    expect((await terminal.run('list_queues', '-p', 'orders', 'name', 'message_bytes')).stdout).toMatch(
      /large +5(\.0)? MB/,
    )
  })

  it.each(['table', 'csv', 'json', 'erlang'])('stays empty with --formatter %s', async (formatter) => {
    const {stdout, stderr} = await list('message_bytes', '--formatter', formatter)
    expect([stdout.includes('1000'), stdout.includes('5000000'), stderr]).toEqual([true, false, ''])
  })

  it('is explained if the rows are sorted by the empty cell', async () => {
    expect(await list('message_bytes', '--sort', 'message_bytes')).toEqual({
      exitCode: 0,
      stdout: 'small\t1000\nlarge\t\n',
      stderr: 'Note: like rabbitmqctl, this format omits the message_bytes of quorum queues: add --json.\n',
    })
  })
})

it.each([
  [['--where', 'message_bytes>0'], 3, 'small\n', incomplete],
  [['--where', 'message_bytes~^$'], 3, '', incomplete],
  [['--where', 'message_bytes>0', '--match', '^s'], 0, 'small\n', ''],
  [['messages', '--match', '^s'], 0, 'small\t1\n', ''],
  [['--where', 'policy~^$'], 0, 'down\nsmall\n', ''],
  [['--where', 'state=down'], 0, 'down\n', ''],
  [['--sort', 'message_bytes'], 0, 'small\ndown\n', namesDown('sorted last')],
  [['--sort', 'message_bytes', '--limit', '2'], 0, 'small\ndown\n', namesDown('sorted last')],
  [['--sort', 'message_bytes', '--limit', '1'], 3, 'small\n', incomplete],
])('lists a queue that is down with %j', async (argv, exitCode, stdout, stderr) => {
  mockQueues(small, down)
  expect(await list(...argv)).toEqual({exitCode, stdout, stderr})
})

it('names a queue without statistics, but does not fail for it', async () => {
  mockQueues(small, fresh)
  expect(await list('--where', 'message_bytes~^$')).toEqual({
    exitCode: 0,
    stdout: '',
    stderr: "Warning: 1 row is not listed, because message_bytes is unknown:\n  'fresh' has no statistics yet\n",
  })
})

it('takes the size of a stream to be missing, and says so when it sorts', async () => {
  mockQueues(small, log)
  expect(await list('--where', 'message_bytes~^$')).toEqual({exitCode: 0, stdout: 'log\n', stderr: ''})
  expect(await list('--sort', 'message_bytes', '--limit', '1')).toEqual({
    exitCode: 0,
    stdout: 'small\n',
    stderr: expect.stringMatching(/^Note: streams report no message_bytes/),
  })
  expect((await list('--sort', 'message_bytes', '--match', '^s')).stderr).toBe('')
})

it('says that a quorum queue has no timestamp to sort by', async () => {
  mockQueues(small, large)
  expect((await list('--sort', 'head_message_timestamp')).stderr).toMatch(/^Note: quorum queues and streams report no/)
  expect((await list('head_message_timestamp')).stderr).toBe('')
})

it('names a misspelt key, but not one that is merely absent', async () => {
  mockQueues({...small, arguments: {'x-max-length': 5}})
  expect((await list('--where', 'arguments.x-max-lenght>0')).stderr).toContain('some have arguments.x-max-length')
  expect((await list('--where', 'arguments.x-expires>0')).stderr).toBe('')
})

it('does not delete a queue whose value is unknown', async () => {
  mockQueues(small, down)
  expect(await run('delete_queue', '-q', '-p', 'orders', '--where', 'message_bytes~^$', '--yes')).toEqual({
    exitCode: 0,
    stdout: 'No queues match.\n',
    stderr: namesDown('not selected'),
  })
})

it.each([
  [
    'message_bytes>0',
    queueColumns,
    {...large, members: ['a', 'b', 'c'], online: ['a']},
    'has lost quorum (offline: b, c)',
  ],
  ['messages=1', queueColumns, {...small, state: 'unresponsive'}, 'is unresponsive'],
  ['effective_policy_definition.expires~^$', queueColumns, down, 'is down on node rabbit@two'],
  ['effective_policy_definition.expires~^$', queueColumns, {...down, effective_policy_definition: {}}, undefined],
  ['client_properties.product~^$', amqpConnectionColumns, {name: 'new'}, 'has no statistics yet'],
  ['client_properties.product~^$', amqpConnectionColumns, {name: 'old', protocol: 'AMQP 0-9-1'}, undefined],
  ['version!=4.2.5', ListNodes.columns, {name: 'two', state: 'down'}, 'is down'],
])('%s selects no row with an unknown value (%#)', (condition, columns, item, reason) => {
  const selection = parseSelection({where: [condition]}, columns, 'name')
  expect([selection.includes(item), selection.findUnknown(item)?.reason]).toEqual([reason === undefined, reason])
})
