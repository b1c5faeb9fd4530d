import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {testInvalidJson} from '../helpers/json_arguments.ts'
import {management, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const put = (vhost = 'orders', name = 'ceiling') => management().put(`/api/operator-policies/${vhost}/${name}`)
const list = () => management().get('/api/operator-policies/orders')
const argv = ['set_operator_policy', '-p', 'orders', 'ceiling', '^q', '{"max-length":5}']
const banner =
  'Setting operator policy override "ceiling" for pattern "^q" to "{"max-length":5}" with priority "0" for vhost "orders" ...\n'

describe('set_operator_policy', () => {
  testAction({argv, banner: banner.trimEnd(), firstRequest: () => put(), arrange: () => put().reply(204)})

  it('stores pattern, definition, priority and what it applies to', async () => {
    management()
      .put('/api/operator-policies/orders/ceiling', {
        pattern: '^q',
        definition: {'max-length': 5},
        priority: -7,
        'apply-to': 'quorum_queues',
      })
      .reply(201)
    const options = ['--priority', '-7', '--apply-to', 'quorum_queues']
    expect(await run(...argv, ...options, '-q')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  it('encodes special characters in names', async () => {
    put(specialChars.segment, specialChars.segment).reply(201)
    const command = ['set_operator_policy', '-p', specialChars.name, specialChars.name, '', '{"expires":1}']
    expect(await run(...command)).toMatchObject({exitCode: 0, stderr: ''})
  })

  testInvalidJson(['-q', 'set_operator_policy', 'ceiling', '^q'])

  it('refuses a definition that is not an object before any request', async () => {
    const {exitCode, stderr} = await run('set_operator_policy', 'ceiling', '^q', '[]')
    expect({exitCode, stderr}).toEqual({
      exitCode: 69,
      stderr: 'Error:\nThe definition of a policy must be a JSON object\n',
    })
  })

  it("prints the broker's error", async () => {
    const reason = 'Validation failed\n\n[{&lt;&lt;"bogus"&gt;&gt;,1}] are not recognised policy settings\n'
    put().reply(400, {error: 'bad_request', reason})
    const stderr = 'Error:\nValidation failed\n\n[{<<"bogus">>,1}] are not recognised policy settings\n\n'
    expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
  })

  it('reports that the administrator has disabled such changes', async () => {
    put().reply(405, {error: 'method_not_allowed', reason: 'Broker settings disallow editing of operator policies.'})
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(69)
    expect(stderr).toContain('Error: the broker configuration forbids changes to operator policies')
  })

  for (const status of [404, 500]) {
    it(`fails for an unknown vhost, for which some versions return ${status}`, async () => {
      put().reply(status, {error: 'not_found', reason: 'vhost_not_found'})
      list().reply(404, notFound)
      mockWhoami(['administrator'])
      const stderr = "Virtual host 'orders' does not exist\n"
      expect(await run(...argv)).toEqual({exitCode: 65, stdout: banner, stderr})
    })
  }

  it('fails if the API fails, although the vhost exists', async () => {
    put().reply(500, {error: 'Internal Server Error', reason: 'crash'})
    list().reply(200, [])
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(69)
    expect(stderr).toContain('returned 500')
  })
})
