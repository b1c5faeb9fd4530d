import {spawn, spawnSync} from 'node:child_process'
import {once} from 'node:events'
import {
  cpSync,
  mkdirSync,
  mkdtempDisposableSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import {tmpdir} from 'node:os'
import {dirname, join} from 'node:path'

import {afterAll, beforeAll, describe, expect, it, onTestFinished} from 'vitest'
import {brokerHeaders} from '../../helpers/connections.ts'
import {mainBundle, program} from '../../helpers/paths.ts'
import {Servers} from '../../helpers/servers.ts'
import {runVia} from '../../helpers/via.ts'

/** Writes what a program has loaded by its end: the files, and the modules of Node.js. */
const recorder = `
  const {writeFileSync} = require('node:fs')
  process.on('exit', () => {
    const files = Object.keys(require.cache).filter((file) => file !== __filename)
    writeFileSync(process.env.LOADED, JSON.stringify({files, modules: process.moduleLoadList}))
  })`

interface Loaded {
  files: string[]
  modules: string[]
}

/** Runs a command that must succeed. */
async function recordStart(args: string[]): Promise<Loaded> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'rmqctl-start-'))
  const file = join(directory.path, 'recorder.cjs')
  writeFileSync(file, recorder)
  const env = {HOME: directory.path, LOADED: join(directory.path, 'loaded.json')}
  const child = spawn(process.execPath, ['--require', file, program, ...args], {env, stdio: 'ignore'})
  expect(await once(child, 'exit')).toEqual([0, null])
  return JSON.parse(readFileSync(env.LOADED, 'utf8'))
}

describe('a start of list_queues', () => {
  const servers = new Servers()
  let loaded: Loaded

  beforeAll(async () => {
    const port = await servers.http((_request, response) => {
      response.writeHead(200, brokerHeaders).end('[{"name":"orders","messages":1}]')
    })
    loaded = await recordStart(['list_queues', '--url', `http://127.0.0.1:${port}`])
  }, 60_000)
  afterAll(() => servers.close())

  it('loads at most 40 files', () => {
    expect(loaded.files.length, loaded.files.join('\n')).toBeLessThanOrEqual(40)
  })

  it.each(['LocalCommand', 'port-forward', 'SocksClient', 'oauth4webapi', 'renewAt:'])(
    'loads no code with %s',
    (text) => {
      const hasText = (file: string) => readFileSync(file, 'utf8').includes(text)
      const bundle = readdirSync(dirname(mainBundle)).filter((name) => name.endsWith('.cjs'))
      expect(bundle.map((name) => join(dirname(mainBundle), name)).filter(hasText)).not.toEqual([])
      expect(loaded.files.filter(hasText)).toEqual([])
    },
  )

  it('loads none of the large modules of Node.js that it does not need', () => {
    expect(loaded.modules).toContain('NativeModule net')
    for (const name of ['crypto', 'http2', 'https', 'tls', 'zlib'])
      expect(loaded.modules).not.toContain(`NativeModule ${name}`)
  })
})

it.each(['help', 'hash_password s3cret'])('%s loads no HTTP client', async (line) => {
  const {modules} = await recordStart(line.split(' '))
  expect(modules).toContain('NativeModule fs')
  expect(modules).not.toContain('NativeModule http')
})

it('prints no warnings of Node.js', async () => {
  const env = {NODE_TLS_REJECT_UNAUTHORIZED: '0', RMQCTL_RETRIES: '0'}
  const {stderr} = await runVia(['--url', 'https://127.0.0.1:9', '-q', 'list_users'], env)
  expect(stderr).toMatch(/^Error: .* refused the connection: .*\nTo diagnose .*, run: rmqctl .* doctor\n$/)
})

describe('bin/run.cjs', () => {
  /** Runs a copy of the file. @param bundle the content of `dist/start.cjs`, if there is a build */
  function runCopy(bundle?: string) {
    const clone = mkdtempSync(join(tmpdir(), 'rmqctl-start-'))
    onTestFinished(() => rmSync(clone, {recursive: true}))
    cpSync(program, join(clone, 'bin/run.cjs'))
    if (bundle) {
      mkdirSync(join(clone, 'dist'))
      writeFileSync(join(clone, 'dist/start.cjs'), bundle)
    }
    return spawnSync(process.execPath, [join(clone, 'bin/run.cjs'), '--password', 's3cret'], {encoding: 'utf8'})
  }

  it('hides its arguments from the process list before it loads the program', () => {
    expect(runCopy('console.log(process.title); exports.start = () => {}')).toMatchObject({
      status: 0,
      stdout: 'rmqctl\n',
    })
  })

  it('says how to build a clone', () => {
    expect(runCopy()).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/^rmqctl is not built.*\n.* run prepare\n$/),
    })
  })
})
