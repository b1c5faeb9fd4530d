import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockOverview, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const put = (vhost = 'orders', username = 'alice') => management().put(`/api/topic-permissions/${vhost}/${username}`)
const missing = {error: 'bad_request', reason: 'vhost_or_user_not_found'}
const banner = 'Setting topic permissions on "amq.topic" for user "alice" in vhost "orders" ...\n'
const argv = ['set_topic_permissions', '-p', 'orders', 'alice', 'amq.topic', '^o', '.*']
const json = ['--formatter', 'json']

describe('set_topic_permissions', () => {
  testAction({argv, banner: banner.trimEnd(), firstRequest: () => put(), arrange: () => put().reply(204)})

  it('stores the patterns for the exchange, the user and the vhost', async () => {
    management().put('/api/topic-permissions/%2F/alice', {exchange: '', write: '', read: 'ä'}).reply(201)
    expect(await run('set_topic_permissions', 'alice', '', '', 'ä')).toEqual({
      exitCode: 0,
      stdout: 'Setting topic permissions on "" for user "alice" in vhost "/" ...\n',
      stderr: '',
    })
  })

  it('encodes special characters in names', async () => {
    management()
      .put(`/api/topic-permissions/${specialChars.segment}/${specialChars.segment}`, {
        exchange: specialChars.name,
        write: '',
        read: '',
      })
      .reply(201)
    const names = ['-p', specialChars.name, specialChars.name, specialChars.name]
    expect(await run('set_topic_permissions', ...names, '', '')).toMatchObject({exitCode: 0, stderr: ''})
  })

  const noUser = () => {
    put().reply(400, missing)
    management().get('/api/users/alice').reply(404, notFound)
  }
  const noVhost = () => {
    put().reply(400, missing)
    management().get('/api/users/alice').reply(200, {name: 'alice', tags: []})
    management().get('/api/vhosts/orders').query({disable_stats: 'true'}).reply(404, notFound)
    mockWhoami(['administrator'])
  }
  const noExchange = () => {
    put().reply(400, {error: 'bad_request', reason: ['no_such_exchange', 'amq.topic']})
  }

  for (const [arrange, exitCode, message] of [
    [noUser, 67, 'User alice does not exist'],
    [noVhost, 69, 'Virtual host orders does not exist'],
    [noExchange, 69, 'Exchange amq.topic does not exist'],
  ] as const) {
    it(`fails with ${exitCode}: ${message}`, async () => {
      arrange()
      expect(await run(...argv)).toEqual({exitCode, stdout: banner, stderr: `Error:\n${message}\n`})
    })

    it(`prints the error as JSON: ${message}`, async () => {
      arrange()
      mockOverview()
      const stderr = `${JSON.stringify({message, node: 'rabbit@one', result: 'error'})}\n`
      expect(await run(...argv, ...json)).toEqual({exitCode, stdout: '', stderr})
    })
  }

  it('prints the error in a pattern', async () => {
    const reason = ['invalid_regexp', '("', [[...'missing )'].map((char) => char.charCodeAt(0)), 2]]
    for (const [version, problem] of [
      ['3.10.8', "'missing )'"],
      ['4.3.6', '~c"missing )"'],
    ]) {
      put().reply(400, {error: 'bad_request', reason})
      mockOverview(version)
      const stderr = `Error:\n{:invalid_regexp, "(\\"", {${problem}, 2}}\n`
      expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
    }
  })

  it('exits with 77 when the user cannot see the vhost', async () => {
    put().reply(404, notFound)
    management().get('/api/users/alice').reply(200, {name: 'alice', tags: []})
    management().get('/api/vhosts/orders').query({disable_stats: 'true'}).reply(404, notFound)
    mockWhoami(['management'])
    expect(await run(...argv)).toMatchObject({exitCode: 77})
  })
})
