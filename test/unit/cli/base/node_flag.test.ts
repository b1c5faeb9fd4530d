import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {parse} from 'shell-quote'
import {afterAll, describe, expect, it} from 'vitest'

import {management, mockNodes, mockOverview, origin} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {commands} from '../../../helpers/node_commands.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()

/** Arguments for commands whose example reads stdin or a missing file. */
const argsOverrides: Record<string, string[]> = {
  add_user: ['alice', 's3cret'],
  authenticate_user: ['alice', 's3cret'],
  change_password: ['alice', 's3cret'],
  import_definitions: ['package.json'],
  trace_tail: ['--enable'],
}

/** Makes a valid command line from the first example in the command's help. */
function exampleOf(id: string): string[] {
  const [example = ''] = commands[id]?.examples ?? []
  const argv = parse(
    example
      .replace(/<%=.*%>/, '')
      .replace(/[<>] .*$/, '')
      .replace('--dry-run', ''),
  )
  return [...id.split(':'), ...(argsOverrides[id] ?? argv.map((arg) => (typeof arg === 'string' ? arg : '.*')))]
}

const served = Object.values(commands).filter(
  ({viaReason, isExtension, access}) =>
    viaReason === undefined && !isExtension && access !== undefined && !/^no(t| )/.test(access),
)
/** `version` needs no broker if it is called as rmqctl, so it is called as rabbitmqctl. */
const programOf = (id: string) => (id === 'version' ? 'rabbitmqctl' : 'rmqctl')
const elsewhere = 'rabbit@elsewhere'
const refusal = (node: string, source = '--node') =>
  `Error: unable to perform an operation on node '${node}': rabbit@one responds at ${origin}, and its cluster has no running node of that name. Start ${node}, use a URL of its cluster, or remove ${source}.\n`

/** Mocks the requests that find out whether a node is in the cluster. */
const clusterOfOne = (columns?: string) => {
  mockOverview()
  mockNodes({'rabbit@one': true}, columns)
}

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-node-'))
afterAll(() => rmSync(directory, {recursive: true}))

function batch(lines: string[], ...options: string[]) {
  const file = join(directory, 'commands')
  writeFileSync(file, lines.join('\n'))
  return run('batch', file, '-q', '--url', origin, ...options)
}

describe('a node of another cluster', () => {
  const mockStartup = () => {
    management().get('/api/overview').query({columns: 'node', disable_stats: 'true'}).reply(200, {node: 'rabbit@one'})
    mockNodes({'rabbit@one': true})
  }
  const special: Record<string, {banner?: RegExp; stderr?: RegExp; arrange?: () => void}> = {
    ping: {
      banner: /^Will ping rabbit@elsewhere/,
      stderr: /^Error:\nFailed to connect and authenticate to rabbit@elsew/,
    },
    await_startup: {arrange: mockStartup},
    wait: {arrange: mockStartup, banner: /^Waiting for pid file/},
    'diagnostics:check_running': {arrange: () => clusterOfOne('name')},
    'diagnostics:is_booting': {arrange: () => clusterOfOne('name')},
    'diagnostics:is_running': {arrange: () => clusterOfOne('name')},
  }

  it.each(served.map(({id}) => id))('is refused by %s before any request or change', async (id) => {
    const {arrange = clusterOfOne, banner = /^$/, stderr} = special[id] ?? {}
    arrange()
    const outcome = await runAs(programOf(id), {}, ...exampleOf(id), '--url', origin, '-n', elsewhere)
    expect(outcome).toEqual({
      exitCode: 69,
      stdout: expect.stringMatching(banner),
      stderr: stderr ? expect.stringMatching(stderr) : refusal(elsewhere),
    })
  })

  it.each(['delete_queue', 'convert_queues'])('is refused by a dry run of %s', async (command) => {
    clusterOfOne()
    const outcome = await run(command, 'jobs', '--dry-run', '--url', origin, '-n', elsewhere)
    expect(outcome).toEqual({exitCode: 69, stdout: '', stderr: refusal(elsewhere)})
  })

  it('is refused by a batch, and by a single line of it', async () => {
    clusterOfOne()
    expect(await batch(['delete_user alice'], '-n', elsewhere)).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: refusal(elsewhere),
    })
    management().delete('/api/users/alice').reply(204)
    clusterOfOne()
    const {exitCode, stderr} = await batch(['delete_user alice', `delete_user bob -n ${elsewhere}`], '--parallel', '1')
    expect(exitCode).toBe(3)
    expect(stderr).toContain(refusal(elsewhere))
  })

  it('is refused if the environment names it, unless a flag sets the URL', async () => {
    const env = {RABBITMQ_NODENAME: elsewhere}
    clusterOfOne()
    expect(await runAs('rmqctl', env, 'delete_user', 'alice')).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: refusal(elsewhere, 'RABBITMQ_NODENAME'),
    })
    management().delete('/api/users/alice').reply(204)
    expect(await runAs('rmqctl', env, '-q', 'delete_user', 'alice', '--url', origin)).toMatchObject({exitCode: 0})
  })
})

