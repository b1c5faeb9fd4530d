import {beforeEach, describe, expect, it} from 'vitest'
import {readCommands} from '../../../scripts/manifest.ts'
import {MigrationCommand} from '../../../src/cli/base/migration.ts'
import {MultiStepCommand} from '../../../src/cli/base/multi_step.ts'
import {RemovalCommand} from '../../../src/cli/base/removal.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {createMessages, FakeBroker} from '../../helpers/fake_broker.ts'
import {fullAccess, toHashFields} from '../../helpers/fake_directory.ts'
import {createMigrationShovel, mockClusters, recordWrites, runMigrate} from '../../helpers/migration.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run, withStreams} from '../../helpers/run.ts'

mockNetwork()
beforeEach(() => void useFakeClock())

/** How `GET /api/nodes` shows a node. A detached one is not running, but has statistics. */
const nodeFields = {
  running: {running: true, os_pid: '1', uptime: 600_000},
  detached: {running: false, os_pid: '1', uptime: 600_000},
  absent: {running: false},
}

const listNodes = (...states: (keyof typeof nodeFields)[]) =>
  states.map((state, index) => ({name: `rabbit@mq${index + 1}`, ...nodeFields[state]}))

const healthy = listNodes('running', 'running', 'running')
const oneAbsent = listNodes('running', 'running', 'absent')
const twoAbsent = listNodes('running', 'absent', 'absent')
const minoritySide = listNodes('running', 'detached', 'detached')
const majoritySide = listNodes('running', 'running', 'detached')

const partitionText = 'a network partition separates rabbit@mq1 from rabbit@mq2 and rabbit@mq3'
const absenceText = 'rabbit@mq1 cannot reach rabbit@mq2 and rabbit@mq3'

