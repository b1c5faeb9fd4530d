import {describe, expect, it} from 'vitest'

import {management, mockOverview, mockVhostCreationChecks, notFound, origin} from '../helpers/management.js'
import {run, runAs} from '../helpers/run.js'

describe('explain', () => {
  it('prints the requests of a change without sending them', async () => {
    const outcome = await run('explain', 'set_permissions', '-p', 'orders/eu', 'alice', '^o', '.*', '')
    expect(outcome).toEqual({
      exitCode: 0,
      stdout: `set_permissions is served by the management API.
PUT ${origin}/api/permissions/orders%2Feu/alice  (not sent)
    {"configure":"^o","write":".*","read":""}
`,
      stderr: '',
    })
  })

  it('sends the requests that only read, and masks secrets', async () => {
    management().get('/api/users/alice').reply(404, notFound)
    const {stdout, exitCode} = await run('-q', 'explain', 'add_user', 'alice', 'hunter2 s3cret')
    expect(exitCode).toBe(0)
    expect(stdout).toContain(`GET ${origin}/api/users/alice\nPUT ${origin}/api/users/alice  (not sent)\n`)
    expect(stdout).toContain('"password":"****"')
  })

  it('prints also the requests that would follow a change', async () => {
    management().get('/api/vhosts/neu').query({disable_stats: 'true'}).reply(404, notFound)
    mockVhostCreationChecks()
    const {stdout} = await run('explain', 'add_vhost', 'neu')
    expect(stdout).toMatch(/POST .*\/definitions .*\n.*\nDELETE .*\/permissions\/neu\/guest {2}\(not sent\)\n$/)
  })

  it('prints the requests up to a failure, and fails in the same way', async () => {
    management().get('/api/users/alice').reply(200, {name: 'alice', tags: ''})
    const {stdout, stderr, exitCode} = await run('explain', 'add_user', 'alice', 'hunter2')
    expect(stdout).toBe(`add_user is served by the management API.\nGET ${origin}/api/users/alice\n`)
    expect({stderr, exitCode}).toEqual({stderr: 'Error:\nUser "alice" already exists\n', exitCode: 70})
  })

  it('does not wait for the effect of a change that was not made', async () => {
    management()
      .get('/api/nodes')
      .query(true)
      .times(3)
      .reply(200, [{name: 'rabbit@one', running: true}])
    mockOverview()
    const {stdout, exitCode} = await run('explain', 'await_online_nodes', '2')
    expect(exitCode).toBe(0)
    expect(stdout).toMatch(/^GET .*\/api\/nodes\S+ {2}\(repeated until the response is as expected\)$/m)
  })

  it('prints the command line for the node, with masked secrets', async () => {
    const env = {RMQCTL_VIA: 'ssh {host} {command}'}
    const {stdout, exitCode} = await runAs('rmqctl', env, 'explain', '-n', 'rabbit@mq2', 'stop_app')
    expect(exitCode).toBe(0)
    expect(stdout).toMatch(
      /^stop_app is served by the node's CLI tool, reached by RMQCTL_VIA, because the management API .*:$/m,
    )
    expect(stdout).toContain("\nssh mq2 'rabbitmqctl stop_app --node rabbit@mq2'\n")
    const always = ['--via', 'sudo', '--via-always', '--via-secrets-in-argv', 'explain', 'add_user', 'alice', 'hunter2']
    expect((await run(...always)).stdout).toBe(
      "add_user is served by the node's CLI tool, reached by --via, because --via-always is set:\nsudo rabbitmqctl add_user alice '****'\n",
    )
    const quiet = await run('--via', 'sudo', '--via-always', 'explain', 'add_user', 'alice', 'hunter2')
    expect(quiet.stdout).toMatch(/\nsudo rabbitmqctl add_user alice\nThe password goes to its standard input\.\n$/)
  })

  it('says which setting is missing to reach the node', async () => {
    const {exitCode, stdout, stderr} = await run('explain', 'stop_app')
    expect({exitCode, stdout}).toEqual({exitCode: 69, stdout: ''})
    expect(stderr).toMatch(/^Error: stop_app must run rabbitmqctl on the node, .*--via.*\n$/)
  })

  it('says when a command needs neither the API nor a node', async () => {
    expect((await run('explain', 'hash_password', 'x')).stdout).toBe(
      'hash_password runs locally: nothing is sent to a broker or a node.\n',
    )
  })

  it('prints the usage errors of the command', async () => {
    expect(await run('explain')).toMatchObject({exitCode: 64, stdout: ''})
    expect(await run('explain', 'nosuch')).toEqual({
      exitCode: 64,
      stdout: '',
      stderr: "Error: unknown command 'nosuch'.\n",
    })
    const {exitCode, stderr} = await run('explain', 'list_users', '--bad')
    expect(exitCode).toBe(64)
    expect(stderr).toContain('unknown option --bad\n')
  })
})
