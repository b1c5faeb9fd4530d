import {describe, expect, it} from 'vitest'

import {UnexpectedResponse} from '../../../../src/lib/errors.ts'
import {expectToolError, useConnections} from '../../../helpers/connections.ts'

const {client} = useConnections()

interface Queue {
  name: string
  members?: string[]
  durable?: boolean
  messages?: number
  arguments?: object
}

const shape = {
  name: 'string',
  members: 'list?',
  durable: 'boolean?',
  messages: 'number?',
  arguments: 'object?',
} as const

describe('an object that is deleted while the broker reads it', () => {
  it.each([
    ['get', '/permissions/orders/ada', '"none"'],
    ['list', '/topic-permissions/orders/ada', '"none"'],
    ['get', '/policies/orders/limits', '"not_found"'],
  ] as const)('is not found by %s %s, although the response is 200 with %s', async (method, path, body) => {
    await expect((await client({body}))[method](path)).rejects.toMatchObject({status: 404, exit: 'dataError'})
  })
})

describe('a response with an unexpected shape', () => {
  const lists: Array<[body: string, message: RegExp]> = [
    ['{"error":"x"}', /the body is an object, not a list\.$/],
    ['"x"', /the body is a string, not a list\.$/],
    ['null', /the body is null, not a list\.$/],
    ['[null]', /item 1 is null, not an object\.$/],
    ['[{"name":"a"},["b"]]', /item 2 is a list, not an object\.$/],
    ['[{}]', /name of item 1 is missing, not a string\.$/],
    ['[{"name":null}]', /name of item 1 is null, not a string\.$/],
    ['[{"name":7}]', /name of item 1 is a number, not a string\.$/],
    ['[{"name":12345678901234567890}]', /name of item 1 is a number, not a string\.$/],
    ['[{"name":"a","members":{"x":1}}]', /members of item 1 is an object, not a list\.$/],
    ['[{"name":"a","durable":"yes"}]', /durable of item 1 is a string, not true or false\.$/],
    ['[{"name":"a","messages":true}]', /messages of item 1 is true, not a number\.$/],
    ['[{"name":"a","arguments":[1]}]', /arguments of item 1 is a list, not an object\.$/],
  ]
  for (const [body, message] of lists) {
    it(`is reported: ${body} instead of a list`, async () => {
      const error = await expectToolError((await client({body})).list<Queue>('/queues', {}, shape))
      expect(error).toBeInstanceOf(UnexpectedResponse)
      expect(error.exit).toBe('unavailable')
      expect(error.message).toMatch(/^http:\/\/127\.0\.0\.1:\d+ responded to GET \/api\/queues with unexpected JSON/)
      expect(error.message).toMatch(message)
    })
  }

  it('is reported if one object is expected', async () => {
    for (const body of ['[1]', '7', 'true', 'null', '"x"'])
      expect(await expectToolError((await client({body})).get('/x'))).toBeInstanceOf(UnexpectedResponse)
    const error = await expectToolError((await client({body: '{"name":[]}'})).get<Queue>('/x', {}, shape))
    expect(error.message).toMatch(/: name is a list, not a string\.$/)
  })

  it('is accepted if only optional fields are missing', async () => {
    expect(await (await client({body: '[{"durable":true}]'})).list<Queue>('/x', {columns: 'durable'}, shape)).toEqual([
      {durable: true},
    ])
    const whole = '[{"name":"a","members":null,"messages":1.0}]'
    expect(await (await client({body: whole})).list<Queue>('/x', {columns: 'name,members.x'}, shape)).toHaveLength(1)
  })

  it('is accepted if an empty object is encoded as an empty list', async () => {
    expect(await (await client({body: '[]'})).get('/x')).toEqual([])
    expect(await (await client({body: '[{"name":"a","arguments":[]}]'})).list<Queue>('/x', {}, shape)).toHaveLength(1)
  })

  it('is invalid JSON if it is nested too deeply', async () => {
    const body = `${'['.repeat(1_000_000)}1.0`
    expect((await expectToolError((await client({body})).get('/x'))).message).toMatch(/ with invalid JSON\.$/)
  })
})
