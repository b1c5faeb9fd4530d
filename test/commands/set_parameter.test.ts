import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run, runAs} from '../helpers/run.ts'

const put = () => management().put('/api/parameters/federation-upstream/orders/eu', {value: {uri: 'amqp://'}})
const argv = ['set_parameter', '-p', 'orders', 'federation-upstream', 'eu', '{"uri":"amqp://"}']
const banner =
  'Setting runtime parameter "eu" for component "federation-upstream" to "{"uri":"amqp://"}" in vhost "orders" ...\n'

describe('set_parameter', () => {
  testAction({argv, banner: banner.trimEnd(), firstRequest: put, arrange: () => put().reply(204)})

  for (const value of ['5', '-0.5', '1.0', '9007199254740993', '"ä"', 'true', 'null', '[]', '{"a":[1.0,{"b":null}]}']) {
    it(`sends the value ${value} unchanged`, async () => {
      management().put('/api/parameters/c/%2F/n', `{"value":${value}}`).reply(201)
      expect(await run('-q', 'set_parameter', 'c', 'n', value)).toEqual({exitCode: 0, stdout: '', stderr: ''})
    })
  }

  it.each([
    ['{"uri":"amqp://u:s3cret@h/v?password=hunter2&x=1"}', '{"uri":"amqp://h/v"}'],
    ['{"uri":["amqp://u:s3cret@a","amqp://u:s3c@ret@b"]}', '{"uri":["amqp://a","amqp://b"]}'],
    ['{"uri":"amqp://u:s3cret/?x@h"}', '{"uri":"amqp://h"}'],
    ['{"uri":"amqp:\\/\\/u:s3cret@h"}', '{"uri":"amqp://h"}'],
    ['{"password":"s3cret"}', '{"password":"****"}'],
    ['{"uri":"amqp://","owner":"a@b?"}', '{"uri":"amqp://","owner":"a@b?"}'],
  ])('sends %s, and shows it as %s, as set_global_parameter does', async (value, shown) => {
    const body = {value: JSON.parse(value)}
    management().put('/api/parameters/c/%2F/n', body).reply(201).put('/api/global-parameters/n', body).reply(201)
    expect((await run('set_parameter', 'c', 'n', value)).stdout).toContain(` to "${shown}" in`)
    expect((await run('set_global_parameter', 'n', value)).stdout).toContain(` to "${shown}" ...`)
  })

  it('encodes special characters in names', async () => {
    const {name, segment} = specialChars
    management().put(`/api/parameters/${segment}/${segment}/${segment}`, {value: 1}).reply(201)
    expect(await run('-q', 'set_parameter', '-p', name, name, name, '1')).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('does not blame the shell for typographic quotes', async () => {
    const {stderr} = await run('set_parameter', 'shovel', 'a', '{“a”: 1}')
    expect(stderr).toMatch(/1:2: JSON needs straight quotes\.\nTo avoid shell quoting/)
  })

  it('reports the position of a JSON syntax error without printing secrets', async () => {
    const {exitCode, stderr} = await run('-q', 'set_parameter', 'shovel', 'n', '{"src-uri":"amqp://u:s3cret@h}')
    expect(exitCode).toBe(69)
    expect(stderr).toContain(`1:31: end of string '"' expected but reached end of input.`)
  })

  for (const value of ['', '{bad', '{} {', 'abc', '['.repeat(20_000) + ']'.repeat(20_000)]) {
    it(`refuses the value '${value.slice(0, 10)}' before any request`, async () => {
      const {exitCode, stderr} = await runAs('rabbitmqctl', {}, 'set_parameter', 'c', 'n', value)
      expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: 'Error:\nJSON decoding error. Reason: badarg\n'})
    })
  }

  it("prints the broker's error", async () => {
    const reason = 'Validation failed\n\nUnrecognised terms [{&lt;&lt;"x"&gt;&gt;,1}] in eu\n'
    put().reply(400, {error: 'bad_request', reason})
    const stderr = 'Error:\nValidation failed\n\nUnrecognised terms [{<<"x">>,1}] in eu\n\n'
    expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
  })

  it('fails for an unknown vhost', async () => {
    put().reply(404, {error: 'not_found', reason: 'vhost_not_found'})
    mockWhoami(['administrator'])
    expect(await run(...argv)).toEqual({
      exitCode: 65,
      stdout: banner,
      stderr: "Virtual host 'orders' does not exist\n",
    })
  })

  it('exits with 77 when the user cannot see the vhost', async () => {
    put().reply(404, notFound)
    mockWhoami(['policymaker'])
    expect(await run(...argv)).toMatchObject({exitCode: 77})
  })

  it('fails if the broker crashes on the value', async () => {
    put().reply(500, '')
    expect(await run(...argv)).toMatchObject({exitCode: 69, stdout: banner})
  })
})
