// @versions 3.10.8 4.2.5

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, afterEach, beforeAll, describe, expect, it} from 'vitest'
import type {StartedBroker} from '../../helpers/broker/index.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, createToolLink, evalErlang, runRmqctl} from '../../helpers/live/tools.ts'

let broker: StartedBroker
const directory = mkdtempSync(join(tmpdir(), 'rmqctl-lockout-'))
const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const ops = {name: 'ops', password: 's3cret', tags: ['administrator']}
const demoted = {name: 'guest', password: 'guest', tags: ['monitoring']}

beforeAll(async () => {
  broker = await startNode()
})
afterAll(async () => {
  rmSync(directory, {recursive: true})
  await broker?.stop()
})
afterEach(async () => {
  const guest = '#{name => <<"guest">>, password => <<"guest">>, tags => <<"administrator">>}'
  await evalErlang(broker, `rabbit_auth_backend_internal:put_user(${guest}, undefined, <<"test">>)`)
  for (const {name} of await send('GET', '/users')) if (name !== 'guest') await send('DELETE', `/users/${name}`)
  for (const {name} of await send('GET', '/vhosts')) if (name !== '/') await send('DELETE', `/vhosts/${name}`)
})

/** A tool and its arguments, in which an object stands for a definitions file. */
type CommandLine = [tool: string, ...args: (string | object)[]]

function run([tool, ...args]: CommandLine, env = {}) {
  const file = join(directory, 'definitions.json')
  writeFileSync(file, JSON.stringify(args.find((arg) => typeof arg === 'object') ?? {}))
  const argv = args.map((arg) => (typeof arg === 'object' ? file : arg))
  const address = tool === 'rabbitmqadmin' ? ['--host', '127.0.0.1', '--port', `${broker.managementPort}`] : []
  return runRmqctl(broker, [...address, ...argv], {link: createToolLink(tool), env})
}

async function canAdminister(credentials: string): Promise<boolean> {
  const headers = {authorization: `Basic ${btoa(credentials)}`}
  return (await fetch(`http://127.0.0.1:${broker.managementPort}/api/users`, {headers})).ok
}

const vhosts = [{name: 'new'}]
const lockouts: CommandLine[] = [
  ['rabbitmqctl', 'delete_user', 'guest'],
  ['rmqctl', 'delete_user', 'guest', '--if-exists'],
  ['rmqctl', 'clear_password', 'guest'],
  ['rmqctl', 'change_password', 'guest', ''],
  ['rmqctl', 'set_user_tags', 'guest', 'monitoring'],
  ['rmqctl', 'set_user_tags', 'guest', 'administrator,x'],
  ['rmqctl', 'import_definitions', {users: [{name: 'guest', tags: 'administrator', password_hash: btoa('guest')}]}],
  [
    'rmqctl',
    'import_definitions',
    {users: [{name: 'guest', tags: 'administrator', password_hash: btoa('x'.repeat(36)), hashing_algorithm: 'SHA256'}]},
  ],
  ['rmqctl', 'import_definitions', {vhosts, users: [demoted]}],
  ['rmqctl', 'import_definitions', {users: [{name: 'guest', tags: 'administrator'}]}],
  ['rmqctl', 'apply', {vhosts, users: [{name: 'guest', tags: []}]}],
  ['rmqctl', 'apply', {vhosts, users: [{name: 'guest', password_hash: ''}]}],
  ['rmqctl', 'apply', {vhosts, rmqctl: {absent: {users: [{name: 'guest'}]}}}],
  ['rmqctl', 'api', '-X', 'DELETE', '/api/%75sers/gu%65st/?a=b'],
  ['rmqctl', 'api', '-X', 'PUT', 'users/guest', '--input', {password: 's3cret', tags: 'monitoring'}],
  ['rmqctl', 'api', '-X', 'POST', 'users/bulk-delete', '--input', {users: ['guest']}],
  ['rmqctl', 'api', '-X', 'POST', 'definitions/', '--input', {users: [{...demoted, password: 's3cret'}]}],
  ['rmqctl', 'api', '-X', 'POST', 'all-configuration', '--input', {users: [{...demoted, password: 's3cret'}]}],
  ['rabbitmqadmin', 'delete', 'user', 'name=guest'],
  ['rabbitmqadmin', 'declare', 'user', 'name=guest', 'password=guest', 'tags=management'],
  ['rabbitmqadmin', 'import', {users: [demoted]}],
]

