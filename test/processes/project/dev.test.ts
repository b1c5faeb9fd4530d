import {execFile} from 'node:child_process'
import {cpSync, mkdtempSync, rmSync, symlinkSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {promisify} from 'node:util'

import {expect, it, onTestFinished} from 'vitest'

import {root} from '../../helpers/paths.ts'
import {startStubBroker} from '../../helpers/stub_broker.ts'

it('bin/dev.js runs a command in a clone that was never built', {timeout: 180_000}, async () => {
  const clone = mkdtempSync(join(tmpdir(), 'rmqctl-dev-'))
  onTestFinished(() => rmSync(clone, {recursive: true}))
  for (const name of ['bin', 'src', 'package.json']) cpSync(join(root, name), join(clone, name), {recursive: true})
  symlinkSync(join(root, 'node_modules'), join(clone, 'node_modules'), 'junction')
  const {env} = await startStubBroker({'GET /vhosts': [{name: 'orders'}]})
  const args = [join(clone, 'bin/dev.js'), 'list_vhosts', '--silent']

  const outcome = await promisify(execFile)(process.execPath, args, {
    cwd: tmpdir(),
    env: {...env, HOME: clone},
  })

  expect(outcome).toEqual({stdout: 'orders\n', stderr: ''})
})
