import {chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll} from 'vitest'

import {runAs} from './run.ts'

/** `config` prints settings from the environment, and sends no request that could be traced. */
const withoutTrace = {RMQCTL_TRACE_HTTP: ''}

/** Manages a config file in a temporary directory, and runs `rmqctl config` with it. */
export function useConfigFile() {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-config-'))
  const file = join(directory, 'config.toml')
  afterAll(() => rmSync(directory, {recursive: true}))
  return {
    directory,
    file,
    write(text: string, mode = 0o600) {
      writeFileSync(file, text)
      chmodSync(file, mode)
    },
    read: () => readFileSync(file, 'utf8'),
    mode: () => statSync(file).mode & 0o777,
    remove: () => rmSync(file, {force: true}),
    exists: () => existsSync(file),
    run: (...argv: string[]) =>
      runAs('rmqctl', {...withoutTrace, HOME: directory, RMQCTL_CONFIG: file}, 'config', ...argv),
    runWith: (env: NodeJS.ProcessEnv, ...argv: string[]) =>
      runAs('rmqctl', {...withoutTrace, HOME: directory, ...env}, 'config', ...argv),
  }
}
