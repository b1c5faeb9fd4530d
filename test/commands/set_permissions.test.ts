import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockOverview, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const put = (vhost: string, username: string) => management().put(`/api/permissions/${vhost}/${username}`)
const missing = {error: 'bad_request', reason: 'vhost_or_user_not_found'}
const banner = 'Setting permissions for user "alice" in vhost "orders" ...\n'
const argv = ['set_permissions', '-p', 'orders', 'alice', '^o', '.*', '']

describe('set_permissions', () => {
  testAction({
    coversBaseClass: true,
    argv,
    banner: 'Setting permissions for user "alice" in vhost "orders" ...',
    firstRequest: () => put('orders', 'alice'),
    arrange: () => put('orders', 'alice').reply(204),
  })

  it('stores the three patterns for the user in the vhost', async () => {
    management()
      .put('/api/permissions/orders%2Feu/alice', {configure: '^o', write: '.*', read: ''})
      .basicAuth({user: 'guest', pass: 'guest'})
      .reply(204)
    const outcome = await run('set_permissions', '-p', 'orders/eu', 'alice', '^o', '.*', '')
    expect(outcome).toEqual({
      exitCode: 0,
      stdout: 'Setting permissions for user "alice" in vhost "orders/eu" ...\n',
      stderr: '',
    })
  })

  it('uses the vhost / by default', async () => {
    put('%2F', 'alice').reply(201)
    const {stdout} = await run('set_permissions', 'alice', '', '', '')
    expect(stdout).toBe('Setting permissions for user "alice" in vhost "/" ...\n')
  })

  it('encodes special characters in names', async () => {
    put(specialChars.segment, specialChars.segment).reply(201)
    expect(await run('set_permissions', '-p', specialChars.name, specialChars.name, '', '', '')).toMatchObject({
      exitCode: 0,
    })
  })

  describe('for an unknown user or vhost', () => {
    it('names the unknown user first', async () => {
      put('orders', 'alice').reply(400, missing)
      management().get('/api/users/alice').reply(404, notFound)
      const stderr = 'Error:\nUser alice does not exist\n'
      expect(await run(...argv)).toEqual({exitCode: 67, stdout: banner, stderr})
    })

    it('names the unknown vhost if the user exists', async () => {
      put('orders', 'alice').reply(400, missing)
      management().get('/api/users/alice').reply(200, {name: 'alice', tags: []})
      management().get('/api/vhosts/orders').query({disable_stats: 'true'}).reply(404, notFound)
      mockWhoami(['administrator'])
      const stderr = 'Error:\nVirtual host orders does not exist\n'
      expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
    })

    it('prints the error as a JSON object on stderr, with the same exit code', async () => {
      put('orders', 'alice').reply(400, missing)
      management().get('/api/users/alice').reply(404, notFound)
      mockOverview()
      const stderr = '{"message":"User alice does not exist","node":"rabbit@one","result":"error"}\n'
      expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 67, stdout: '', stderr})
    })

    it('prints the response of the broker if both exist', async () => {
      put('orders', 'alice').reply(400, {error: 'bad_request', reason: 'no such luck'})
      management().get('/api/users/alice').reply(200, {name: 'alice', tags: []})
      management().get('/api/vhosts/orders').query({disable_stats: 'true'}).reply(200, {name: 'orders'})
      const stderr = 'Error: http://localhost:15672 returned 400 for PUT /api/permissions/orders/alice: no such luck.\n'
      expect(await run(...argv)).toEqual({exitCode: 65, stdout: banner, stderr})
    })
  })

  const codes = (text: string) => [...Buffer.from(text)]
  for (const [version, pattern, problem, shown] of [
    ['3.10.8', codes('['), [codes('missing ]'), 1], "'[', {'missing ]', 1}"],
    ['3.10.8', codes("(\\d'"), [codes('missing )'), 4], String.raw`'(\\d\'', {'missing )', 4}`],
    ['3.10.8', codes('(é'), [codes('missing )'), 3], "[40, 195, 169], {'missing )', 3}"],
    ['4.3.6', `${'é'.repeat(30)}(`, ['x', 1], `[${'195, 169, '.repeat(24)}...], {~c"x", 1}`],
    ['4.3.6', "(#{\t'", ['x', 1], String.raw`~c"(\#{\t'", {~c"x", 1}`],
    ['4.0.5', '[', ['missing ]', 1], '~c"[", {~c"missing ]", 1}'],
    ['4.3.6', '(\\d"', ['missing )', 4], String.raw`~c"(\\d\"", {~c"missing )", 4}`],
  ] as const) {
    it(`prints the error in a pattern as ${version} does: ${shown}`, async () => {
      put('orders', 'alice').reply(400, {error: 'bad_request', reason: ['invalid_regexp', pattern, problem]})
      mockOverview(version)
      const stderr = `Error:\n{:invalid_regexp, ${shown}}\n`
      expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
    })
  }
})
