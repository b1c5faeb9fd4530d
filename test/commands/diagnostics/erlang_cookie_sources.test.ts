import {mkdirSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, describe, expect, it} from 'vitest'

import {runAs} from '../../helpers/run.ts'

const directory = mkdtempSync(join(tmpdir(), 'cookie-'))
afterAll(() => rmSync(directory, {recursive: true}))

const run = (env: NodeJS.ProcessEnv, ...args: string[]) =>
  runAs('rabbitmq-diagnostics', {USER: undefined, HOME: directory, ...env}, 'erlang_cookie_sources', ...args)

describe('erlang_cookie_sources', () => {
  it('prints where the cookie could be, and what is missing', async () => {
    expect(await run({})).toEqual({
      exitCode: 0,
      stdout: `Listing Erlang cookie sources used by CLI tools...
Cookie File
Effective user: (none)
Effective home directory: ${directory}
Cookie file path: ${directory}/.erlang.cookie
Cookie file exists? false
Cookie file type: (n/a)
Cookie file access: (n/a)
Cookie file size: (n/a)

Cookie CLI Switch
--erlang-cookie value set? false
--erlang-cookie value length: 0

Env variable
RABBITMQ_ERLANG_COOKIE value set? false
RABBITMQ_ERLANG_COOKIE value length: 0
`,
      stderr: '',
    })
  })

  it('prints the lengths of cookies, but no cookie', async () => {
    const home = join(directory, 'other')
    mkdirSync(home)
    writeFileSync(join(home, '.erlang.cookie'), 's3cret')
    const env = {HOME: home, USER: 'alice', RABBITMQ_ERLANG_COOKIE: 'hunter2'}
    const {stdout, stderr} = await run(env, '--erlang-cookie', 'hunter2!', '--formatter', 'json')
    expect(JSON.parse(stdout)).toEqual({
      effective_user: 'alice',
      home_dir: home,
      cookie_file_path: join(home, '.erlang.cookie'),
      cookie_file_exists: true,
      cookie_file_type: 'regular',
      cookie_file_access: 'read_write',
      cookie_file_size: 6,
      switch_cookie_set: true,
      switch_cookie_value_length: 8,
      os_env_cookie_set: true,
      os_env_cookie_value_length: 7,
    })
    expect(stdout + stderr).not.toMatch(/s3cret|hunter2/)
  })

  it('prints null in JSON for what is missing', async () => {
    const {stdout} = await run({}, '--formatter', 'json')
    expect(JSON.parse(stdout)).toMatchObject({effective_user: null, cookie_file_type: null, cookie_file_size: null})
  })
})
