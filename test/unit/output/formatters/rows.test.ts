import {describe, expect, it} from 'vitest'

import {formatterNames, loadFormatter} from '../../../../src/output/formatters/index.ts'
import {pipeOptions, row} from '../terms.ts'

const list = ['first', 'second', 'third'].map((name, messages) => row({name, messages}))

describe('lazily generated rows', () => {
  for (const name of [...formatterNames, 'aligned'] as const) {
    it(`are printed like the rows of a list, by ${name}`, async () => {
      const {formatRows} = await loadFormatter(name)
      expect(formatRows(list.values(), pipeOptions)).toBe(formatRows(list, pipeOptions))
      expect(formatRows(list, pipeOptions)).toMatch(/first.*second.*third/s)
      expect(formatRows([].values(), pipeOptions)).toBe(formatRows([], pipeOptions))
    })
  }
})
