import {describe, expect, it} from 'vitest'
import {testBrokerCommand} from '../helpers/base_commands.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {testCloseReason} from '../helpers/close_reason.ts'
import {FakeDirectory} from '../helpers/fake_directory.ts'
import {management, mockNoHiddenClients, mockOverview, mockWhoami, notFound, origin} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

function list() {
  management()
    .get('/api/overview')
    .query({columns: 'node,rabbitmq_version', disable_stats: 'true'})
    .optionally()
    .reply(200, {node: 'rabbit@one', rabbitmq_version: '4.2.5'})
  return management().get('/api/connections').query({disable_stats: 'true', columns: 'name,vhost,user,node'})
}
const remove = (name: string, header = 'why') =>
  management().delete(`/api/connections/${name}`).query({disable_stats: 'true'}).matchHeader('x-reason', header)

const node = 'rabbit@one'
const open = [
  {name: 'a', vhost: 'orders', node},
  {name: 'b', vhost: '/', node},
  {name: 'c', vhost: 'orders', node: 'rabbit@two'},
  {name: 'd', vhost: 'orders', node},
]
const argv = ['close_all_connections', '-p', 'orders', 'why']
const banner = 'Closing all connections in vhost orders, reason: why...\n'

/** Expects a list of the connections above, and the closing of those named. */
function expectClosing(...names: string[]) {
  list().reply(200, open)
  for (const name of names) remove(name).reply(204)
}

