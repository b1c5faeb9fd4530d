// @versions 3.10.8

import {execFileSync, spawnSync} from 'node:child_process'
import {readdirSync} from 'node:fs'

import {describe, expect, it} from 'vitest'

import {root} from '../helpers/paths.ts'

const man = readdirSync(`${root}/dist/man`)

describe('the manual pages', () => {
  it('are shown without warnings', {timeout: 600_000}, () => {
    // The longest name does not fit into 80 columns.
    const env = {...process.env, MANWIDTH: '120', LC_ALL: 'C.UTF-8'}
    const pages = man.map((file) => `${root}/dist/man/${file}`)
    const {stdout, stderr, status} = spawnSync('man', ['-l', '--warnings=w', ...pages], {env, maxBuffer: 2 ** 26})
    expect({status, stderr: `${stderr}`}).toEqual({status: 0, stderr: ''})
    expect(`${stdout}`).toContain('rmqctl diagnostics check_alarms --silent')
  })

  it('keep quotes and dashes as they must be typed', () => {
    const env = {...process.env, MANWIDTH: '120', LC_ALL: 'C.UTF-8'}
    const text = execFileSync('man', ['-l', `${root}/dist/man/rmqctl-set_policy.1`], {env, encoding: 'utf8'})
    expect(text).toContain("rmqctl set_policy --vhost orders --apply-to queues limit '^billing'")
  })
})
