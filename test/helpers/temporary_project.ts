import {execFileSync} from 'node:child_process'
import {mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {dirname, join} from 'node:path'

import {onTestFinished} from 'vitest'

import {root} from './paths.ts'

/** Creates a directory with the given files and rmqctl's packages, for the duration of a test. */
export function createProject(files: Record<string, string>) {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'rmqctl-project-')))
  onTestFinished(() => rmSync(directory, {recursive: true}))
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'), 'junction')
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(directory, name)), {recursive: true})
    writeFileSync(join(directory, name), text)
  }
  for (const [name, text] of Object.entries(files)) write(name, text)
  const git = (...args: string[]) => execFileSync('git', args, {cwd: directory, stdio: 'pipe'})
  const commit = () => {
    git('init')
    git('add', '--all')
    git('-c', 'user.name=Test', '-c', 'user.email=test@example.com', 'commit', '--message=test')
  }
  return {directory, write, commit}
}
