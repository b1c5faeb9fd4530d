import {beforeEach, describe, expect, it} from 'vitest'
import {toTemporaryName} from '../../../../src/client/api/permissions/marker.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {FakeDirectory, toHashFields} from '../../../helpers/fake_directory.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {absent, toFile} from '../../../helpers/plans.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
  broker.accept(/^POST \/(users|all-configuration)/)
})

const refusal = {exitCode: 2, stderr: expect.stringContaining('no administrator could log in afterwards')}
const send = (method: string, path: string, body: object) => ['api', '-X', method, path, '--input', toFile(body)]
const tags = ['administrator']

describe.each([
  ['with', false],
  ['without', true],
])('the last administrator, in a list %s password hashes,', (_, hidesHashes) => {
  beforeEach(() => {
    broker.hidesHashes = hidesHashes
  })

  it.each<[string, () => string[]]>([
    ['delete_user', () => ['delete_user', 'guest']],
    ['set_user_tags', () => ['set_user_tags', 'guest', 'monitoring']],
    ['clear_password', () => ['clear_password', 'guest']],
    ['a deletion with a query', () => ['api', '-X', 'DELETE', 'users/guest?x=1']],
    ['a bulk deletion', () => send('POST', 'users/bulk-delete', {users: ['guest']})],
    ['an update that omits the tags', () => send('PUT', 'users/guest', {password: 'guest'})],
    ['a malformed hash', () => send('PUT', 'users/guest', {tags, password_hash: 'AAAAAAAA'})],
    ['the hash of an empty password', () => send('PUT', 'users/guest', {tags, ...toHashFields('')})],
    ['an import at the legacy path', () => send('POST', 'all-configuration', {users: [{name: 'guest', tags}]})],
    [
      'an import that first creates a virtual host',
      () => ['import_definitions', toFile({vhosts: [{name: 'new'}], users: [{name: 'guest', tags}]})],
    ],
    [
      'a plan that first creates an exchange',
      () => ['apply', toFile({exchanges: [{name: 'x'}], ...absent({users: [{name: 'guest'}]})})],
    ],
  ])('cannot be locked out by %s, unless there is another', async (_, getArgv) => {
    expect(await run(...getArgv())).toMatchObject(refusal)
    expect(broker.writes).toEqual([])
    broker.addUser('ops', tags)
    await run(...getArgv())
    expect(broker.writes).not.toEqual([])
  })

  it.each([
    ['no administrator tag', {tags: ['monitoring']}],
    ['no password', {password_hash: ''}],
    ['an empty password', toHashFields('')],
    ['a malformed hash', {password_hash: 'AAAAAAAA'}],
  ])('is not replaced by a user with %s', async (_, fields) => {
    broker.addUser('ops', tags, fields)
    expect(await run('delete_user', 'guest')).toMatchObject(refusal)
  })

  it('is not replaced by the temporary user of another command', async () => {
    broker.addUser(toTemporaryName('ops', '0123abcd', Date.now()), tags)
    expect(await run('delete_user', 'guest')).toMatchObject(refusal)
  })

  it('is replaced by a user with a password, although another has an empty one', async () => {
    broker.addUser('blank', tags, toHashFields(''))
    broker.addUser('ops', tags)
    expect(await run('delete_user', 'guest')).toMatchObject({exitCode: 0})
  })

  it('is protected if another backend checks its password', async () => {
    broker.addUser('guest', tags, {password_hash: ''})
    expect(await run('delete_user', 'guest')).toMatchObject(refusal)
  })

  it('is protected if the other one is deleted while the request is held up', async () => {
    broker.addUser('ops', tags)
    broker.holdUp(/^DELETE/, () => broker.users.delete('ops'))
    expect(await run('delete_user', 'guest', '--retries', '1')).toMatchObject(refusal)
    expect(broker.users.has('guest')).toBe(true)
  })

  it('can change its password', async () => {
    expect(await run('change_password', 'guest', 's3cret')).toMatchObject({exitCode: 0})
  })

  it('can be deleted with allow_lockout', async () => {
    expect(await runAs('rmqctl', {RMQCTL_ALLOW_LOCKOUT: '1'}, 'delete_user', 'guest')).toMatchObject({exitCode: 0})
  })
})
