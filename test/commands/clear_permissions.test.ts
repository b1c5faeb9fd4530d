import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockOverview, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const remove = (vhost = 'orders', username = 'alice') => management().delete(`/api/permissions/${vhost}/${username}`)
const banner = 'Clearing permissions for user "alice" in vhost "orders" ...\n'
const argv = ['clear_permissions', '-p', 'orders', 'alice']

describe('clear_permissions', () => {
  testAction({
    argv,
    banner: 'Clearing permissions for user "alice" in vhost "orders" ...',
    firstRequest: () => remove(),
    arrange: () => remove().reply(204),
  })

  it('uses the vhost / by default', async () => {
    remove('%2F').reply(204)
    expect(await run('clear_permissions', 'alice')).toMatchObject({exitCode: 0})
  })

  it('encodes special characters in names', async () => {
    remove(specialChars.segment, specialChars.segment).reply(204)
    expect(await run('clear_permissions', '-p', specialChars.name, specialChars.name)).toMatchObject({exitCode: 0})
  })

  describe('when there is nothing to clear', () => {
    for (const version of ['4.0.5', '4.3.6', '10.0.0']) {
      it(`succeeds silently on ${version}, whether or not user and vhost exist`, async () => {
        remove().reply(404, notFound)
        mockOverview(version)
        expect(await run(...argv)).toEqual({exitCode: 0, stdout: banner, stderr: ''})
      })
    }

    for (const version of ['3.8.9', '3.10.8']) {
      const nothingToClear = () => {
        remove().reply(404, notFound)
        mockOverview(version)
      }

      it(`succeeds silently on ${version} if user and vhost exist`, async () => {
        nothingToClear()
        management().get('/api/users/alice').reply(200, {name: 'alice', tags: []})
        management().get('/api/vhosts/orders').query({disable_stats: 'true'}).reply(200, {name: 'orders'})
        expect(await run(...argv)).toEqual({exitCode: 0, stdout: banner, stderr: ''})
      })

      it(`names an unknown user on ${version}`, async () => {
        nothingToClear()
        management().get('/api/users/alice').reply(404, notFound)
        const stderr = 'Error:\nUser alice does not exist\n'
        expect(await run(...argv)).toEqual({exitCode: 67, stdout: banner, stderr})
      })

      it(`names an unknown vhost on ${version}`, async () => {
        nothingToClear()
        management().get('/api/users/alice').reply(200, {name: 'alice', tags: []})
        management().get('/api/vhosts/orders').query({disable_stats: 'true'}).reply(404, notFound)
        mockWhoami(['administrator'])
        const stderr = 'Error:\nVirtual host orders does not exist\n'
        expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
      })
    }

    it('prints the error as a JSON object on stderr, with the same exit code', async () => {
      remove().reply(404, notFound)
      mockOverview('3.10.8')
      management().get('/api/users/alice').reply(404, notFound)
      const stderr = '{"message":"User alice does not exist","node":"rabbit@one","result":"error"}\n'
      expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 67, stdout: '', stderr})
    })
  })
})
