import {readFileSync} from 'node:fs'
import {devNull} from 'node:os'
import {join} from 'node:path'

import {runCommand} from '@oclif/test'
import {afterEach, beforeEach, describe, expect, it, vi} from 'vitest'

import {createManifest, formatManifest} from '../../../scripts/manifest.ts'
import {greeting, useBuildWithPlugin} from '../../helpers/oclif_plugin.ts'
import {root} from '../../helpers/paths.ts'
import {startStubBroker} from '../../helpers/stub_broker.ts'

const {directory, write, writePlugin, spawnRmqctl} = useBuildWithPlugin()

describe('a hook', () => {
  it('can refuse a command, also in a batch', () => {
    const env = {DENY: 'prerun list_hashes'}
    expect(spawnRmqctl(['list_hashes'], env)).toEqual({exitCode: 77, stdout: '', stderr: 'Error: denied by policy\n'})
    const outcome = spawnRmqctl(['-q', 'batch', write('batch.txt', 'list_hashes\n')], env)
    expect(outcome).toEqual({exitCode: 77, stdout: '', stderr: expect.stringContaining('denied by policy')})
  })
})

describe('the command of an ESM plugin', () => {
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
})

describe('@oclif/test', () => {
  beforeEach(() => void vi.stubEnv('RMQCTL_CONFIG', devNull))
  afterEach(() => void vi.unstubAllEnvs())

  it('runs a command', async () => {
    const {url} = await startStubBroker({'GET /vhosts': [{name: 'orders'}]})
    const {stdout, error} = await runCommand(`list_vhosts -s name --url ${url}`, {root})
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
