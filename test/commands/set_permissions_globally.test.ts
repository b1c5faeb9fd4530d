import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockOverview, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const getVhosts = () => management().get('/api/vhosts').query({columns: 'name', disable_stats: 'true'})
const vhosts = (...names: string[]) =>
  getVhosts().reply(
    200,
    names.map((name) => ({name})),
  )
const patterns = {configure: '^c', write: '', read: '.*'}
const put = (vhost: string) => management().put(`/api/permissions/${vhost}/alice`, patterns)
const argv = ['set_permissions_globally', 'alice', '^c', '', '.*']
const banner = 'Setting permissions for user "alice" in all virtual hosts ...\n'
const refusal = {error: 'bad_request', reason: 'No'}

describe('set_permissions_globally', () => {
  testAction({
    argv,
    banner: banner.trimEnd(),
    firstRequest: getVhosts,
    arrange: () => {
      vhosts('/', 'orders', specialChars.name)
      put('%2F').reply(201)
      put('orders').reply(204)
      put(specialChars.segment).reply(201)
    },
  })

  it('encodes special characters in the user', async () => {
    vhosts('/')
    management().put(`/api/permissions/%2F/${specialChars.segment}`, patterns).reply(201)
    expect(await run('set_permissions_globally', specialChars.name, '^c', '', '.*')).toMatchObject({exitCode: 0})
  })

  it('fails for an unknown user at the first vhost', async () => {
    vhosts('orders', '/')
    put('%2F').reply(400, {error: 'bad_request', reason: 'vhost_or_user_not_found'})
    management().get('/api/users/alice').reply(404, notFound)
    const stderr = 'Error:\nUser alice does not exist\n'
    expect(await run(...argv)).toEqual({exitCode: 67, stdout: banner, stderr})
  })

  it('prints the result as JSON', async () => {
    vhosts('/')
    put('%2F').reply(400, {error: 'bad_request', reason: 'vhost_or_user_not_found'})
    management().get('/api/users/alice').reply(404, notFound)
    mockOverview()
    const stderr = '{"message":"User alice does not exist","node":"rabbit@one","result":"error"}\n'
    expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 67, stdout: '', stderr})
  })

  it('fails for an unknown user if there are no vhosts', async () => {
    vhosts()
    management().get('/api/users/alice').reply(404, notFound)
    expect(await run(...argv)).toMatchObject({exitCode: 67})
  })

  it('prints the error in a pattern', async () => {
    vhosts('/', 'orders')
    put('%2F').reply(400, {error: 'bad_request', reason: ['invalid_regexp', '^c', ['missing )', 1]]})
    mockOverview()
    const stderr = 'Error:\n{:invalid_regexp, ~c"^c", {~c"missing )", 1}}\n'
    expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
  })

  it('reports which vhosts are done if one fails, and exits with 3', async () => {
    vhosts('d', 'a', 'c', 'b')
    put('a').reply(204)
    put('b').reply(204)
    put('c').reply(500, refusal)
    put('d').reply(204)
    expect(await run(...argv)).toEqual({
      exitCode: 3,
      stdout: banner,
      stderr:
        "Error: the permissions of user 'alice' were set in 'a', 'b', 'd', but not in 'c': http://localhost:15672 returned 500 for PUT /api/permissions/c/alice: No.\n",
    })
  })

  it('names every change whose response was lost', async () => {
    vhosts('a', 'b', 'c')
    put('a').reply(204)
    for (const name of ['b', 'c']) put(name).reply(504)
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(3)
    for (const name of ['b', 'c']) expect(stderr).toContain(`/${name}/alice was sent but got no response`)
  })

  it('continues after a vhost that cannot be sent in a path, and reports it', async () => {
    vhosts('a', '..', 'b')
    put('a').reply(204)
    put('b').reply(204)
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(3)
    expect(stderr).toMatch(
      /^Error: the permissions of user 'alice' were set in 'a', 'b', but not in '\.\.': "\.\." cannot be addressed/,
    )
  })

  it('skips a vhost that is deleted meanwhile', async () => {
    vhosts('a', 'b')
    put('a').reply(400, {error: 'bad_request', reason: 'vhost_or_user_not_found'})
    management().get('/api/users/alice').reply(200, {name: 'alice', tags: []})
    management().get('/api/vhosts/a').query({disable_stats: 'true'}).reply(404, notFound)
    mockWhoami(['administrator'])
    put('b').reply(204)
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: banner, stderr: ''})
  })
})
