import {spawn} from 'node:child_process'
import {once} from 'node:events'
import * as fs from 'node:fs'
import {tmpdir} from 'node:os'
import {dirname, join} from 'node:path'
import {text} from 'node:stream/consumers'

import {afterEach, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {mainBundle, program} from '../../helpers/paths.ts'
import {Servers} from '../../helpers/servers.ts'
import {startStubBroker} from '../../helpers/stub_broker.ts'

const nobody = 65_534
const isRoot = process.geteuid?.() === 0

let [home, cache] = ['', '']
beforeEach(() => {
  home = fs.mkdtempSync(join(tmpdir(), 'rmqctl-home-'))
  cache = join(home, '.cache/rmqctl/compiled')
})
afterEach(() => fs.rmSync(home, {recursive: true}))

const start = (args: string[], env: NodeJS.ProcessEnv = {}, file = program) =>
  spawn(process.execPath, [file, ...args], {cwd: home, env: {HOME: home, NODE_DEBUG_NATIVE: 'COMPILE_CACHE', ...env}})

/** Runs rmqctl. Node.js logs its use of the cache to stderr. */
async function run(args: string[], env?: NodeJS.ProcessEnv, file?: string) {
  const child = start(args, env, file)
  const [stdout, stderr, [exitCode]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')])
  const cachedFiles = stderr.match(/[\w.]+(?= was accepted)/g) ?? []
  return {exitCode, stdout, stderr, cachedFiles, writeCount: stderr.match(/writing cache for/g)?.length ?? 0}
}

const version = {exitCode: 0, stdout: expect.stringMatching(/^rmqctl \d/)}
const withoutCache = {...version, stderr: ''}
const fromCache = {cachedFiles: expect.arrayContaining(['core.cjs']), writeCount: 0}

const createCache = (directory = cache) => fs.mkdirSync(directory, {recursive: true, mode: 0o700})

const listFiles = () =>
  fs
    .readdirSync(home, {recursive: true, withFileTypes: true})
    .filter((entry) => entry.isFile())
    .map(({parentPath, name}) => join(parentPath, name))

describe.skipIf(process.platform === 'win32')('the compile cache', () => {
  it('is created by the first run, filled by the second, and read by the third', async () => {
    expect(await run(['--version'])).toMatchObject(withoutCache)
    expect(fs.statSync(cache).mode & 0o777).toBe(0o700)
    expect(await run(['--version'])).toMatchObject({...version, writeCount: listFiles().length})
    expect(await run(['--version'])).toMatchObject({...version, ...fromCache})
  })

  it('is in XDG_CACHE_HOME, which may be a link', async () => {
    createCache(join(home, 'real/rmqctl/compiled'))
    fs.symlinkSync('real', join(home, 'link'))
    await run(['--version'], {XDG_CACHE_HOME: join(home, 'link')})
    expect(fs.readdirSync(join(home, 'real/rmqctl/compiled'))).toHaveLength(1)
  })

  it('survives concurrent first runs', async () => {
    for (const _ of ['create', 'fill'])
      expect(await Promise.all([1, 2, 3].map(() => run(['--version'])))).toMatchObject([version, version, version])
    expect(await run(['--version'])).toMatchObject({...version, ...fromCache})
  })

  it('replaces damaged entries', async () => {
    const damages: ((entry: Buffer) => Buffer)[] = [
      (entry) => entry.subarray(0, 0),
      (entry) => entry.subarray(0, entry.length / 2),
      (entry) => entry.fill(0xff),
      (entry) => entry.fill('garbage', entry.length >> 1),
    ]
    createCache()
    const {writeCount} = await run(['--version'])
    for (const damage of damages) {
      for (const file of listFiles()) fs.writeFileSync(file, damage(fs.readFileSync(file)))
      expect(await run(['--version'])).toMatchObject({...version, cachedFiles: [], writeCount})
    }
    expect(await run(['--version'])).toMatchObject({...version, ...fromCache})
  })

  it('is usable after a run that was killed and one that failed, and holds nothing of theirs', async () => {
    createCache()
    const servers = new Servers()
    onTestFinished(() => servers.close())
    const port = await servers.http(() => killed.kill('SIGKILL'))
    const killed = start(['list_users', '--url', `http://127.0.0.1:${port}`], {NODE_DEBUG_NATIVE: ''})
    expect(await once(killed, 'exit')).toEqual([null, 'SIGKILL'])
    const failing = await startStubBroker({'GET /users': '[{"name": "s3cret'})
    const failed = await run(['list_users', '--password', 's3cret'], {...failing.env, RMQCTL_USERNAME: 's3cret'})
    expect(failed).toMatchObject({exitCode: 69, writeCount: listFiles().length})
    const {env} = await startStubBroker({'GET /users': [{name: 's3cret', tags: []}]})
    const cachedFiles = expect.arrayContaining(['core.cjs', 'api.cjs', 'list_users.cjs'])
    expect(await run(['list_users'], env)).toMatchObject({exitCode: 0, cachedFiles})
    expect(listFiles().filter((file) => fs.readFileSync(file).includes('s3cret'))).toEqual([])
  })

  it('runs the new code after an upgrade, and overwrites the old', async () => {
    createCache()
    const copy = join(home, 'bin/run.cjs')
    fs.cpSync(program, copy)
    for (const name of ['start', 'home_directory', 'rolldown-runtime'])
      fs.cpSync(join(dirname(mainBundle), `${name}.cjs`), join(home, `dist/${name}.cjs`))
    for (const release of ['1', '2']) {
      fs.writeFileSync(join(home, 'dist/main.cjs'), `exports.run = () => console.log('${release}')`)
      expect(await run([], {}, copy)).toMatchObject({stdout: `${release}\n`, writeCount: 1})
    }
    expect(listFiles().filter((file) => file.startsWith(cache))).toHaveLength(1)
  })

  it('is emptied after 30 days, except for files that Node.js has not written', async () => {
    createCache(join(cache, 'v26.0.0-x64-0a1b2c3d-1000'))
    createCache(join(cache, 'v2'))
    const past = new Date(Date.now() - 31 * 24 * 3600 * 1000)
    fs.utimesSync(cache, past, past)
    await run(['--version'])
    expect(fs.readdirSync(cache).sort()).toEqual(['v2', expect.stringContaining(`${process.version}-`)])
    expect(await run(['--version'])).toMatchObject(fromCache)
  })

  it.each([
    ['', 0o757],
    ['.cache', 0o775],
    ['.cache/rmqctl/compiled', 0o1777],
  ])('is not used if others can write to ~/%s', async (path, mode) => {
    createCache()
    fs.chmodSync(join(home, path), mode)
    expect(await run(['--version'])).toMatchObject(withoutCache)
  })

  it('is not used through a link to a directory that others can replace', async () => {
    createCache(join(home, 'shared/mine/rmqctl/compiled'))
    fs.chmodSync(join(home, 'shared'), 0o777)
    fs.symlinkSync('shared/mine', join(home, '.cache'))
    expect(await run(['--version'])).toMatchObject(withoutCache)
  })

  it.each<[string, () => NodeJS.ProcessEnv]>([
    ['a missing home directory', () => ({HOME: join(home, 'missing')})],
    ['a relative home directory', () => ({HOME: '.'})],
    ['a home directory that nobody can write to', () => ({HOME: '/proc'})],
    ['NODE_DISABLE_COMPILE_CACHE', () => ({NODE_DISABLE_COMPILE_CACHE: '1', NODE_DEBUG_NATIVE: ''})],
  ])('is not created with %s', async (_, getEnv) => {
    expect(await run(['--version'], getEnv())).toMatchObject(withoutCache)
    expect(fs.readdirSync(home)).toEqual([])
  })

  describe.runIf(isRoot)('of root, with the variables of another user', () => {
    it.each(['', '.cache/rmqctl/compiled'])('is not read if that user owns ~/%s', async (path) => {
      createCache()
      fs.chownSync(join(home, path), nobody, nobody)
      expect(await run(['--version'])).toMatchObject(withoutCache)
    })

    it("is not created in that user's home directory, or where a link in it points", async () => {
      const userHome = join(home, 'user')
      fs.mkdirSync(userHome)
      fs.chownSync(userHome, nobody, nobody)
      fs.symlinkSync(home, join(userHome, 'link'))
      for (const env of [{HOME: userHome}, {XDG_CACHE_HOME: join(userHome, 'link')}])
        expect(await run(['--version'], env)).toMatchObject(withoutCache)
      expect([fs.readdirSync(home), fs.readdirSync(userHome)]).toEqual([['user'], ['link']])
    })
  })
})
