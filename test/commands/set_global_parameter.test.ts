import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, specialChars} from '../helpers/management.ts'
import {run, runAs} from '../helpers/run.ts'

const put = () => management().put('/api/global-parameters/region', {value: 'eu'})
const argv = ['set_global_parameter', 'region', '"eu"']

describe('set_global_parameter', () => {
  it("prints the broker's reason for a rejection, as rabbitmqctl does", async () => {
    const reason = 'global parameter name exceeds the maximum length of 1024 bytes'
    management().put('/api/global-parameters/n').reply(400, {error: 'bad_request', reason})
    expect(await run('-q', 'set_global_parameter', 'n', '1')).toMatchObject({
      exitCode: 69,
      stderr: `Error:\n${reason}\n`,
    })
  })

  testAction({
    argv,
    banner: 'Setting global runtime parameter "region" to ""eu"" ...',
    firstRequest: put,
    arrange: () => put().reply(204),
  })

  for (const value of ['5', '1.0', '9007199254740993', 'null', '{"b":1,"a":[1.0,{}]}']) {
    it(`sends the value ${value} unchanged`, async () => {
      management().put('/api/global-parameters/n', `{"value":${value}}`).reply(201)
      expect(await run('-q', 'set_global_parameter', 'n', value)).toEqual({exitCode: 0, stdout: '', stderr: ''})
    })
  }

  it('encodes special characters in names', async () => {
    management().put(`/api/global-parameters/${specialChars.segment}`, {value: 1}).reply(201)
    expect(await run('-q', 'set_global_parameter', specialChars.name, '1')).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('refuses a value that is not JSON before any request', async () => {
    const {exitCode, stderr} = await runAs('rabbitmqctl', {}, 'set_global_parameter', 'region', 'eu')
    expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: 'Error:\nJSON decoding error. Reason: badarg\n'})
  })
})
