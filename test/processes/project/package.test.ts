import {execFileSync} from 'node:child_process'
import {cpSync, mkdtempSync, readdirSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {expect, it, onTestFinished} from 'vitest'

import {root} from '../../helpers/paths.js'

it.skipIf(process.platform === 'win32')('the npm tarball lists every manual page, and runs', {timeout: 60_000}, () => {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-package-'))
  onTestFinished(() => rmSync(directory, {recursive: true}))
  const run = (cwd: string, program: string, ...args: string[]) =>
    execFileSync(program, args, {cwd, encoding: 'utf8', stdio: 'pipe'})
  // Packing the clone itself could rebuild `dist` while other tests use it.
  const packageJson = readFileSync(join(root, 'package.json'), 'utf8')
  for (const file of ['package.json', ...JSON.parse(packageJson).files])
    cpSync(join(root, file), join(directory, file), {recursive: true})
  run(directory, 'tar', '-xzf', run(directory, 'npm', 'pack', '--silent').trim())

  expect(readFileSync(join(directory, 'package.json'), 'utf8')).toBe(packageJson)

  const unpacked = join(directory, 'package')
  run(unpacked, 'npm', 'run', 'prepare')
  const man = readdirSync(join(root, 'dist/man'))
    .map((page) => `dist/man/${page}`)
    .sort()
  expect(JSON.parse(readFileSync(join(unpacked, 'package.json'), 'utf8'))).toEqual({...JSON.parse(packageJson), man})
  expect(run(unpacked, process.execPath, 'bin/run.cjs', 'list_users', '--help')).toContain('list_users')
})
