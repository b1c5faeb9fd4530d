import {readdirSync} from 'node:fs'
import {createRequire} from 'node:module'
import {devNull} from 'node:os'
import {Command} from '@oclif/core/command'
import nock from 'nock'
import {afterAll, afterEach, beforeEach, describe, expect, it, vi} from 'vitest'
import {BaseCommand} from '../../../../src/cli/base/base.js'
import type ListVhosts from '../../../../src/commands/list_vhosts.js'
import {management} from '../../../helpers/management.js'
import {mockNetwork} from '../../../helpers/network.js'
import {root} from '../../../helpers/paths.js'

mockNetwork()

/** The build has only a part of oclif, so these tests use its classes. */
const load = (file: string) => createRequire(import.meta.url)(`${root}/dist/commands/${file}`).default
const Built: typeof ListVhosts = load('list_vhosts.cjs')

const out = vi.spyOn(process.stdout, 'write')
const err = vi.spyOn(process.stderr, 'write')
beforeEach(() => {
  out.mockReset().mockReturnValue(true)
  err.mockReset().mockReturnValue(true)
  vi.stubEnv('RMQCTL_CONFIG', devNull)
})
afterEach(() => vi.unstubAllEnvs())
afterAll(() => vi.restoreAllMocks())
const textOf = (spy: typeof out) => spy.mock.calls.map(([text]) => text).join('')

/** Runs a command that does this work. */
async function work(what: (command: BaseCommand<typeof Command>) => Promise<void> | void, words: string[] = []) {
  class Mine extends Built {
    protected override async work() {
      await what(this as never)
    }
  }
  await Mine.run(['-q', ...words])
}

describe("oclif's Command", () => {
  it('has a method of rmqctl for each one that needs a part of oclif that the build leaves out', () => {
    const leftOut = /\b(config_1|Errors|Parser|aggregate_flags_1|ids_1|util_\d|ux_1)\b/
    for (const [theirs, ours] of [
      [Command.prototype, BaseCommand.prototype],
      [Command, BaseCommand],
    ] as const) {
      const methods = Object.entries(Object.getOwnPropertyDescriptors(theirs))
      const lacking = methods.filter(([, {value}]) => typeof value === 'function' && leftOut.test(`${value}`))
      expect(lacking).not.toEqual([])
      for (const [name] of lacking) expect(Object.hasOwn(ours, name), name).toBe(true)
    }
  })

  it('runs with the words that it is given', async () => {
    management()
      .get('/api/vhosts')
      .query(true)
      .reply(200, [{name: 'orders'}])
    await Built.run(['--silent', 'name'])
    expect(textOf(out)).toBe('orders\n')
  })

  it('prints and warns as other commands do', async () => {
    await work((command) => {
      command.log('%s of %d', 'one', 2)
      command.logToStderr('aside')
      command.warn('the disk is nearly full')
      command.error('one queue is missing', {exit: false})
    })
    expect(textOf(out)).toBe('one of 2\n')
    expect(textOf(err)).toBe('aside\nWarning: the disk is nearly full\nError: one queue is missing\n')
  })

  it('parses its own words, and others', async () => {
    class Mine extends Built {
      protected override async work() {
        for (const {argv, flags} of [await this.parse(Mine), await this.parse(Mine, ['tags', '--timeout=4'])])
          this.logJson([argv, flags.timeout])
      }
    }
    await Mine.run(['-q', 'name', '--timeout', '3'])
    expect(textOf(out).replaceAll(/\s/g, '')).toBe('[["name"],3][["tags"],4]')
  })

  it('ends with the exit code of an error, or of exit()', async () => {
    const failing = work((command) => command.error('the queue is gone', {exit: 5}))
    await expect(failing).rejects.toMatchObject({message: 'the queue is gone', exitCode: 5})
    await expect(work((command) => command.error('x'))).rejects.toMatchObject({exitCode: 69})
    await expect(work((command) => command.exit(3))).rejects.toMatchObject({exitCode: 3, report: ''})
  })

  it('runs another command on the same broker', async () => {
    nock('http://two:15672')
      .get('/api/users')
      .query(true)
      .reply(200, [{name: 'alice', tags: []}])
    const words = ['--url', 'http://two:15672']
    await work((command) => command.config.runCommand('list_users', ['--silent']), words)
    expect(textOf(out)).toBe('alice\t[]\n')
    await expect(work((command) => command.config.runCommand('no_such'))).rejects.toMatchObject({exitCode: 64})
  })

  it('is extended without settings that rmqctl ignores', () => {
    const ofCommands =
      'baseFlags constraints deprecateAliases enableJsonFlag hasDynamicHelp help hidden hiddenAliases strict'
    const ofOptions =
      'combinable delimiter dependsOn deprecateAliases env exactlyOne exclusive helpGroup noCacheDefault options relationships required'
    for (const file of readdirSync(`${root}/dist/commands`, {recursive: true, encoding: 'utf8'})) {
      if (!file.endsWith('.cjs')) continue
      const Class = load(file)
      expect(Object.keys(Class), file).not.toEqual(expect.arrayContaining([expect.toBeOneOf(ofCommands.split(' '))]))
      for (const option of Object.values<object>(Class.flags ?? {}))
        expect(Object.keys(option), file).not.toEqual(expect.arrayContaining([expect.toBeOneOf(ofOptions.split(' '))]))
    }
  })
})
