// @versions 3.10.8

import {spawnSync} from 'node:child_process'
import {chownSync, mkdtempSync, readdirSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {stringify} from 'smol-toml'
import {afterAll, expect, it} from 'vitest'
import {program} from '../helpers/paths.ts'
import {requireProgram} from '../helpers/programs.ts'
import {createHiddenTool, runVia} from '../helpers/via.ts'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-sudo-'))
afterAll(() => rmSync(directory, {recursive: true}))

const nobody = 65_534

it('creates nothing in the home directory of the user under sudo -E', () => {
  const home = mkdtempSync(join(directory, 'home-'))
  chownSync(home, nobody, nobody)
  const args = ['-E', process.execPath, program, 'list_vhosts', '--dry-run', '-q']
  expect(spawnSync(requireProgram('sudo'), args, {env: {HOME: home}})).toMatchObject({status: 0})
  expect(readdirSync(home)).toEqual([])
})

it.each(['stop_app', 'list_users --via-always'])(
  'runs the real tool for %s if sudo finds a link to rmqctl',
  async (line) => {
    const {links, tools, limiter} = createHiddenTool(directory)
    const file = join(tools, 'config.toml')
    // `env` takes the place of sudo's secure_path and of root's home directory, which the test must not change.
    const via = `${limiter} ${requireProgram('sudo')} env PATH=${links}:${tools} RMQCTL_CONFIG=${file}`
    writeFileSync(file, stringify({default: {via}}), {mode: 0o600})
    const argv = line.split(' ')
    expect(await runVia(argv, {RMQCTL_CONFIG: file})).toMatchObject({exitCode: 7, stdout: `real ${argv[0]}\n`})
  },
)
