import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const remove = () => management().delete('/api/parameters/federation-upstream/orders/eu')
const vhost = () => management().get('/api/policies/orders')
const argv = ['clear_parameter', '-p', 'orders', 'federation-upstream', 'eu']
const banner = 'Clearing runtime parameter "eu" for component "federation-upstream" on vhost "orders" ...\n'
const missing = {exitCode: 69, stdout: banner, stderr: 'Error:\nParameter does not exist\n'}

describe('clear_parameter', () => {
  testAction({argv, banner: banner.trimEnd(), firstRequest: remove, arrange: () => remove().reply(204)})

  it('encodes special characters in names', async () => {
    const {name, segment} = specialChars
    management().delete(`/api/parameters/${segment}/${segment}/${segment}`).reply(204)
    expect(await run('-q', 'clear_parameter', '-p', name, name, name)).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('fails for an unknown parameter', async () => {
    remove().reply(404, notFound)
    vhost().reply(200, [])
    expect(await run(...argv)).toEqual(missing)
  })

  it('fails for an unknown vhost', async () => {
    remove().reply(404, notFound)
    vhost().reply(404, notFound)
    mockWhoami(['administrator'])
    expect(await run(...argv)).toEqual(missing)
  })

  it('exits with 77 when the user cannot see the vhost', async () => {
    remove().reply(404, notFound)
    vhost().reply(404, notFound)
    mockWhoami(['policymaker'])
    expect(await run(...argv)).toMatchObject({exitCode: 77})
  })

  it('refuses a policy before any request, and names clear_policy', async () => {
    expect(await run('-q', 'clear_parameter', 'policy', 'p')).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: 'Error:\npolicies may not be cleared using this method\n',
    })
  })
})
