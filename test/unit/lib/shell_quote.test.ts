import {execFileSync} from 'node:child_process'
import {describe, expect, it} from 'vitest'

import {posixJoin} from '../../../src/lib/shell_quote.ts'

describe('shell arguments', () => {
  it('get quotes only if a shell would change them', () => {
    const argv = ['rabbit@mq1', '--node=x', '/', 'a b', '*', '~', '{a}', '$x', "'", '=ls', '']
    expect(posixJoin(argv)).toBe(`rabbit@mq1 --node=x / 'a b' '*' '~' '{a}' '$x' ''\\''' '=ls' ''`)
  })

  it.skipIf(process.platform === 'win32')('are read back unchanged', () => {
    const argv = ['a=b', '=c', '', ' ', '\n', "it's", '"', '\\', '`ls`', '$(ls)', '#x', '!', 'ä/b "c"']
    const read = execFileSync('sh', ['-c', `printf '%s\\0' ${posixJoin(argv)}`], {encoding: 'utf8'})
    expect(read.split('\0').slice(0, -1)).toEqual(argv)
  })
})
