import {describe, expect, it} from 'vitest'

import {testAction, testSelection} from '../helpers/base_commands.ts'
import {hiddenVhostError, management, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const remove = (vhost = 'orders', name = 'limit') => management().delete(`/api/policies/${vhost}/${name}`)
const list = (vhost = 'orders') => management().get(`/api/policies/${vhost}`)
const banner = 'Clearing policy "limit" on vhost "orders" ...\n'
const argv = ['clear_policy', '-p', 'orders', 'limit']

describe('clear_policy', () => {
  testAction({
    coversBaseClass: true,
    argv,
    banner: banner.trimEnd(),
    firstRequest: () => remove(),
    arrange: () => remove().reply(204),
  })

  it('encodes special characters in names', async () => {
    remove(specialChars.segment, specialChars.segment).reply(204)
    expect(await run('clear_policy', '-p', specialChars.name, specialChars.name)).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
  })

  for (const options of [[], ['--formatter', 'json']]) {
    it(`fails for an unknown policy with ${options.join(' ') || 'no option'}`, async () => {
      remove().reply(404, notFound)
      list().reply(200, [])
      const {exitCode, stderr} = await run(...argv, ...options)
      expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: 'Error:\nParameter does not exist\n'})
    })
  }

  it('fails for an unknown vhost', async () => {
    remove().reply(404, notFound)
    list().reply(404, notFound)
    mockWhoami(['administrator'])
    const stderr = 'Error:\nParameter does not exist\n'
    expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
  })

  it('exits with 77 when the user cannot see the vhost', async () => {
    remove().reply(404, notFound)
    list().reply(404, notFound)
    mockWhoami(['policymaker'])
    expect(await run(...argv)).toEqual({exitCode: 77, stdout: banner, stderr: hiddenVhostError})
  })

  testSelection({
    argv: ['clear_policy', '-p', 'orders'],
    pluralNoun: 'policies',
    pastParticiple: 'deleted',
    list: (names) => {
      const policies = names.map((name) => ({name, vhost: 'orders', pattern: '^x', definition: {'max-length': 1}}))
      list().reply(200, policies)
    },
    remove: (name) => remove('orders', name),
  })
})
