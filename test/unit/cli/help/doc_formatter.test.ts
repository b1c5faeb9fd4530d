import {join} from 'node:path'

import {expect, it} from 'vitest'

import {DocFormatter} from '../../../../src/cli/help/doc_formatter.ts'
import type {Output} from '../../../../src/output/io.ts'
import {useConfigFile} from '../../../helpers/config_file.ts'

const {file, directory, write} = useConfigFile()
const pages = [{section: 'guides', name: 'ssh', fullName: 'guides/ssh', file: join(directory, 'ssh.md')}]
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
  ['shows the URL of a link', '[a](https://b.example) [C](#c)', 'a (https://b.example) C'],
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
  write(markdown)
  expect(new DocFormatter(file, pages, {isTTY: true, columns: 40} as Output).format()).toBe(expected)
})
