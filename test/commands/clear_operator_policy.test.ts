import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const remove = (vhost = 'orders', name = 'ceiling') => management().delete(`/api/operator-policies/${vhost}/${name}`)
const list = (vhost = 'orders') => management().get(`/api/operator-policies/${vhost}`)
const banner = 'Clearing operator policy "ceiling" on vhost "orders" ...\n'
const argv = ['clear_operator_policy', '-p', 'orders', 'ceiling']
const missing = {exitCode: 69, stdout: banner, stderr: 'Error:\nParameter does not exist\n'}

describe('clear_operator_policy', () => {
  testAction({argv, banner: banner.trimEnd(), firstRequest: () => remove(), arrange: () => remove().reply(204)})

  it('encodes special characters in names', async () => {
    remove(specialChars.segment, specialChars.segment).reply(204)
    const outcome = await run('clear_operator_policy', '-p', specialChars.name, specialChars.name)
    expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('fails for an unknown policy', async () => {
    remove().reply(404, notFound)
    list().reply(200, [])
    expect(await run(...argv)).toEqual(missing)
  })

  for (const status of [404, 500]) {
    it(`fails for an unknown vhost, even if the API returns ${status}`, async () => {
      remove().reply(status, notFound)
      list().reply(404, notFound)
      mockWhoami(['administrator'])
      expect(await run(...argv)).toEqual(missing)
    })
  }

  it('fails if the API fails, although the vhost exists', async () => {
    remove().reply(500, {error: 'Internal Server Error', reason: 'crash'})
    list().reply(200, [])
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(69)
    expect(stderr).toContain('returned 500')
  })

  it('reports that the administrator has disabled such changes', async () => {
    remove().reply(405, {error: 'method_not_allowed', reason: 'no'})
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(69)
    expect(stderr).toContain('management.restrictions.operator_policy_changes.disabled')
  })
})
