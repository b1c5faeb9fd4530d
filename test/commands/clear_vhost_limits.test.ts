import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const remove = (vhost = 'orders') => management().delete(`/api/parameters/vhost-limits/${vhost}/limits`)
const list = () => management().get('/api/vhost-limits/orders')
const argv = ['clear_vhost_limits', '-p', 'orders']
const banner = 'Clearing vhost "orders" limits ...\n'

describe('clear_vhost_limits', () => {
  testAction({argv, banner: banner.trimEnd(), firstRequest: () => remove(), arrange: () => remove().reply(204)})

  it('encodes special characters in the vhost', async () => {
    remove(specialChars.segment).reply(204)
    expect(await run('clear_vhost_limits', '-p', specialChars.name)).toMatchObject({exitCode: 0, stderr: ''})
  })

  for (const options of [[], ['--formatter', 'json']]) {
    it(`fails if no limits are set, with ${options.join(' ') || 'no option'}`, async () => {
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
    expect(await run(...argv)).toMatchObject({exitCode: 77})
  })
})
