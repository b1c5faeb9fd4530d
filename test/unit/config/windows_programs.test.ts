import {dirname} from 'node:path'
import {expect, it} from 'vitest'

import {checkExecutable, spawnProgram} from '../../../src/config/executables.ts'
import {redactSecrets} from '../../../src/lib/redact.ts'
import {shellSplit} from '../../../src/lib/shell_split.ts'
import {simulateWindows} from '../../helpers/platform.ts'
import {findSources} from '../../helpers/source_files.ts'
import {writeTemporaryFile} from '../../helpers/stub_broker.ts'

simulateWindows()

it('keeps the backslashes of a command line', () => {
  expect(shellSplit(String.raw`C:\bin\ssh.exe "\\host\it's a\" 'D:\b' {host}`)).toEqual([
    'C:\\bin\\ssh.exe',
    "\\\\host\\it's a\\",
    'D:\\b',
    '{host}',
  ])
})

it('redacts the password of a program that is given by its path', () => {
  expect(redactSecrets('C:\\bin\\PLINK.exe -pw s3cret mq', 'via')).toBe('C:\\bin\\PLINK.exe -pw **** mq')
})

it('finds a program in Path with an extension of PATHEXT', () => {
  const Path = dirname(writeTemporaryFile('vault.cmd', ''))
  const check = (name: string, PATHEXT: string) => () => checkExecutable({Path, PATHEXT}, name, name, '--via')
  expect(check('vault', '.EXE;.CMD')).not.toThrow()
  expect(check('vault.cmd', '.EXE;.CMD')).not.toThrow()
  expect(check('vault', '.EXE')).toThrow('is not executable')
})

it('does not search the working directory', () => {
  expect(() => spawnProgram('package', [], {env: {Path: '', PATHEXT: '.json'}})).toThrow('ENOENT')
})

it('refuses a newline in an argument of a .cmd file', () => {
  expect(() => spawnProgram(writeTemporaryFile('a.cmd', ''), ['a\nb'], {env: {}})).toThrow('does not allow newlines')
})

it('starts no program without spawnProgram', () => {
  const importPattern = /^(?!import type).*'node:child_process'/m
  expect("import {spawn} from 'node:child_process'").toMatch(importPattern)
  expect(findSources(importPattern)).toEqual([])
})
