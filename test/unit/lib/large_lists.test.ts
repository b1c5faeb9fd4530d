import {describe, expect, it} from 'vitest'

import type {ReceivedMessage} from '../../../src/client/api/messages/index.ts'
import {termToString} from '../../../src/lib/erlang/parse.ts'
import {RecoveryBuffer} from '../../../src/operations/messages/backup/recovery_buffer.ts'
import {formatCodeBlock} from '../../../src/output/formatters/markdown.ts'
import {measureColumns} from '../../../src/output/layout.ts'

/** V8's default stack has room for about 125,000 arguments. */
const count = 250_000
const many = <T>(item: T) => Array<T>(count).fill(item)

describe('more items than a function can take as arguments', () => {
  it('are kept as removed messages', () => {
    expect(() => new RecoveryBuffer().add(many({payload: ''} as ReceivedMessage))).not.toThrow()
  })

  it('are measured as the lines of a cell', () => {
    expect(measureColumns([[`${'\n'.repeat(count)}abc`]])).toEqual([3])
  })

  it('are fenced as a block of Markdown', () => {
    expect(formatCodeBlock('text', many('```')).slice(0, 8)).toBe('````text')
  })

  it('are read as a list of characters', () => {
    expect(termToString(many(97))).toHaveLength(count)
  })
})
