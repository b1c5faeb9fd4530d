import {execFileSync} from 'node:child_process'
import {resolve} from 'node:path'
import {fileURLToPath} from 'node:url'
import {parse} from 'smol-toml'
import {beforeEach, describe, expect, it} from 'vitest'
import {dryRunMessage} from '../../helpers/base_commands.ts'

import {useConfigFile} from '../../helpers/config_file.ts'
import {withStreams} from '../../helpers/run.ts'

const config = useConfigFile()
const program = fileURLToPath(new URL('../../../bin/run.cjs', import.meta.url))
beforeEach(() => config.remove())

describe('config add', () => {
  it.skipIf(process.platform === 'win32')('creates the file with mode 0600 and settings of every kind', async () => {
    const argv = ['url=https://mq:15671', 'username=alice', 'timeout=30', 'insecure=true', 'password_command=pass mq']
    expect(await config.run('add', 'prod', ...argv)).toMatchObject({
      exitCode: 0,
      stdout: `Adding profile "prod" to ${config.file} ...\n`,
    })
    expect(config.read()).toBe(
      '[prod]\nurl = "https://mq:15671"\nusername = "alice"\ntimeout = 30\ninsecure = true\npassword_command = "pass mq"\n',
    )
    expect(config.mode()).toBe(0o600)
  })

  it('appends to a file and keeps the rest', async () => {
    const before = '# mine\n\n[default] # usual\nurl = "http://localhost" # here'
    config.write(before)
    await config.run('add', 'lab', '--url', 'http://localhost:1', '--url', 'http://localhost:2', '-p', 'a/b', '-t', '5')
    expect(config.read()).toBe(
      `${before}\n\n[lab]\nurl = ["http://localhost:1", "http://localhost:2"]\ntimeout = 5\nvhost = "a/b"\n`,
    )
  })

  it('reads one line for each --prompt, and resolves paths against the working directory', async () => {
    const {runAs} = withStreams({stdin: 'X-Key: s3cret\nhunter2\n'})
    const argv = ['cacert=ca.pem', '--prompt', 'http_header', '--prompt', 'password']
    await runAs('rmqctl', {RMQCTL_CONFIG: config.file}, 'config', 'add', 'prod', ...argv)
    expect(parse(config.read())).toEqual({
      prod: {cacert: resolve('ca.pem'), http_header: 'X-Key: s3cret', password: 'hunter2'},
    })
  })

  it('refuses an AMQP URI, and names the settings to use', async () => {
    const {exitCode, stderr} = await config.run('add', 'prod', 'amqps://alice:s3cret=@mq.example/orders')
    expect({exitCode, stderr}).toEqual({
      exitCode: 64,
      stderr: expect.stringContaining('url=https://mq.example username=alice'),
    })
  })

  it('keeps the line endings of the file', async () => {
    config.write('[a]\r\nvhost = "a"\r\n')
    await config.run('add', 'b', 'vhost=b')
    expect(config.read()).toBe('[a]\r\nvhost = "a"\r\n\r\n[b]\r\nvhost = "b"\r\n')
  })

  const names = [
    'a.b',
    'a"b',
    "a'b",
    'ü 😀',
    '',
    ' ',
    '__proto__',
    'toString',
    '[x]',
    '#',
    'a\nb',
    'a\\b',
    '\u007f',
    '=',
  ]
  it.each(names)('accepts any name and value: %j', async (name) => {
    config.write('[other]\nvhost = "o"\n')
    expect(await config.run('add', name, `vhost=${name}`)).toMatchObject({exitCode: 0, stderr: ''})
    const tables = new Map(Object.entries(parse(config.read())))
    expect(tables).toEqual(
      new Map<string, unknown>([
        ['other', {vhost: 'o'}],
        [name, {vhost: name}],
      ]),
    )
  })

  it('reads a secret from a pipe', () => {
    const env = {...process.env, RMQCTL_CONFIG: config.file}
    const argv = [program, 'config', 'add', 'prod', 'username=alice', '--prompt', 'password', '--formatter', 'json']
    const input = 'hunter2\nnot this\n'
    const stdout = execFileSync(process.execPath, argv, {input, env, encoding: 'utf8', stdio: 'pipe'})
    expect(JSON.parse(stdout)).toEqual({result: 'ok', profile: 'prod', file: config.file})
    expect(config.read()).toBe('[prod]\nusername = "alice"\npassword = "hunter2"\n')
  })

  it('warns of a missing file, and adds the setting anyway', async () => {
    const {exitCode, stderr} = await config.run('add', 'prod', 'password_file=nope')
    expect({exitCode, stderr}).toEqual({
      exitCode: 0,
      stderr: expect.stringMatching(/^Warning: The file .*nope of password_file of profile "prod" .* \(ENOENT\)\.\n$/),
    })
    expect(config.read()).toBe(`[prod]\npassword_file = ${JSON.stringify(resolve('nope'))}\n`)
  })

  it('changes nothing in a dry run', async () => {
    expect(await config.run('add', 'prod', 'vhost=a', '--dry-run')).toMatchObject({exitCode: 0, stderr: dryRunMessage})
    expect(config.exists()).toBe(false)
  })

  const refused: Array<[string[], number, RegExp]> = [
    [['prod'], 64, /not enough arguments/],
    [['prod', 'vhost'], 64, /as key=value/],
    [['prod', 'http://mq:15672'], 64, /write url=http:\/\/mq:15672\n/],
    [['prod', 'pasword=s3cret'], 64, /unknown setting 'pasword': did you mean password\?/],
    [['prod', 'x=s3cret'], 64, /unknown setting 'x': use one of url, /],
    [['prod', 'vhost=a', '--vhost', 'b'], 64, /vhost is specified twice/],
    [['prod', 'vhost=a', 'vhost=b'], 64, /vhost can be specified only once/],
    [['prod', 'timeout=s3cret'], 64, /timeout must be an integer number of seconds/],
    [['prod', 'insecure=yes'], 64, /insecure must be 1 or true/],
    [['prod', 'url=alice:s3cret@mq'], 64, /The URL mq in url of profile "prod" in .* must begin with http/],
    [['prod', 'proxy=ftp://alice:s3cret@mq'], 64, /The proxy ftp:\/\/mq of proxy of profile "prod" .* must begin/],
    [['prod', 'endpoint_order=any'], 64, /must be one of: given, random, round-robin/],
    [['prod', 'username=a:b'], 64, /user names that contain a colon/],
    [['prod', 'node=a@b@c'], 64, /node name "a@b@c" is invalid/],
    [
      ['prod', '--prompt', 'vhost'],
      64,
      /--prompt must be one of password, token, oauth_client_secret, http_header, key_passphrase/,
    ],
    [['prod', 'password=s3cret', '--prompt', 'password'], 64, /password is specified twice/],
    [['prod', 'vhost=a', '--profile', 'prod'], 64, /--profile is not supported here/],
  ]
  it.each(refused)('refuses %j with %i', async (argv, exitCode, message) => {
    const outcome = await config.run('add', ...argv)
    expect(outcome).toMatchObject({exitCode, stderr: expect.stringMatching(message)})
    expect(outcome.stdout + outcome.stderr).not.toContain('s3cret')
    expect(config.exists()).toBe(false)
  })

  it('refuses an existing profile, and a file that is not TOML', async () => {
    config.write('[prod]\n')
    expect(await config.run('add', 'prod', 'vhost=a')).toMatchObject({
      exitCode: 65,
      stderr: expect.stringMatching(/already exists in .*/),
    })
    config.write('password = s3cret\n')
    expect(await config.run('add', 'prod', 'vhost=a')).toMatchObject({
      exitCode: 78,
      stderr: expect.stringMatching(/not valid TOML at line 1/),
    })
    expect(config.read()).toBe('password = s3cret\n')
  })
})
