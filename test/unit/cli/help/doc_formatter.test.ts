import {resolve} from 'node:path'

import {expect, it} from 'vitest'

import {DocFormatter} from '../../../../src/cli/help/doc_formatter.ts'
import type {Output} from '../../../../src/output/io.ts'

const createPage = (name: string, file: string, title = '', text = '') => ({
  section: 'guides',
  name,
  fullName: `guides/${name}`,
  file: resolve(file),
  title,
  text,
})
const pages = [
  createPage('ssh', 'ssh.md', 'SSH'),
  createPage('keys', 'ssh.md', 'Host keys'),
  createPage('own', 'own.md', 'Own'),
]
const long = 'one two three four five six seven eight nine'

it.each([
  ['drops comments and images', '# A\n\n<!-- b -->\n\n![c](c.svg)\n\n**d** & `<e>`', 'A\n=\n\nd & `<e>`'],
  ['wraps a list', `1. a\n   b\n2. ${long}`, '1. a b\n2. one two three four five six seven\n   eight nine'],
  ['does not wrap code', `\`\`\`sh\n${long}\n\`\`\``, `  ${long}`],
  ['does not indent a here-document', "```sh\ncat <<'EOF'\nEOF\n```", "cat <<'EOF'\nEOF"],
  [
    'joins the short cells of a wide table',
    `||B|C|\n|-|-|-|\n|${long}|yes|no|`,
    'one two three four five six seven eight\n    nine\n  B: yes; C: no',
  ],
  ['shows a link to a page as a command', '[a](ssh.md#b-c)', 'a (see "b c" in rmqctl help ssh)'],
  ['shows a link to a named section by that name', '[a](ssh.md#host-keys)', 'a (see rmqctl help keys)'],
  ['shows the URL of a link', '[a](https://b.example)', 'a (https://b.example)'],
  ['names no page for a heading that it shows', '## C\n\n[C](#c) [d](#c)', 'C\n-\n\nC d (see "c")'],
  ['names its file for a heading in another section', '[C](#c)', 'C (see rmqctl help own)'],
  [
    'wraps the last column of a table',
    `|A|B|\n|-|-|\n|\`a\\|b\`|${long}|`,
    'A    B\na|b  one two three four five six seven\n     eight nine',
  ],
  [
    'labels the cells of a wide table',
    `|A|B|C|\n|-|-|-|\n|${long}||c|`,
    'A: one two three four five six seven\n    eight nine\n  C: c',
  ],
])('a help page %s', (_, markdown, expected) => {
  const page = createPage('part', 'own.md', 'Part', markdown)
  expect(new DocFormatter(page, pages, {isTTY: true, columns: 40} as Output).format()).toBe(expected)
})
