import {describe, expect, it} from 'vitest'

import {formatter, formatterNames} from '../../../../src/output/formatters/index.js'
import {pipeOptions, row} from '../terms.js'

const list = ['first', 'second', 'third'].map((name, messages) => row({name, messages}))

describe('rows that are made one by one', () => {
  for (const name of [...formatterNames, 'aligned'] as const) {
    it(`are printed like the rows of a list, by ${name}`, async () => {
      const {rows} = await formatter(name)
      expect(rows(list.values(), pipeOptions)).toBe(rows(list, pipeOptions))
      expect(rows(list, pipeOptions)).toMatch(/first.*second.*third/s)
      expect(rows([].values(), pipeOptions)).toBe(rows([], pipeOptions))
    })
  }
})
