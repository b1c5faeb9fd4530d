import * as fc from 'fast-check'
import {describe, expect, it} from 'vitest'

import {Float} from '../../../src/lib/float.ts'
import {isSameJson, parse, stringify, tryParse} from '../../../src/lib/json.ts'
import {parseUserJson} from '../../../src/lib/user_json.ts'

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
    it(`reads ${text}`, async () => {
      expect(parse(text)).toStrictEqual(value)
      expect(await parseUserJson(text, 'last')).toStrictEqual(value)
    })
  }

  for (const text of ['', '{', '[1.0', '{"a": 1.0e}', 'nope']) {
    it(`refuses ${JSON.stringify(text)}`, async () => {
      expect(() => parse(text)).toThrow(SyntaxError)
      await expect(parseUserJson(text)).rejects.toThrow(SyntaxError)
    })
  }

  it('refuses JSON that is nested too deeply', async () => {
    const lists = (depth: number) => '['.repeat(depth) + ']'.repeat(depth)
    expect(await parseUserJson(lists(1000))).toHaveLength(1)
    await expect(parseUserJson(lists(1001))).rejects.toThrow(SyntaxError)
    await expect(parseUserJson('{"a":'.repeat(100_000))).rejects.toThrow(SyntaxError)
    expect(await parseUserJson(JSON.stringify([`"\\"${lists(2000)}`, '\\', '['.repeat(2000)]))).toHaveLength(3)
    expect([tryParse(lists(1000)), tryParse(lists(1001))]).toEqual([expect.any(Array), undefined])
  })

  it.each([
    ['{"password": "s3cret" "tags": []}', "1:23: comma ',' expected after value"],
    ['{"password": s3cret}', "1:14: object value expected after ':'"],
    ['{"password": "s3cret\\q"}', '1:21: invalid escape character'],
    ['{"password": "s3cret\\uz1 at position 7"}', '1:21: invalid unicode character'],
    ['{"password": "s3cret\n"}', '1:21: invalid character'],
    ['{"password": 1234.s3cret}', '1:19: invalid number'],
    ['{"password": "s3cret', `1:21: end of string '"' expected but reached end of input`],
    ['{"a": 1,\n}', '1:8: unexpected comma'],
    ['{"a": \'s3cret\'}', '1:7: JSON needs double quotes'],
    ['{} s3cret', '1:4: expected end of input'],
    ['', '1:1: JSON value expected but reached end of input'],
  ])('gives the reason for refusing %j, without quoting it', async (text, message) => {
    await expect(parseUserJson(text)).rejects.toHaveProperty('message', message)
  })

  it.each([
    ['{"a": 1, "b": {"c": [1.0]}}', '{"b": {"c": [1.0]}, "a": 1}', true],
    ['{"a": 1}', '{"a": 1.0}', false],
    ['{"a": 1}', '{"a": 1, "b": null}', false],
    ['{"a": {}}', '{"a": []}', false],
    ['{"__proto__": {}}', '{"a": {}}', false],
  ])('compares %s with %s', (first, second, isSame) => {
    const [a, b] = [parse(first), parse(second)]
    expect([isSameJson(a, b), isSameJson(b, a)]).toEqual([isSame, isSame])
  })

  it('keeps the key __proto__', async () => {
    for (const read of [parse, parseUserJson])
      expect(Object.entries((await read('{"__proto__": {"a": 1.0}}')) as object)).toEqual([
        ['__proto__', {a: new Float(1)}],
      ])
  })

  for (const text of ['{"a":[1.0,9007199254740993,-0.0,"x",null]}', '1.0', '{"a":1,"b":1.5}', '1e+21']) {
    it(`writes ${text} as it was read`, () => expect(stringify(parse(text))).toBe(text))
  }

  it('writes everything beside a float or a big integer as JSON.stringify does', () => {
    const others = {b: '\u00e4\u20ac\ud800\n', 2: [undefined, Number.NaN, -0], a: undefined, rawJSON: new Date(0)}
    expect(stringify([others, new Float(1e21), 2n ** 64n, new Float(2), others])).toBe(
      `[${JSON.stringify(others)},1e+21,18446744073709551616,2.0,${JSON.stringify(others)}]`,
    )
  })
})

describe('the text of a program', () => {
  const numbers = ['0.0', '-1.0', '1.00', '1.05', '1e3', '1.5E-2', '12', '9007199254740993', '-12345678901234567.5']
  const inString = fc
    .array(fc.constantFrom('"', '\\', ':', ',', ' ', ...numbers))
    .map((parts) => JSON.stringify(parts.join('')))
  const values = fc.array(fc.oneof(fc.constantFrom(...numbers), inString))

  it('has the same values as that of a user', async () => {
    const isParsedAlike = async (items: string[]) => {
      const text = `{"rate":0.0,"items":[${items.join(', ')}]}`
      expect(parse(text)).toStrictEqual(await parseUserJson(text))
    }
    await fc.assert(fc.property(values, isParsedAlike), {seed: 1, numRuns: 500})
  })
})
