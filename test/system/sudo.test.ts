import {spawnSync} from 'node:child_process'
import {chownSync, mkdtempSync, readdirSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, expect, it} from 'vitest'
import {locateNodejs} from '../helpers/nodejs.js'
import {program} from '../helpers/paths.js'
import {requireProgram} from '../helpers/programs.js'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-sudo-'))
afterAll(() => rmSync(directory, {recursive: true}))

const nobody = 65_534

// Node.js has a compile cache from version 22 on.
it('creates nothing in the home directory of the user under sudo -E', () => {
  const home = mkdtempSync(join(directory, 'home-'))
  chownSync(home, nobody, nobody)
  const args = ['-E', locateNodejs(24), program, 'list_vhosts', '--dry-run', '-q']
  expect(spawnSync(requireProgram('sudo'), args, {env: {HOME: home}})).toMatchObject({status: 0})
  expect(readdirSync(home)).toEqual([])
})
