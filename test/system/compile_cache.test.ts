import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {text} from 'node:stream/consumers'

import {afterAll, beforeAll, beforeEach, describe, expect, it} from 'vitest'
import {locateNodejs} from '../helpers/nodejs.js'
import {program} from '../helpers/paths.js'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-compiled-'))
afterAll(() => rmSync(directory, {recursive: true}))

let node = ''
beforeAll(() => {
  node = locateNodejs(24)
}, 300_000)

let home = ''
let compiled = ''
beforeEach(() => {
  home = mkdtempSync(join(directory, 'home-'))
  compiled = join(home, '.cache/rmqctl/compiled')
})

/** Runs a command that needs no broker, and expects its usual output. */
async function start(env: NodeJS.ProcessEnv = {}) {
  const child = spawn(node, [program, 'list_vhosts', '--dry-run', '-q'], {
    cwd: home,
    env: {HOME: home, ...env},
    timeout: 50_000,
  })
  const [stdout, stderr, [exitCode]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')])
  expect({stdout, stderr, exitCode}).toEqual({stdout: '', stderr: '', exitCode: 0})
}

const files = () => readdirSync(compiled, {recursive: true})

describe('the compile cache', () => {
  it('is stored from the second call on, with owner-only permissions', async () => {
    await start()
    expect(files()).toEqual([])
    await start()
    expect(files().length).toBeGreaterThan(10)
    expect(statSync(compiled).mode & 0o777).toBe(0o700)
    await start()
  })

  it('is stored in the cache directory that the user has chosen', async () => {
    await start({XDG_CACHE_HOME: join(home, 'mine')})
    expect(readdirSync(home)).toEqual(['mine'])
  })

  it('is not used if others may write it', async () => {
    mkdirSync(compiled, {recursive: true})
    chmodSync(compiled, 0o777)
    await start()
    expect(files()).toEqual([])
  })

  it('is not stored without a directory for it', async () => {
    for (const HOME of ['/dev/null', '/proc', '/proc/self', 'relative']) await start({HOME})
    await start({XDG_CACHE_HOME: 'relative'})
    expect(existsSync(join(home, 'relative'))).toBe(false)
  })
})
