import {expect, it} from 'vitest'

import {formatCodeBlock, formatRows, formatValue} from '../../../../src/output/formatters/markdown.ts'

it('markdown prints rows as a table, and escapes markup', () => {
  const all = [
    [['name', 'a|b'] as const, ['messages', 5] as const],
    [['name', '<b>*x*</b>\n@'] as const, ['messages', 0] as const],
  ]
  expect(formatRows(all as never)).toBe(
    ['| name | messages |', '| --- | --- |', '| a\\|b | 5 |', '| \\<b\\>\\*x\\*\\</b\\>\\u{a}@ | 0 |', ''].join('\n'),
  )
  expect(formatRows([])).toBe('')
})

it('markdown prints multi-line text in a fence that the text cannot close', () => {
  expect(formatValue('one *line*')).toBe('one \\*line\\*\n')
  expect(formatValue('a\n```\nb\n')).toBe('````text\na\n```\nb\n````\n')
  expect(formatCodeBlock('diff', ['+ a'])).toBe('```diff\n+ a\n```\n')
})
