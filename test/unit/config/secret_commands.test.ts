import {chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, describe, expect, it} from 'vitest'
import {resolveSettings} from '../../../src/config/resolve.ts'
import {ToolError} from '../../../src/lib/errors.ts'
import {createTestContext} from '../../helpers/context.ts'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-commands-'))
afterAll(() => rmSync(directory, {recursive: true}))

const config = join(directory, 'config.toml')
const callLog = join(directory, 'trail')

/** Writes a script that records its call and then runs `body`. */
function script(name: string, body: string): string {
  const path = join(directory, name)
  writeFileSync(path, `#!/bin/sh\necho ran >> '${callLog}'\n${body}\n`)
  chmodSync(path, 0o755)
  return path
}

function resolve(keys: string, env: NodeJS.ProcessEnv = {}, mode = 0o600) {
  writeFileSync(config, `[default]\n${keys}\n`)
  chmodSync(config, mode)
  rmSync(callLog, {force: true})
  return resolveSettings({}, createTestContext({RMQCTL_CONFIG: config, ...env}))
}

const runs = () => (existsSync(callLog) ? readFileSync(callLog, 'utf8').split('\n').length - 1 : 0)

/** Reads the credentials for the first URL. */
const login = async (...args: Parameters<typeof resolve>) => (await resolve(...args)).targets[0]?.login.getCredentials()

const shows = script('shows', `printf 's3cret\\r\\nnot this\\n'`)

describe.skipIf(process.platform === 'win32')('a command', () => {
  it('prints a password or a token on its first line', async () => {
    expect(await login(`username = "alice"\npassword_command = "${shows}"`)).toMatchObject({
      username: 'alice',
      password: 's3cret',
    })
    expect(await login(`token_command = ["${shows}"]`)).toMatchObject({token: 's3cret'})
  })

  it('runs when its secret is needed, and once for all URLs', async () => {
    const {targets} = await resolve(`url = ["http://a", "http://b"]\nusername = "alice"\npassword_command = "${shows}"`)
    expect(runs()).toBe(0)
    for (const target of [...targets, ...targets])
      expect(await target.login.getCredentials()).toHaveProperty('password', 's3cret')
    expect(runs()).toBe(1)
  })

  it('does not run if a higher layer has the secret or another user', async () => {
    const keys = `username = "alice"\npassword_command = "${shows}"`
    expect(await login(keys, {RMQCTL_PASSWORD: 'x'})).toEqual({
      username: 'alice',
      password: 'x',
      source: 'RMQCTL_PASSWORD',
    })
    expect(await login(keys, {RMQCTL_TOKEN: 'x'})).toMatchObject({token: 'x'})
    expect(await login(keys, {RMQCTL_USERNAME: 'bob', RMQCTL_PASSWORD: 'x'})).toHaveProperty('username', 'bob')
    expect(runs()).toBe(0)
    expect(await login('password_command = "a;b"', {RMQCTL_PASSWORD: 'x'})).toHaveProperty('password', 'x')
  })

  it('gets its arguments unchanged, without a shell', async () => {
    const printArgs = script('words', `for word; do printf '<%s>' "$word"; done`)
    const password = async (value: string) => login(`password_command = ${value}`)
    const expected = {username: 'guest', password: '<a b><$HOME;x|*><é">'}
    expect(await password(`'''${printArgs} "a b" '$HOME;x|*' é\\"'''`)).toMatchObject(expected)
    expect(await password(`['${printArgs}', 'a b', '$HOME;x|*', 'é"']`)).toMatchObject(expected)
    expect(await password(`["./words", "${callLog}"]`)).toHaveProperty('password', `<${callLog}>`)
    expect(await password('["printf", "%s", "x"]')).toHaveProperty('password', 'x')
  })

  it("gets an empty stdin, and none of rmqctl's passwords in its environment", async () => {
    const inspector = script('looks', 'cat; case $(env) in *s3cret*) echo 1;; *) echo 0;; esac')
    const env = {...process.env, RMQCTL_CONFIG: config}
    expect(await login(`password_command = "${inspector}"\nkey_passphrase = "s3cret"`, env)).toHaveProperty(
      'password',
      '0',
    )
  })

  const invalid = ['a; b', 'a | b', 'a > b', 'a && b', 'a *.x', 'a $HOME', 'a "$HOME"', 'a $(b)', 'a `b`', 'a "`b`"']
  for (const text of [...invalid, 'a # b', 'a "b', "a 'b", 'a b\\', '', ' ']) {
    it(`of ${JSON.stringify(text)} is refused`, async () => {
      const error = await login(`password_command = ${JSON.stringify(text)}`).catch((thrown: unknown) => thrown)
      expect(error).toMatchObject({
        exit: 'config',
        message: expect.stringMatching(
          /^password_command of profile "default" in .*config\.toml (is run without a shell|does not specify)/,
        ),
      })
    })
  }

  it('is refused if others may write the file', async () => {
    for (const mode of [0o620, 0o602, 0o666]) {
      await expect(resolve(`password_command = "${shows}"`, {}, mode)).rejects.toMatchObject({
        exit: 'config',
        message: expect.stringMatching(
          /is not run, because others can write to .*config\.toml: to protect it, run: chmod go-w .*config\.toml$/,
        ),
      })
    }
    expect(runs()).toBe(0)
    expect(await login(`password_command = "${shows}"`, {}, 0o644)).toHaveProperty('password', 's3cret')
    expect(await login('vhost = "x"\npassword = "y"', {}, 0o666)).toHaveProperty('password', 'y')
  })

  const failing: Array<[string, string, RegExp]> = [
    ['that fails', script('fails', 'echo s3cret; echo s3cret >&2; exit 3'), /failed \(exit code 3\)\.$/],
    ['that is killed', script('dies', 'echo s3cret; kill -9 $$'), /failed \(SIGKILL\)\.$/],
    ['that prints nothing', script('empty', 'echo; echo s3cret'), /printed nothing on its first line\.$/],
    ['that floods', script('floods', 'yes s3cret'), /failed \(SIGKILL\)\.$/],
    ['that is not next to the file', './nope', /\(nope: ENOENT\)\. Its path is relative to the configuration file\.$/],
    ['that does not exist', '/nope/pass', /cannot be run \(\w+: ENOENT\)\.$/],
  ]
  for (const [name, path, message] of failing) {
    it(`${name} is an error without its output`, async () => {
      const error = await login(`password_command = "${path}"`).catch((thrown: unknown) => thrown)
      expect(error).toBeInstanceOf(ToolError)
      expect(error).toMatchObject({exit: 'config', message: expect.stringMatching(message)})
      expect(JSON.stringify(error) + (error as Error).stack).not.toContain('s3cret')
    })
  }

  it('still runs with a timeout of 0, with which await_startup checks once', async () => {
    const path = script('slow', 'sleep 0.1; echo s3cret')
    expect(await login(`timeout = 0\npassword_command = "${path}"`)).toMatchObject({password: 's3cret'})
  })

  it('times out if it does not exit', async () => {
    const path = script('hangs', 'echo s3cret; sleep 60')
    const error = await login(`timeout = 1\npassword_command = "${path}"`).catch((thrown: unknown) => thrown)
    expect(error).toMatchObject({exit: 'temporary', message: expect.stringMatching(/did not exit within 1 second\.$/)})
  })

  it('must print a token that a header can contain', async () => {
    const spaces = script('spaces', 'echo s3cret token')
    await expect(login(`token_command = "${spaces}"`)).rejects.toMatchObject({
      exit: 'config',
      message: expect.not.stringContaining('s3cret'),
    })
  })
})
