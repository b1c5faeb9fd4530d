import {spawnSync} from 'node:child_process'
import {cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {dirname, join} from 'node:path'

import {afterAll, beforeAll} from 'vitest'

import {root} from './paths.ts'

/** The events for which the plugin has a hook. */
export const events = ['init', 'prerun', 'postrun', 'finally']

/** The outcome of `acme greet --name=alice`. */
export const greeting = {exitCode: 0, stdout: 'Hello, alice\n', stderr: ''}

/** Gives a test file a copy of the build with an oclif plugin, in a temporary directory. */
export function useBuildWithPlugin() {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-oclif-'))
  afterAll(() => rmSync(directory, {recursive: true}))

  function write(path: string, content: string | object): string {
    const file = join(directory, path)
    mkdirSync(dirname(file), {recursive: true})
    writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content))
    return file
  }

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

  return {directory, write, writePlugin, spawnRmqctl}
}
