import {describe, expect, it} from 'vitest'

import {testAction, testSelection} from '../helpers/base_commands.ts'
import {management, mockOverview, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const remove = (username = 'alice') => management().delete(`/api/users/${username}`)
const banner = 'Deleting user "alice" ...\n'

describe('delete_user', () => {
  testAction({
    argv: ['delete_user', 'alice'],
    banner: 'Deleting user "alice" ...',
    firstRequest: () => remove(),
    arrange: () => remove().reply(204),
  })

  it('encodes special characters in the name', async () => {
    remove(specialChars.segment).reply(204)
    const stdout = `Deleting user "${specialChars.name}" ...\n`
    expect(await run('delete_user', specialChars.name)).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  for (const version of ['4.0.5', '4.3.6']) {
    it(`succeeds silently for an unknown user on ${version}`, async () => {
      remove().reply(404, notFound)
      mockOverview(version)
      expect(await run('delete_user', 'alice')).toEqual({exitCode: 0, stdout: banner, stderr: ''})
    })
  }

  for (const version of ['3.8.9', '3.10.8']) {
    it(`fails for an unknown user on ${version}`, async () => {
      remove().reply(404, notFound)
      mockOverview(version)
      const stderr = 'Error:\nUser "alice" does not exist\n'
      expect(await run('delete_user', 'alice')).toEqual({exitCode: 67, stdout: banner, stderr})
    })
  }

  it('prints the error for an unknown user as JSON, with the same exit code', async () => {
    remove().reply(404, notFound)
    mockOverview('3.10.8')
    const stderr = '{"message":"User alice does not exists","node":"rabbit@one","result":"error"}\n'
    expect(await run('delete_user', 'alice', '--formatter', 'json')).toEqual({exitCode: 67, stdout: '', stderr})
  })

  testSelection({
    argv: ['delete_user'],
    pluralNoun: 'users',
    pastParticiple: 'deleted',
    list: (names) => {
      mockWhoami(['administrator'])
      const users = names.map((name) => ({name, tags: []}))
      management().get('/api/users').query({columns: 'name,tags'}).reply(200, users)
    },
    remove,
  })

  it('never selects the current user', async () => {
    mockWhoami(['administrator'])
    management()
      .get('/api/users')
      .query(true)
      .reply(200, [{name: 'guest', tags: []}])
    const {exitCode, stdout} = await run('delete_user', '--match', '.*', '--yes')
    expect({exitCode, stdout}).toEqual({exitCode: 0, stdout: expect.stringContaining('No users match.\nExcluded: 1 ')})
  })
})