async function expectRefusal(line: CommandLine) {
  const before = await send('GET', '/definitions')
  expect(await run(line)).toMatchObject({
    exitCode: line[0] === 'rabbitmqadmin' ? 1 : 2,
    stderr: expect.stringMatching(/nothing was changed: .*'guest'.*RMQCTL_ALLOW_LOCKOUT=1/),
  })
  expect(await send('GET', '/definitions')).toEqual(before)
}

describe.each(lockouts.map((line) => [line]))('%j', (line) => {
  it('is refused for the last administrator, unless allow_lockout is set', async () => {
    await expectRefusal(line)
    expect(await run(line, {RMQCTL_ALLOW_LOCKOUT: '1'})).toMatchObject({exitCode: 0})
    expect(await canAdminister('guest:guest')).toBe(false)
  })

  it('works if another administrator remains', async () => {
    await send('PUT', '/users/ops', ops)
    const stderr = line[0] === 'rmqctl' ? expect.stringMatching(/^Warning: rmqctl logs in as user 'guest'.*\n$/) : ''
    expect(await run(line)).toMatchObject({exitCode: 0, stderr})
    expect(await canAdminister('guest:guest')).toBe(false)
  })
})

it.each([
  ['no password', {password_hash: '', tags: 'administrator'}],
  ['an empty password', {password: '', tags: 'administrator'}],
  ['another tag', {password: 's3cret', tags: 'monitoring'}],
])('does not rely on a user with %s', async (_, user) => {
  await send('PUT', '/users/ops', user)
  await expectRefusal(['rmqctl', 'delete_user', 'guest'])
})

it.each<CommandLine>([
  ['rmqctl', 'apply', '--prune-users', {users: [demoted]}],
  ['rmqctl', 'apply', '--prune-users', '--dry-run', {users: [demoted]}],
  ['rmqctl', 'import_definitions', {users: [demoted, {...ops, tags: []}]}],
])('does not rely on an administrator that the command removes: %s %s %j %j', async (...line) => {
  await send('PUT', '/users/ops', ops)
  await expectRefusal(line)
})

it.each(['apply', 'import_definitions'])('%s may replace the last administrator', async (command) => {
  expect(await run(['rmqctl', command, {users: [demoted, ops]}])).toMatchObject({exitCode: 0})
  expect(await canAdminister('ops:s3cret')).toBe(true)
})

it('a parallel batch cannot delete all administrators at once', async () => {
  await send('PUT', '/users/ops', ops)
  const stdin = 'set_user_tags ops\ndelete_user guest\n'
  const {stderr} = await runRmqctl(broker, ['batch', '-', '--parallel', '4'], {...asRmqctl, stdin})
  expect(stderr).toContain('RMQCTL_ALLOW_LOCKOUT')
  expect(await canAdminister('guest:guest')).toBe(true)
})

it('a parallel batch may replace the last administrator', async () => {
  const stdin = 'add_user ops s3cret\nset_user_tags ops administrator\ndelete_user guest\n'
  expect(await runRmqctl(broker, ['batch', '-', '--parallel', '4'], {...asRmqctl, stdin})).toMatchObject({exitCode: 0})
  expect(await canAdminister('ops:s3cret')).toBe(true)
})

it('warns of a new password, and of no other change', async () => {
  const quiet = {exitCode: 0, stderr: ''}
  expect(await run(['rmqctl', 'set_user_tags', 'guest', 'administrator', 'a'])).toMatchObject(quiet)
  expect(await run(['rmqctl', 'change_password', 'guest', 'guest'])).toMatchObject(quiet)
  expect(await run(['rmqctl', 'import_definitions', await send('GET', '/definitions')])).toMatchObject(quiet)
  expect(await run(['rmqctl', 'change_password', 'guest', 'hunter2'])).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/^Warning: .*'guest'.*new password/),
  })
})