describe('close_all_connections', () => {
  testBrokerCommand({argv, banner: banner.trimEnd(), firstRequest: list})

  it('succeeds if only the request for the note about permissions fails', async () => {
    list().reply(200, open)
    remove('b').reply(204)
    management().get('/api/whoami').reply(500, '')
    expect(await run('close_all_connections', '-q', 'why')).toEqual({
      exitCode: 0,
      stdout: 'Closed 1 connections\n',
      stderr: '',
    })
  })

  testCloseReason(['close_all_connections'], (header) => {
    list().reply(200, open)
    remove('b', header).reply(204)
    mockWhoami(['administrator'])
  })

  for (const [options, stdout] of Object.entries({
    '': `${banner}Closed 3 connections\n`,
    '-q': 'Closed 3 connections\n',
    '-s': 'Closed 3 connections\n',
    '--formatter table': `${banner}Closed 3 connections\n`,
    '--formatter erlang': `${banner}<<"Closed 3 connections">>\n`,
  })) {
    it(`prints how many connections it has closed, with ${options || 'no option'}`, async () => {
      expectClosing('a', 'c', 'd')
      expect(await run(...argv, ...options.split(' ').filter(Boolean))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('prints the result as JSON', async () => {
    expectClosing('a', 'c', 'd')
    const stdout = '{"node":"rabbit@one","result":"ok","value":"Closed 3 connections"}\n'
    expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('closes no more connections than --limit', async () => {
    expectClosing('a', 'c')
    expect(await run(...argv, '--limit', '2')).toMatchObject({
      exitCode: 0,
      stdout: 'Closing 2 connections in vhost orders, reason: why...\nClosed 2 connections\n',
    })
  })

  it('closes all connections of the serving node with --global, whatever the limit', async () => {
    mockOverview('4.2.5')
    expectClosing('a', 'b', 'd')
    expect(await run('close_all_connections', '--global', '--limit', '1', 'why')).toEqual({
      exitCode: 0,
      stdout: 'Closing all connections to node rabbit@one (across all vhosts), reason: why...\nClosed 3 connections\n',
      stderr: '',
    })
  })

  it('closes all connections of another running node', async () => {
    mockOverview('4.2.5')
    management()
      .get('/api/nodes')
      .query({columns: 'name,running', disable_stats: 'true'})
      .reply(200, [{name: 'rabbit@two', running: true}])
    expectClosing('c')
    const outcome = await run('close_all_connections', '--url', origin, '-n', 'rabbit@two', '--global', 'why')
    expect(outcome.stdout).toBe(
      'Closing all connections to node rabbit@two (across all vhosts), reason: why...\nClosed 1 connections\n',
    )
  })

  it('fails for a node that is not running', async () => {
    mockOverview('4.2.5')
    management()
      .get('/api/nodes')
      .query({columns: 'name,running', disable_stats: 'true'})
      .reply(200, [{name: 'rabbit@two', running: false}])
    const outcome = await run('close_all_connections', '--url', origin, '-n', 'rabbit@two', '--global', 'why')
    expect(outcome).toMatchObject({exitCode: 69, stdout: ''})
  })

  it('waits between two connections', async () => {
    expectClosing('a', 'c', 'd')
    const sleeps = useFakeClock()
    await run(...argv, '--per-connection-delay', '60')
    expect(sleeps).toEqual([60, 60])
  })

  it('finds no connections in an unknown virtual host', async () => {
    expectClosing()
    expect(await run('-q', 'close_all_connections', '-p', 'nosuch', 'why')).toEqual({
      exitCode: 0,
      stdout: 'Closed 0 connections\n',
      stderr: '',
    })
  })

  it('counts a connection that closed by itself', async () => {
    list().reply(200, open)
    remove('a').reply(204)
    remove('c').reply(404, notFound)
    remove('d').reply(204)
    mockWhoami(['administrator'])
    expect(await run('-q', ...argv)).toMatchObject({exitCode: 0, stdout: 'Closed 3 connections\n'})
  })

  it('closes the others if one fails, and reports which are left', async () => {
    list().reply(200, open)
    remove('a').reply(204)
    remove('c').reply(500, {error: 'Internal Server Error', reason: 'noproc'})
    management()
      .get('/api/connections')
      .query({disable_stats: 'true', columns: 'name'})
      .reply(200, [{name: 'c'}])
      .delete('/api/connections/c')
      .reply(500, {error: 'Internal Server Error', reason: 'noproc'})
    remove('d').reply(204)
    expect(await run(...argv)).toEqual({
      exitCode: 3,
      stdout: banner,
      stderr: `Error: closed 2 of 3 connections. ${origin} returned 500 for DELETE /api/connections/c: noproc.\n`,
    })
  })

  it('stops if the broker becomes unavailable', async () => {
    list().reply(200, open)
    remove('a').reply(204)
    remove('c').replyWithError(Object.assign(new Error('gone'), {code: 'ECONNRESET'}))
    const {exitCode, stderr} = await run(...argv, '--per-connection-delay', '1')
    expect(exitCode).toBe(3)
    expect(stderr).toMatch(/^Error: closed 1 of 3 connections\. http:\/\/localhost:15672 /)
  })

  it('counts the connections that were closed while another failed', async () => {
    list().reply(200, open)
    remove('a').reply(504)
    for (const name of ['c', 'd']) remove(name).delay(20).reply(204)
    expect(await run(...argv)).toMatchObject({exitCode: 3, stderr: expect.stringMatching(/^Error: closed 2 of 3 /)})
  })

  it('exits with the code of the first failure if all fail', async () => {
    list().reply(200, open)
    for (const name of ['a', 'c', 'd']) remove(name).reply(401, {error: 'not_authorised', reason: 'no'})
    expect(await run(...argv)).toMatchObject({exitCode: 77, stdout: banner})
  })

  it('reports that a user with limited permissions sees only their own connections', async () => {
    list().reply(200, [open[0]])
    remove('a').reply(204)
    mockWhoami(['management'])
    mockNoHiddenClients('orders')
    expect(await run('-q', ...argv)).toEqual({
      exitCode: 0,
      stdout: 'Closed 1 connections\n',
      stderr: "Note: user 'guest' can close only its own connections; all others stay open.\n",
    })
  })

  for (const option of ['--limit', '--per-connection-delay']) {
    it(`refuses ${option} if it is not a number`, async () => {
      const {exitCode, stdout, stderr} = await run(...argv, option, 'x')
      expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
      expect(stderr).toContain(`invalid value for ${option}: x (expected an integer)\n`)
    })
  }

  it('refuses a negative limit, which crashes rabbitmqctl', async () => {
    expect(await run(...argv, '--limit', '-1')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('needs an explanation', async () => {
    const {exitCode, stderr} = await run('close_all_connections')
    expect(exitCode).toBe(64)
    expect(stderr).toContain('Error: not enough arguments.\n')
  })
})

it('close_all_connections --global keeps the connections to other nodes', async () => {
  const broker = new FakeDirectory()
  const connections = ['one', 'two'].map((name) => ({
    name,
    vhost: '/',
    user: 'guest',
    username: 'guest',
    node: `rabbit@${name}`,
  }))
  broker.on(/^GET \/connections/, () => [200, connections])
  broker.accept(/^DELETE/)
  await run('close_all_connections', '--global', 'bye')
  expect(broker.writes).toEqual(['DELETE /connections/one'])
})
