import {expect, it} from 'vitest'
import {parseTerm} from '../../../src/lib/erlang/parse.ts'
import {Float} from '../../../src/lib/float.ts'
import {findCurrentWatermark} from '../../../src/model/memory_watermark.ts'

const remote = 4096 * 4_090_001
const local = 4096 * 2_034_060

const find = (watermark: string, limit: number, override = 'undefined') =>
  findCurrentWatermark({watermark: parseTerm(watermark), totalOverride: parseTerm(override)}, Math.trunc(limit), local)

it.each([
  ['0.6', 0.6 * remote, {relative: new Float(0.6)}],
  ['{relative,0.4}', 0.4 * local, {relative: new Float(0.4)}],
  ['1.0', remote, {relative: new Float(1)}],
  ['{absolute,"2GB"}', 2e9, {absolute: 2e9}],
  ['{absolute,"512MiB"}', 2 ** 29, {absolute: 2 ** 29}],
  ['{absolute,1000000}', 1e6, {absolute: 1e6}],
])('reports the watermark %s if it yields the limit', (watermark, limit, expected) => {
  expect(find(watermark, limit)).toEqual(expected)
})

it.each([
  ['0.6', 0.5 * remote],
  ['0.4', 0.8 * local],
  ['0.6', 0],
  ['0.6', 2e9],
  ['0.6', 3 * 2 ** 30],
  ['0.4', 1024e6],
  ['{absolute,"2GB"}', 1e9],
  ['infinity', remote],
])('does not report the watermark %s for a limit of %i bytes', (watermark, limit) => {
  expect(find(watermark, limit)).toBeUndefined()
})

it('applies a relative watermark to the configured total', () => {
  expect(find('0.6', 0.6e9, '"1GB"')).toEqual({relative: new Float(0.6)})
  expect(find('0.6', 0.6 * remote, '"1GB"')).toBeUndefined()
})
