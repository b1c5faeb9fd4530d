import {readFileSync} from 'node:fs'
import {dirname, join} from 'node:path'

import {describe, expect, it} from 'vitest'
import {events, greeting, useBuildWithPlugin} from '../../helpers/oclif_plugin.ts'
import {root} from '../../helpers/paths.ts'

const {write, spawnRmqctl} = useBuildWithPlugin()

describe('a hook', () => {
  it.each([
    ['a built-in command', ['-q', 'list_hashes'], 'list_hashes -q'],
    ["a plugin's command", ['acme', 'greet', '--name=alice'], 'acme:greet --name=alice'],
  ])('runs once for each event of %s', (_, argv, logged) => {
    const stderr = events.map((event) => `${event} ${logged}\n`).join('')
    expect(spawnRmqctl(argv, {LOG_HOOKS: '1'})).toMatchObject({exitCode: 0, stderr})
  })

  it('runs before and after the rabbitmqadmin emulation', () => {
    const {stderr} = spawnRmqctl(['--script-name=rabbitmqadmin', 'help', 'config'], {LOG_HOOKS: '1'})
    expect(stderr).toMatch(/^init rabbitmqadmin .*\nfinally rabbitmqadmin .*\n$/)
  })
})

describe('the command of an ESM plugin', () => {
  it('runs, and can run a built-in command', () => {
    const outcome = spawnRmqctl(['acme', 'greet', '--name', 'alice', '--count', '1'])
    expect(outcome).toEqual({...greeting, stdout: expect.stringMatching(/^Hello, alice\n.*sha256/s)})
  })

  it.each([undefined, '/bin/zsh'])('sees SHELL=%s', (SHELL) => {
    expect(spawnRmqctl(['acme', 'greet', '--name=a'], {SHELL}).stdout).toBe(`Hello, a${SHELL ?? ''}\n`)
  })

  it('is listed in the help, and has its own page', () => {
    for (const page of ['commands', 'other'])
      expect(spawnRmqctl(['help', page]).stdout).toMatch(/From oclif plugins\n +acme greet +Greet a user\n/)
    const page = spawnRmqctl(['acme', 'greet', '--help'])
    expect(page).toMatchObject({exitCode: 0, stdout: expect.stringContaining('$ rmqctl acme greet --name <value>')})
    expect(spawnRmqctl(['help', 'acme', 'greet'])).toEqual(page)
    expect(spawnRmqctl(['acme', '--help']).stdout).toMatch(/COMMANDS\n +acme greet +Greet a user/)
  })

  it.each([
    [['--json', '--password=s3cret'], '--name is required'],
    [['--name'], '--name expects a value'],
    [['--name=a', 's3cret'], 'too many arguments.'],
    [['--name=a', '--pasword=s3cret'], 'unknown option --pasword'],
    [['--name=a', '-s3cret'], 'an unknown option is not shown, because it may be a secret'],
    [['--name=a', '--count=s3cret'], 'invalid value for --count (expected an integer)'],
  ])('rejects %j with exit code 64 and one sentence', (argv, message) => {
    expect(spawnRmqctl(['acme', 'greet', ...argv])).toEqual({exitCode: 64, stdout: '', stderr: `Error: ${message}\n`})
  })

  it('neither replaces a built-in command nor exists in compatibility mode', () => {
    expect(spawnRmqctl(['list_ciphers'])).toMatchObject({exitCode: 0, stdout: expect.stringContaining('aes_128_cbc')})
    expect(spawnRmqctl(['acme', 'greet', '--script-name=rabbitmqctl']).stderr).toContain("Command 'acme' not found.")
  })
})

describe('loading oclif', () => {
  it('needs neither SHELL nor HOME for a user ID without a passwd entry', () => {
    const preload = write(
      'no_passwd.cjs',
      `const os = require('node:os')
      os.userInfo = () => { throw new Error('uv_os_get_passwd returned ENOENT') }
      os.homedir = () => process.env.HOME ?? os.userInfo().homedir`,
    )
    const env = {NODE_OPTIONS: `--require ${JSON.stringify(preload)}`, HOME: undefined}
    expect(spawnRmqctl(['list_hashes'], env)).toMatchObject({exitCode: 0, stderr: ''})
    expect(spawnRmqctl(['acme', 'greet', '--name=alice'], env)).toEqual(greeting)
  })

  it.each([undefined, '/bin/zsh'])('passes SHELL=%s on to a child process', (SHELL) => {
    const via = `'${process.execPath}' '${write('shell.cjs', 'console.log(process.env.SHELL)')}'`
    expect(spawnRmqctl(['stop_app', '--via', via], {SHELL})).toMatchObject({exitCode: 0, stdout: `${SHELL}\n`})
  })

  it.each(['test', 'development'])('does not look for TypeScript files with NODE_ENV=%s', (NODE_ENV) => {
    write('cli/tsconfig.json', {compilerOptions: {rootDir: 'src', outDir: 'dist'}})
    write('cli/node_modules/typescript/index.js', "console.error('TypeScript was loaded')")
    expect(spawnRmqctl(['list_hashes'], {NODE_ENV})).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('leaves an error of stdout to rmqctl', () => {
    const stderr = 'Error: the output cannot be written: the terminal or device is gone.\n'
    expect(spawnRmqctl(['list_hashes'], {EIO: '1'})).toMatchObject({exitCode: 74, stderr})
  })

  it('ignores theme.json', () => {
    const RMQCTL_CONFIG_DIR = dirname(write('themed/theme.json', {bin: null}))
    expect(spawnRmqctl(['list_hashes'], {RMQCTL_CONFIG_DIR})).toMatchObject({exitCode: 0, stderr: ''})
  })
})

describe('oclif.manifest.json', () => {
  it('changes no output if `oclif manifest` lists the commands in another order', () => {
    const commandLines = [
      ['help'],
      ['help', 'list_queues'],
      ['--script-name=rabbitmqctl', 'add_user', 'a', 's3cret', 'b'],
    ]
    const runAll = () => commandLines.map((argv) => spawnRmqctl(argv))
    const expected = runAll()
    expect(expected.at(-1)?.stderr).toContain('add_user a **** ****')
    const {commands, version} = JSON.parse(readFileSync(join(root, 'oclif.manifest.json'), 'utf8'))
    write('cli/oclif.manifest.json', {commands: Object.fromEntries(Object.entries(commands).reverse()), version})
    expect(runAll()).toEqual(expected)
  })
})