describe('a command of several steps', () => {
  let broker: FakeBroker
  beforeEach(() => {
    broker = new FakeBroker('3.13.7')
    broker.addQueue('a', createMessages(3))
    broker.addQueue('b')
    broker.addQueue('dead')
    broker.policies.set('p', {name: 'p', vhost: '/', pattern: '^x$', 'apply-to': 'all', priority: 0, definition: {}})
  })

  const showNodes = (before: object[], afterFirstWrite = before) =>
    broker.on(/^GET \/nodes$/, () => [200, broker.writes.length === 0 ? before : afterFirstWrite])

  const writeQueueFile = (name = 'c') => writeDefinitionsFile(`queues: [{name: ${name}, vhost: /}]`)
  const writeBackup = () => writeDefinitionsFile('{"routing_key":"b","payload":"m1","payload_encoding":"string"}\n')
  const apply = (...args: string[]) => run('apply', writeQueueFile(), ...args)

  const commands = {
    apply,
    convert_queues: () => run('convert_queues', 'b'),
    update_policy: () => run('update_policy', 'p', 'max-length=5'),
    move_messages: () => run('move_messages', 'a', 'b'),
    'publish_message --from': () => run('publish_message', '--from', writeBackup()),
  }

  it.each(
    Object.entries({
      ...commands,
      'apply --dry-run': () => apply('--dry-run'),
      'apply without changes': () => run('apply', writeQueueFile('b')),
      update_operator_policy: () => run('update_operator_policy', 'p', 'max-length=5'),
      requeue_messages: () => run('requeue_messages', 'dead'),
    }),
  )('%s is refused during a network partition', async (_, runCommand) => {
    showNodes(minoritySide)
    expect(await runCommand()).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining(`nothing was changed: ${partitionText}`),
    })
    expect(broker.writes).toEqual([])
  })

  it.each(Object.entries(commands))(
    '%s exits with 3 if a network partition begins meanwhile',
    async (_, runCommand) => {
      showNodes(healthy, minoritySide)
      expect(await runCommand()).toMatchObject({
        exitCode: 3,
        stderr: expect.stringContaining(`its changes may be lost: ${partitionText}`),
      })
    },
  )

  it.each(Object.entries(commands))(
    '%s succeeds without a warning if one of three nodes stops',
    async (_, runCommand) => {
      showNodes(healthy, oneAbsent)
      expect(await runCommand()).toMatchObject({exitCode: 0, stderr: expect.not.stringMatching(/partition|reach/)})
    },
  )

  it('is refused on the majority side too, since a load balancer may send the next request to the other', async () => {
    showNodes(majoritySide)
    expect(await apply()).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('separates rabbit@mq1 and rabbit@mq2 from rabbit@mq3'),
    })
  })

  it('ignores the field `partitions`, which outlasts a partition', async () => {
    showNodes(oneAbsent.map((node) => ({...node, ...(node.running && {partitions: ['rabbit@mq3']})})))
    expect(await apply()).toMatchObject({exitCode: 0, stderr: ''})
  })

  it.each([
    ['two of three nodes are', twoAbsent, absenceText],
    ['one of two nodes is', listNodes('running', 'absent'), 'rabbit@mq1 cannot reach rabbit@mq2'],
  ])('succeeds with a warning if %s absent from the start', async (_, nodes, text) => {
    showNodes(nodes)
    expect(await apply()).toMatchObject({
      exitCode: 0,
      stderr: `Warning: ${text}. If the cause is a network partition, changes may be lost.\n`,
    })
  })

  it.each([
    ['the node loses its majority', healthy, twoAbsent, absenceText],
    ['absent nodes turn out to be running', twoAbsent, minoritySide, partitionText],
  ])('exits with 3 if %s meanwhile', async (_, before, after, text) => {
    showNodes(before, after)
    expect(await apply()).toMatchObject({exitCode: 3, stderr: expect.stringContaining(`may be lost: ${text}`)})
  })

  it.each([
    ['nodes are starting or stopping', minoritySide, minoritySide],
    ['the node loses its majority afterwards', healthy, twoAbsent],
  ])('succeeds with Khepri, which has committed the changes, if %s', async (_, before, after) => {
    broker.on(/^GET \/feature-flags$/, () => [200, [{name: 'khepri_db', state: 'enabled'}]])
    showNodes(before, after)
    expect(await apply()).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('assumes Mnesia if the user may not list feature flags, as before 3.13', async () => {
    broker.on(/^GET \/feature-flags$/, () => [401, {error: 'not_authorised', reason: 'Not administrator user'}])
    showNodes(minoritySide)
    expect(await apply()).toMatchObject({exitCode: 69, stderr: expect.stringContaining(partitionText)})
  })

  it('succeeds if the user may not list nodes', async () => {
    broker.on(/^GET \/nodes$/, () => [401, {error: 'not_authorised', reason: 'Not monitor user'}])
    expect(await apply()).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('succeeds with a warning if the nodes cannot be read afterwards', async () => {
    broker.on(/^GET \/nodes$/, () => (broker.queues.has('c') ? [503] : [200, healthy]))
    expect(await apply()).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('Warning: rmqctl could not check for a network partition after its changes'),
    })
  })

  it.each(['apply', 'convert_queues'])('%s --abort only warns of a network partition beforehand', async (command) => {
    showNodes(minoritySide)
    expect(await run(command, '--abort')).toEqual({
      exitCode: 0,
      stdout: 'There is nothing to abort.\n',
      stderr: `Warning: ${partitionText}. Ending it could discard changes.\n`,
    })
  })

  it('succeeds if the node loses its majority, but there was nothing to change', async () => {
    broker.once(/^GET \/nodes$/, () => [200, healthy])
    showNodes(twoAbsent)
    expect(await run('apply', writeQueueFile('b'))).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('keeps the error of a partial failure, and warns that the other changes may be lost', async () => {
    showNodes(healthy, minoritySide)
    broker.on(/^(PUT \/queues\/d|POST \/definitions)$/, () => [400, {error: 'bad_request', reason: 'refused'}])
    const file = writeDefinitionsFile('queues: [{name: c, vhost: /}, {name: d, vhost: /}]')
    const {exitCode, stderr} = await run('apply', file)
    expect(stderr).toContain(`Warning: the changes made may be lost: ${partitionText}.`)
    expect(stderr).toContain('1 of 2 changes was not made')
    expect(exitCode).toBe(3)
  })

  it.each([
    ['with', 'c', '1 to create'],
    ['without', 'b', 'nothing to change'],
  ])('is predicted to fail by diff %s differences, which still shows the plan', async (_, queue, planText) => {
    showNodes(minoritySide)
    expect(await run('diff', writeQueueFile(queue))).toMatchObject({
      exitCode: 69,
      stdout: expect.stringContaining(planText),
      stderr: expect.stringContaining(`apply would fail: ${partitionText}`),
    })
  })

  it('publishes the messages of a pipe, which may have no other copy, and reports the partition', async () => {
    showNodes(minoritySide)
    const stdin = '{"routing_key":"b","payload":"m1","payload_encoding":"string"}\n'
    expect(await withStreams({stdin}).run('publish_message', '--from', '-')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining(`its changes may be lost: ${partitionText}`),
    })
    expect(broker.getPayloads('b')).toEqual(['m1'])
  })

  it('does not include the publishing of a single message', async () => {
    showNodes(minoritySide)
    expect(await run('publish_message', '--routing-key', 'b', 'm1')).toMatchObject({exitCode: 0, stderr: ''})
  })
})

describe('migrate', () => {
  const queues = [{vhost: '/', name: 'a', type: 'classic', durable: true, arguments: {}, messages: 0}]
  const grants = [{vhost: '/', user: 'guest', ...fullAccess}]

  function mockMigration(partitioned: 'blue' | 'green') {
    const createCluster = (name: string) => ({
      '/api/nodes': name === partitioned ? minoritySide : [],
      '/api/vhosts': [{name: '/'}],
      '/api/queues': queues,
      '/api/queues/%2F': queues,
      '/api/users': [{name: 'guest', tags: ['administrator'], limits: {}, ...toHashFields('guest')}],
      '/api/permissions': grants,
      '/api/permissions/%2F/guest': grants[0],
    })
    const links = {'/api/parameters': [createMigrationShovel('a', 'new')]}
    mockClusters({blue: createCluster('blue'), green: {...createCluster('green'), ...links}})
    return recordWrites()
  }

  describe.each([
    ['blue', 'http://blue:15672'],
    ['green', 'the new cluster'],
  ] as const)('during a network partition of %s', (cluster, name) => {
    it.each(['plan', 'start', 'switch --all', 'finish'])('refuses %s', async (command) => {
      const writes = mockMigration(cluster)
      expect(await runMigrate(...command.split(' '))).toMatchObject({
        exitCode: 69,
        stderr: expect.stringContaining(`nothing was changed: on ${name}, ${partitionText}`),
      })
      expect(writes.size).toBe(0)
    })

    it.each(['status', 'switch --all --rollback --dry-run'])('allows %s', async (command) => {
      mockMigration(cluster)
      expect(await runMigrate(...command.split(' '))).toMatchObject({exitCode: 0})
    })
  })
})

it('guards every command that can succeed in part, except those that need no guard', async () => {
  const unguarded: string[] = []
  for (const {id} of Object.values(readCommands())) {
    const file = new URL(`../../../src/commands/${id.replace(':', '/')}.ts`, import.meta.url)
    const {default: Class} = await import(file.href)
    if (Class.effect !== 'write' || !Class.exits?.partial) continue
    // Each removal is a request of its own, like a call of rabbitmqctl.
    if (Class.prototype instanceof RemovalCommand) continue
    if (![MultiStepCommand, MigrationCommand].some((Base) => Class.prototype instanceof Base)) unguarded.push(id)
  }
  expect(unguarded.sort()).toEqual([
    // Each line has its own guards.
    'batch',
    // It reads one queue, and saves each message before it removes it.
    'get_messages',
    // It requires all nodes to be running before each step.
    'rolling_restart',
    // It behaves as in rabbitmqctl.
    'set_permissions_globally',
  ])
})