describe('a node name without a host', () => {
  /** Mocks no other request, so any write fails the test. */
  function mockCluster(...names: string[]) {
    const api = management().persist()
    api.get('/api/overview').query(true).optionally().reply(200, {node: names[0], rabbitmq_version: '4.3.6'})
    api
      .get('/api/nodes')
      .query(true)
      .optionally()
      .reply(
        200,
        names.map((name) => ({name, running: true})),
      )
  }
  // rolling_restart rejects -n altogether. The others change only local files.
  const otherWrites = Object.values(commands).filter(
    ({id, isExtension, effect}) =>
      isExtension && effect === 'write' && !/^(config:|login|logout|rolling_restart)/.test(id),
  )

  it.each([...served, ...otherWrites].map(({id}) => id))('is refused by %s if no node has it', async (id) => {
    mockCluster('rabbit@one', 'staging2@two')
    const args = id.startsWith('migrate:') ? [...exampleOf(id), '--to', origin] : [...exampleOf(id), '--url', origin]
    expect(await runAs(programOf(id), {}, ...args, '-n', 'staging')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringMatching(/on node 'staging'|authenticate to staging /),
    })
  })

  it.each([
    ['the serving node', ['hare@one', 'hare@two'], 'hare@one'],
    ['the only member of that name', ['rabbit@one', 'hare@two'], 'hare@two'],
  ])('selects %s', async (_, names, selected) => {
    mockCluster(...names)
    expect(await run('ping', '--url', origin, '-n', 'hare')).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining(`Will ping ${selected}.`),
    })
  })

  it('is refused if several other members have it', async () => {
    mockCluster('rabbit@one', 'hare@two', 'hare@three')
    expect(await run('delete_queue', 'jobs', '--url', origin, '-n', 'hare')).toMatchObject({exitCode: 69})
  })
})

describe('a node of the cluster', () => {
  it('is checked once for a whole batch', async () => {
    mockOverview()
    for (const user of ['alice', 'bob']) management().delete(`/api/users/${user}`).reply(204)
    const outcome = await batch(['delete_user alice', 'delete_user bob -n rabbit'], '-n', 'rabbit@one')
    expect(outcome).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  it('may differ from the serving node', async () => {
    mockOverview()
    mockNodes({'rabbit@one': true, 'rabbit@two': true})
    management().delete('/api/users/alice').reply(204)
    const outcome = await run('-q', 'delete_user', 'alice', '--url', origin, '-n', 'rabbit@two')
    expect(outcome).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  it('is found by the virtual hosts for a user with limited permissions, or not at all', async () => {
    const hidden = (vhosts: object[]) => {
      mockOverview()
      management().get('/api/nodes').query(true).reply(401, {error: 'not_authorised', reason: 'Not monitor user'})
      management().get('/api/vhosts').query({columns: 'name,cluster_state', disable_stats: 'true'}).reply(200, vhosts)
    }
    const purge = (node: string) => run('-q', 'purge_queue', 'q', '--url', origin, '-n', node)
    const states = [{name: '/', cluster_state: {'rabbit@one': 'running', 'rabbit@two': 'running'}}]
    hidden(states)
    management().delete('/api/queues/%2F/q/contents').reply(204)
    expect(await purge('rabbit@two')).toEqual({exitCode: 0, stdout: '', stderr: ''})
    hidden(states)
    expect(await purge(elsewhere)).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining(`on node '${elsewhere}'`),
    })
    hidden([])
    expect(await purge('rabbit@two')).toMatchObject({
      exitCode: 77,
      stderr: expect.stringContaining('hides the names of its nodes'),
    })
  })

  it('is the one behind the URL if its name is rabbit', async () => {
    management().delete('/api/users/alice').reply(204)
    const outcome = await run('-q', 'delete_user', 'alice', '--url', origin, '-n', 'rabbit')
    expect(outcome).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })
})
