import {execFile} from 'node:child_process'
import {cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {promisify} from 'node:util'

import {expect, it, onTestFinished} from 'vitest'

import {root} from '../../helpers/paths.ts'
import {startStubBroker} from '../../helpers/stub_broker.ts'

it('the example command in CONTRIBUTING.md compiles, builds and runs', {timeout: 180_000}, async () => {
  const clone = mkdtempSync(join(tmpdir(), 'rmqctl-example-'))
  onTestFinished(() => rmSync(clone, {recursive: true}))
  for (const name of [
    'bin',
    'docs',
    'scripts',
    'src',
    'LICENSE',
    'package.json',
    'rolldown.config.ts',
    'tsconfig.json',
  ])
    cpSync(join(root, name), join(clone, name), {recursive: true})
  symlinkSync(join(root, 'node_modules'), join(clone, 'node_modules'), 'junction')
  const [, example = ''] = /```ts\n(.*?)```/s.exec(readFileSync(join(root, 'CONTRIBUTING.md'), 'utf8')) ?? []
  const file = 'src/commands/count_ready.ts'
  writeFileSync(join(clone, file), example)
  writeFileSync(
    join(clone, 'example.json'),
    JSON.stringify({extends: './tsconfig.json', include: [file, 'src/**/*.d.ts']}),
  )
  const queue = {vhost: '/', name: 'invoices', type: 'classic', state: 'running', messages: 9, messages_ready: 7}
  const {env} = await startStubBroker({'GET /queues/%2F/invoices': queue, 'GET /queues/%2F': [queue]})
  const runNode = (...args: string[]) =>
    promisify(execFile)(process.execPath, args, {cwd: clone, env: {...env, TMPDIR: clone, TEMP: clone, HOME: clone}})

  await expect(runNode('node_modules/typescript/bin/tsc', '--project', 'example.json')).resolves.toMatchObject({
    stdout: '',
  })
  await runNode('scripts/build.ts', '--manifest')

  expect(await runNode('bin/run.cjs', 'count_ready', '--queue', 'invoices')).toEqual({
    stdout: "Counting messages in queue 'invoices' ...\n7\n",
    stderr: '',
  })
})
