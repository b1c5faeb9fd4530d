import {spawnSync} from 'node:child_process'
import {cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {devNull, tmpdir} from 'node:os'
import {dirname, join} from 'node:path'

import {runCommand} from '@oclif/test'
import {afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi} from 'vitest'

import {createManifest, formatManifest} from '../../../scripts/manifest.js'
import {management} from '../../helpers/management.js'
import {mockNetwork} from '../../helpers/network.js'
import {root} from '../../helpers/paths.js'

mockNetwork()

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-oclif-'))
afterAll(() => rmSync(directory, {recursive: true}))

function write(path: string, content: string | object): string {
  const file = join(directory, path)
  mkdirSync(dirname(file), {recursive: true})
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content))
  return file
}

const events = ['init', 'prerun', 'postrun', 'finally']

/** Writes an ESM plugin with the command `acme greet`. Top-level await keeps `require` from loading it. */
function writePlugin(path: string): void {
  const hooks = Object.fromEntries(events.map((event) => [event, `./dist/${event}.js`]))
  write(`${path}/package.json`, {
    name: 'acme',
    version: '1.0.0',
    type: 'module',
    oclif: {commands: './dist/commands', hooks},
  })
  for (const event of events)
    write(
      `${path}/dist/${event}.js`,
      `export default async function ({id, Command, argv}) {
        if (process.env.LOG_HOOKS) console.error('${event}', id ?? Command.id, ...argv)
        if (process.env.EIO) process.stdout.destroy(Object.assign(new Error('write EIO'), {code: 'EIO'}))
        if (process.env.DENY === '${event} ' + Command?.id) this.error('denied by policy', {exit: 77})
      }`,
    )
  write(
    `${path}/dist/commands/list_ciphers.js`,
    "import Greet from './acme/greet.js'; export default class extends Greet {}",
  )
  write(
    `${path}/dist/commands/acme/greet.js`,
    `const {Command, Flags} = await import('@oclif/core')
    export default class extends Command {
      static enableJsonFlag = true
      static summary = 'Greet a user'
      static flags = {name: Flags.string({required: true}), password: Flags.string(), count: Flags.integer()}
      async run() {
        const {flags} = await this.parse()
        this.log('Hello, ' + flags.name + (process.env.SHELL ?? ''))
        if (flags.count) await this.config.runCommand('list_hashes', ['-q'])
      }
    }`,
  )
}

/** Installs a copy of the build whose package.json names the plugin. */
beforeAll(() => {
  for (const name of ['bin', 'dist', 'oclif.manifest.json'])
    cpSync(join(root, name), join(directory, 'cli', name), {recursive: true})
  const pjson = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  write('cli/package.json', {...pjson, dependencies: {acme: '1.0.0'}, oclif: {...pjson.oclif, plugins: ['acme']}})
  writePlugin('cli/node_modules/acme')
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'), 'junction')
})

function spawnRmqctl(argv: string[], env: NodeJS.ProcessEnv = {}, program = join(directory, 'cli/bin/run.js')) {
  const {status, stdout, stderr} = spawnSync(process.execPath, [program, ...argv], {
    env: {PATH: process.env.PATH, HOME: directory, RMQCTL_RETRIES: '0', ...env},
    encoding: 'utf8',
  })
  return {exitCode: status, stdout, stderr}
}

const greeting = {exitCode: 0, stdout: 'Hello, alice\n', stderr: ''}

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

  it('can refuse a command, also in a batch', () => {
    const env = {DENY: 'prerun list_hashes'}
    expect(spawnRmqctl(['list_hashes'], env)).toEqual({exitCode: 77, stdout: '', stderr: 'Error: denied by policy\n'})
    const outcome = spawnRmqctl(['-q', 'batch', write('batch.txt', 'list_hashes\n')], env)
    expect(outcome).toEqual({exitCode: 77, stdout: '', stderr: expect.stringContaining('denied by policy')})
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

  it('is refused under RMQCTL_DRY_RUN', () => {
    const outcome = spawnRmqctl(['acme', 'greet', '--name=alice'], {RMQCTL_DRY_RUN: '1'})
    expect(outcome).toEqual({exitCode: 64, stdout: '', stderr: expect.stringContaining('acme may make changes')})
  })
})

describe('loading oclif', () => {
  it('prints no arguments with DEBUG=*', () => {
    const env = {DEBUG: '*', CLI_FLAGS_DEBUG: '1'}
    expect(spawnRmqctl(['add_user', 'alice', 's3cret', '--dry-run'], env).stderr).toBe(
      'Dry run: nothing was changed.\n',
    )
    expect(spawnRmqctl(['acme', 'greet', '--name=alice', '--password=s3cret'], env)).toEqual(greeting)
  })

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

  it('ignores plugins in the data directory', () => {
    write('data/package.json', {oclif: {schema: 1, plugins: [{name: 'acme', type: 'user'}]}})
    writePlugin('data/node_modules/acme')
    const env = {RMQCTL_DATA_DIR: join(directory, 'data'), LOG_HOOKS: '1'}
    expect(spawnRmqctl(['list_hashes'], env, join(root, 'bin/run.cjs'))).toMatchObject({exitCode: 0, stderr: ''})
  })
})

describe('oclif.manifest.json', () => {
  it('is current', async () => {
    const committed = readFileSync(join(root, 'oclif.manifest.json'), 'utf8')
    expect(committed === formatManifest(await createManifest(root)), 'run npm run manifest').toBe(true)
  })

  it.each([
    ['has no effect', 'work() {}', {}, 'needs a base class'],
    ['has no work', "static effect = 'read'", {}, 'must implement work()'],
    [
      'has a greedy flag',
      "static effect = 'read'; static flags = {tag: {multiple: true}}; work() {}",
      {},
      '--tag of a needs',
    ],
    ['lacks its hook', "static effect = 'read'; work() {}", {init: './dist/hooks/audit'}, 'hook ./dist/hooks/audit'],
  ])('is not generated for a command that %s', async (name, members, hooks, message) => {
    write(`${name}/package.json`, {name: 'cli', version: '1.0.0', oclif: {commands: './commands', hooks}})
    write(`${name}/commands/a.cjs`, `module.exports = class { static run() {} ${members} }`)
    await expect(createManifest(join(directory, name))).rejects.toThrow(message)
  })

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

describe('@oclif/test', () => {
  beforeEach(() => void vi.stubEnv('RMQCTL_CONFIG', devNull))
  afterEach(() => void vi.unstubAllEnvs())

  it('runs a command', async () => {
    management()
      .get('/api/vhosts')
      .query(true)
      .reply(200, [{name: 'orders'}])
    const {stdout, error} = await runCommand('list_vhosts -s name', {root})
    expect({stdout, error}).toEqual({stdout: 'orders\n'})
  })

  it('receives a usage error with its exit code', async () => {
    const {error} = await runCommand('delete_queue', {root})
    expect(error).toMatchObject({message: 'not enough arguments.', exitCode: 64})
  })

  it.each([
    ['--help', 'Usage: rmqctl <command>'],
    ['queues --help', 'Usage: rmqctl queues <command>'],
    ['diagnostics list_queues --help', 'Usage: rmqctl diagnostics list_queues'],
  ])("prints rmqctl's page for %s through the help class", async (commandLine, usage) => {
    expect((await runCommand(commandLine, {root})).stdout).toContain(usage)
  })
})
