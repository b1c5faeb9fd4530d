import * as fc from 'fast-check'
import {describe, expect, it} from 'vitest'

import {Float} from '../../../src/lib/float.js'
import {
  isSameJson,
  isTooDeep,
  type Json,
  parse,
  parseUserJson,
  smallJsonLength,
  stringify,
} from '../../../src/lib/json.js'

describe('json', () => {
  const cases: Array<[string, unknown]> = [
    ['1', 1],
    ['-0', -0],
    ['1.5', 1.5],
    ['1.05', 1.05],
    ['1.0', new Float(1)],
    ['-2.00', new Float(-2)],
    ['1.0e5', new Float(100_000)],
    ['1E3', new Float(1000)],
    ['1.5e-3', 0.0015],
    ['9007199254740991', 9007199254740991],
    ['9007199254740993', 9007199254740993n],
    ['-18446744073709551616', -18446744073709551616n],
    ['[ 0.0, {"a" : 3.0 }]', [new Float(0), {a: new Float(3)}]],
    ['{"text": "1.0", "list": [1, 2.25]}', {text: '1.0', list: [1, 2.25]}],
    ['{"a": 1.0, "a": 2}', {a: 2}],
    ['{"hash": "k3e5 :1.0"}', {hash: 'k3e5 :1.0'}],
  ]
  for (const [text, value] of cases) {
    it(`reads ${text}`, async () => expect(await parse(text)).toStrictEqual(value))
  }

  for (const text of ['', '{', '[1.0', '{"a": 1.0e}', 'nope']) {
    it(`refuses ${JSON.stringify(text)}`, () => expect(parse(text)).rejects.toThrow(SyntaxError))
  }

  it('refuses JSON that is nested too deeply', async () => {
    const lists = (depth: number) => '['.repeat(depth) + ']'.repeat(depth)
    expect(await parseUserJson(lists(1000))).toHaveLength(1)
    await expect(parseUserJson(lists(1001))).rejects.toThrow(SyntaxError)
    await expect(parseUserJson('{"a":'.repeat(100_000))).rejects.toThrow(SyntaxError)
    expect(isTooDeep(JSON.stringify([`"\\"${lists(2000)}`, '\\', '['.repeat(2000)]))).toBe(false)
    expect(isTooDeep(`["]","\\"",${lists(1000)}]`)).toBe(true)
  })

  it.each([
    ['{"a": 1, "b": {"c": [1.0]}}', '{"b": {"c": [1.0]}, "a": 1}', true],
    ['{"a": 1}', '{"a": 1.0}', false],
    ['{"a": 1}', '{"a": 1, "b": null}', false],
    ['{"a": {}}', '{"a": []}', false],
    ['{"__proto__": {}}', '{"a": {}}', false],
  ])('compares %s with %s', async (first, second, isSame) => {
    const [a, b] = [(await parse(first)) as Json, (await parse(second)) as Json]
    expect([isSameJson(a, b), isSameJson(b, a)]).toEqual([isSame, isSame])
  })

  it('keeps the key __proto__', async () => {
    const value = (await parse('{"__proto__": {"a": 1.0}}')) as object
    expect(Object.keys(value)).toEqual(['__proto__'])
  })

  for (const text of ['{"a":[1.0,9007199254740993,-0.0,"x",null]}', '1.0', '{"a":1,"b":1.5}', '1e+21']) {
    it(`writes ${text} as it was read`, async () => expect(await stringify(await parse(text))).toBe(text))
  }
})

describe('a large text', () => {
  const numbers = ['0.0', '-1.0', '1.00', '1.05', '1e3', '1.5E-2', '12', '9007199254740993', '-12345678901234567.5']
  const inString = fc
    .array(fc.constantFrom('"', '\\', ':', ',', ' ', ...numbers))
    .map((parts) => JSON.stringify(parts.join('')))
  const values = fc.array(fc.oneof(fc.constantFrom(...numbers), inString))

  it('has the same values as a small one', async () => {
    const padding = ' '.repeat(smallJsonLength)
    const isParsedAlike = async (items: string[]) => {
      const text = `{"rate":0.0,"items":[${items.join(', ')}]}`
      expect(await parse(text + padding)).toStrictEqual(await parse(text))
    }
    await fc.assert(fc.property(values, isParsedAlike), {seed: 1, numRuns: 50})
  })
})
