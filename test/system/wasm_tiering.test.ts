// @versions 3.10.8

import {execFile} from 'node:child_process'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {promisify} from 'node:util'

import {afterAll, expect, it} from 'vitest'
import {broker} from '../helpers/live/shared_broker.ts'
import {program} from '../helpers/paths.ts'

const home = mkdtempSync(join(tmpdir(), 'rmqctl-tiering-'))
afterAll(() => rmSync(home, {recursive: true}))

const hook = join(home, 'hook.cjs')
writeFileSync(
  hook,
  `const {cachedDataVersionTag} = require('node:v8')
  const tag = cachedDataVersionTag()
  process.on('exit', () => console.error(tag === cachedDataVersionTag() ? 'same flags' : 'other flags'))`,
)

it('Node.js does not optimise the HTTP parser, and keeps its V8 flags', async () => {
  const args = ['--trace-wasm-compilation-times', '--require', hook, program, 'cluster_status']
  const env = {HOME: home, RMQCTL_URL: broker.url}
  const {stdout, stderr} = await promisify(execFile)(process.execPath, args, {env})
  expect(stdout).toContain('using Liftoff')
  expect(stdout).not.toContain('using TurboFan')
  expect(stderr).toBe('same flags\n')
})
