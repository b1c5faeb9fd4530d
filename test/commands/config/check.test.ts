import {chmodSync, mkdirSync, rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'

import {afterAll, describe, expect, it} from 'vitest'

import {CertificateAuthority} from '../../helpers/certificates.ts'
import {useConfigFile} from '../../helpers/config_file.ts'

const config = useConfigFile()
const ca = new CertificateAuthority()
const [one, other] = [ca.sign('one', 'DNS:one'), ca.sign('other', 'DNS:other')]
afterAll(() => rmSync(ca.directory, {recursive: true}))

async function check(text: string, mode = 0o600, ...argv: string[]) {
  config.write(text, mode)
  const {exitCode, stdout, stderr} = await config.run('check', '--formatter', 'json', ...argv)
  expect(stdout + stderr).not.toContain('s3cret')
  const rows: Array<Record<string, string>> = JSON.parse(stdout)
  return {
    exitCode,
    stderr,
    rows: rows.map(({profile, setting, status, message}) => [profile, setting, status, message]),
  }
}

describe('config check', () => {
  it('accepts valid settings', async () => {
    writeFileSync(join(config.directory, 'password'), 's3cret\n')
    const text = `[a]
url = ["https://x", "http://localhost:1"]
endpoint_order = "random"
username = "alice"
password_file = "password"
cacert = "${ca.cert}"
cert = "${one.cert}"
key = "${one.key}"
proxy = "p:1"
timeout = 5
retries = 0
vhost = ""
node = "rabbit@x"
via = "sh -c {command}"
[b]
url = "http://localhost"
token_command = ["sh", "-c", "false"]`
    const {exitCode, stderr, rows} = await check(text)
    expect(rows.filter(([, , status]) => status !== 'ok')).toEqual([])
    expect({exitCode, stderr, count: rows.length}).toEqual({exitCode: 0, stderr: '', count: 15})
  })

  const faults: Array<[string, string, RegExp]> = [
    ['pasword = "s3cret"', 'pasword', /Unknown setting "pasword"/],
    ['url = "alice:s3cret@mq"', 'url', /must begin with http/],
    ['url = ["http://x", "http://a:b/s3cret@x"]', 'url', /malformed|@ in its path/],
    ['timeout = "5"', 'timeout', /integer number of seconds/],
    ['insecure = 1', 'insecure', /must be true or false/],
    ['endpoint_order = "any"', 'endpoint_order', /must be one of: given, random, round-robin/],
    ['password_file = "nope"', 'password_file', /nope of password_file .* cannot be read \(ENOENT\)/],
    ['password_command = "nope-s3cret-not | x"', 'password_command', /is run without a shell/],
    [
      'password_command = "no-such-program x"',
      'password_command',
      /^no-such-program of .* was not found or is not executable/,
    ],
    ['token_command = "./directory"', 'token_command', /is not executable/],
    ['via = "ssh {host}"', 'via', /runs ssh, which passes the command to a shell/],
    ['via = "sh {nope}"', 'via', /has the unknown placeholder \{nope\}/],
    ['via = "no-such-program -- {host}"', 'via', /is not executable/],
    ['token = "s3cret with blanks"', 'token', /has invalid characters/],
    ['cacert = "config.toml"', 'cacert', /has no valid PEM certificate/],
    [`cert = "${one.cert}"\nkey = "${other.key}"`, '', /does not match the certificate/],
    [`key = "${one.key}"`, '', /requires a certificate/],
    ['password = "s3cret"\ntoken = "s3cret"', '', /Only one of password and token/],
    ['username = "a:b"', 'username', /colon/],
    ['proxy = "ftp://u:s3cret@x"', 'proxy', /must begin with http/],
    ['node = "a b@mq"', 'node', /The node name "a b@mq" is invalid/],
  ]
  it.each(faults)('fails for %s', async (text, setting, message) => {
    mkdirSync(join(config.directory, 'directory'), {recursive: true})
    const {exitCode, stderr, rows} = await check(`[a]\n${text}\n`)
    expect({exitCode, stderr}).toEqual({exitCode: 78, stderr: 'Error: 1 setting cannot be used.\n'})
    expect(rows).toContainEqual(['a', setting, 'failed', expect.stringMatching(message)])
  })

  const warnings: Array<[string, string, number, RegExp]> = [
    ['url = "http://far"', 'url', 0o600, /http:\/\/far are not encrypted/],
    ['insecure = true', 'insecure', 0o600, /use cacert instead/],
    ['password = "s3cret"', '', 0o600, /are only for http:\/\/localhost:15672/],
    ['url = "https://x"\npassword = "s3cret"', '', 0o644, /Other users can read .*config\.toml/],
    ['url = "https://alice:s3cret@x"', '', 0o644, /Other users can read/],
    ['url = "https://x"\nproxy = "https://alice:s3cret@gateway"', '', 0o644, /Other users can read/],
    ['url = "https://x"', '', 0o622, /Others can write to .*config\.toml: to protect it, run: chmod go-w/],
  ]
  it.each(warnings)('warns of %s', async (text, setting, mode, message) => {
    const {exitCode, rows} = await check(`[a]\n${text}\n`, mode)
    expect(exitCode).toBe(0)
    expect(rows.filter(([, , status]) => status !== 'ok')).toEqual([
      [setting === '' && mode !== 0o600 ? '' : 'a', setting, 'warning', expect.stringMatching(message)],
    ])
  })

  it('fails if others may write a file that names commands', async () => {
    const {exitCode, rows} = await check('[a]\nurl = "https://x"\npassword_command = "sh"\n', 0o620)
    expect({exitCode, first: rows[0]}).toEqual({
      exitCode: 78,
      first: ['', '', 'failed', expect.stringMatching(/its commands are not run/)],
    })
  })

  it('checks all profiles, or only one', async () => {
    const text = '[a]\nx = 1\ny = 2\n[b]\nvhost = "v"\n'
    expect(await check(text)).toMatchObject({exitCode: 78, stderr: 'Error: 2 settings cannot be used.\n'})
    expect((await check(text, 0o600, 'b')).rows).toEqual([['b', 'vhost', 'ok', '']])
    config.write(text)
    expect(await config.run('check', 'c')).toMatchObject({exitCode: 65})
    config.write('a = 1\n')
    expect(await config.run('check')).toMatchObject({exitCode: 78, stdout: expect.stringContaining('only tables')})
  })

  it.skipIf(process.platform === 'win32')('names a file that cannot be read', async () => {
    config.write('[a\n')
    expect(await config.run('check')).toMatchObject({exitCode: 78, stderr: expect.stringContaining('not valid TOML')})
    chmodSync(config.file, 0o600)
  })
})

describe.skipIf(process.platform === 'win32')('the configuration file /dev/null', () => {
  const env = {RMQCTL_CONFIG: '/dev/null'}

  it('needs no chmod', async () => {
    const {exitCode, stdout, stderr} = await config.runWith(env, 'check')
    expect({exitCode, output: stdout + stderr}).toEqual({exitCode: 0, output: expect.not.stringContaining('chmod')})
  })

  // If the check were missing, a real run as root would replace the device.
  it('cannot be edited', async () => {
    expect(await config.runWith(env, 'add', 'prod', 'vhost=a', '--dry-run')).toMatchObject({
      exitCode: 78,
      stderr: 'Error: The file /dev/null is not changed, because it is not a regular file.\n',
    })
  })
})
