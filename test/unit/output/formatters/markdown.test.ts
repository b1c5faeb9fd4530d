import {expect, it} from 'vitest'

import {block, rows, value} from '../../../../src/output/formatters/markdown.js'

it('markdown prints rows as a table, in which no text has a meaning', () => {
  const all = [
    [['name', 'a|b'] as const, ['messages', 5] as const],
    [['name', '<b>*x*</b>\n@'] as const, ['messages', 0] as const],
  ]
  expect(rows(all as never)).toBe(
    ['| name | messages |', '| --- | --- |', '| a\\|b | 5 |', '| \\<b\\>\\*x\\*\\</b\\>\\u{a}@ | 0 |', ''].join('\n'),
  )
  expect(rows([])).toBe('')
})

it('markdown prints text of several lines in a block that it cannot end', () => {
  expect(value('one *line*')).toBe('one \\*line\\*\n')
  expect(value('a\n```\nb\n')).toBe('````text\na\n```\nb\n````\n')
  expect(block('diff', ['+ a'])).toBe('```diff\n+ a\n```\n')
})
