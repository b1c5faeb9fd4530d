import {execFileSync, spawnSync} from 'node:child_process'
import {
  chmodSync,
  chownSync,
  existsSync,
  lchownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, beforeEach, describe, expect, it} from 'vitest'
import {orderEndpoints} from '../../../src/config/endpoint_order.ts'
import {createProfileLayer} from '../../../src/config/layers.ts'
import {findOwnershipProblem} from '../../../src/lib/file_owners.ts'
import {mockFiles} from '../../helpers/file_system.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {runAs} from '../../helpers/run.ts'
import {findSources} from '../../helpers/source_files.ts'

mockNetwork()

const top = mkdtempSync(join(realpathSync(tmpdir()), 'rmqctl-trust-'))
afterAll(() => rmSync(top, {recursive: true}))
let directory = ''
beforeEach(() => {
  directory = mkdtempSync(join(top, 'case-'))
})

const isRoot = process.getuid?.() === 0
/** Most Linux systems give each user a group of the same name. macOS does not. */
const hasPrivateGroup =
  process.platform === 'linux' && `${spawnSync('id', ['-gn']).stdout}` === `${spawnSync('id', ['-un']).stdout}`
const nobody = 65534

/** Makes a file, or a directory if there is no text, with exactly this mode. */
function make(path: string, mode: number, text?: string): string {
  const full = join(directory, path)
  if (text === undefined) mkdirSync(full)
  else writeFileSync(full, text)
  chmodSync(full, mode)
  return full
}

const findReason = async (file: string) => (await findOwnershipProblem(file))?.reason

describe.skipIf(process.platform === 'win32')('a file can be trusted', () => {
  it('that the current user owns, or does not exist yet', async () => {
    expect(await findReason(make('x', 0o644, ''))).toBeUndefined()
    expect(await findReason(join(directory, 'not', 'yet'))).toBeUndefined()
  })

  it('mounted as by Kubernetes: behind links, in a world-writable sticky directory', async () => {
    make('secrets', 0o1777)
    make('secrets/..2026_01_01', 0o755)
    make('secrets/..2026_01_01/config.toml', 0o644, '')
    symlinkSync('..2026_01_01', join(directory, 'secrets/..data'))
    symlinkSync('..data/config.toml', join(directory, 'secrets/config.toml'))
    expect(await findReason(join(directory, 'secrets/config.toml'))).toBeUndefined()
  })

  it.runIf(hasPrivateGroup)('in a directory of a group with no other members', async () => {
    make('home', 0o775)
    expect(await findReason(make('home/x', 0o600, ''))).toBeUndefined()
  })

  it('that a shell provides as a pipe', () => {
    const script = `cd '${process.cwd()}' && exec '${process.execPath}' bin/run.cjs config check --config <(printf '[a]\\nvhost="v"\\n')`
    expect(execFileSync('bash', ['-c', script], {encoding: 'utf8', env: {HOME: directory}})).toContain('vhost')
  })
})

describe.skipIf(process.platform === 'win32')('a file cannot be trusted', () => {
  it('that others may write, or a directory above it', async () => {
    const file = make('x', 0o622, '')
    expect(await findReason(file)).toBe(`others can write to ${file}`)
    const open = make('open', 0o777)
    make('open/inner', 0o700)
    expect(await findReason(make('open/inner/x', 0o600, ''))).toBe(`others can write to ${open}`)
    expect(await findReason(join(open, 'inner', 'not-yet'))).toBe(`others can write to ${open}`)
  })

  it('behind a link to such a location', async () => {
    const open = make('open', 0o777)
    make('open/x', 0o600, '')
    symlinkSync('open', join(directory, 'link'))
    symlinkSync(join(directory, 'link', 'x'), join(directory, 'other'))
    expect(await findReason(join(directory, 'other'))).toBe(`others can write to ${open}`)
  })

  it('behind links that form a cycle', async () => {
    symlinkSync('b', join(directory, 'a'))
    symlinkSync('a', join(directory, 'b'))
    expect(await findOwnershipProblem(join(directory, 'a'))).toBeUndefined()
  })

  describe.runIf(isRoot)('of another user', () => {
    it('also not a file in a directory or behind a link of another user', async () => {
      const file = make('x', 0o600, '')
      chownSync(file, nobody, nobody)
      expect(await findReason(file)).toBe(`${file} belongs to another user`)
      const home = make('home', 0o755)
      make('home/x', 0o600, '')
      chownSync(home, nobody, nobody)
      expect(await findReason(join(home, 'x'))).toBe(`${home} belongs to another user`)
      make('tmp', 0o1777)
      const link = join(directory, 'tmp/link')
      symlinkSync(make('mine', 0o600, ''), link)
      lchownSync(link, nobody, nobody)
      expect(await findReason(link)).toBe(`${link} belongs to another user`)
    })

    it('in a directory of a group with other members', async () => {
      const home = make('home', 0o775)
      chownSync(home, 0, nobody)
      expect(await findReason(join(home, 'x'))).toBe(`others can write to ${home}`)
    })
  })
})

describe.skipIf(process.platform === 'win32')('the round-robin state file', () => {
  const order = {value: 'round-robin', source: '', layer: createProfileLayer({}, 'x', '/x')}
  const stateFile = () => join(directory, '.cache/rmqctl/turn')
  const arranged = () => orderEndpoints(['a', 'b'], order, {HOME: directory})

  it('is created with mode 0600, and counts', async () => {
    const [first] = await arranged()
    const [second] = await arranged()
    expect([first, second].sort()).toEqual(['a', 'b'])
    expect(readFileSync(stateFile(), 'utf8')).toMatch(/^\d+\n$/)
  })

  it.runIf(isRoot)('is neither written nor read in the home of another user, as with sudo -E', async () => {
    const victim = make('victim', 0o600, 'precious')
    mkdirSync(join(directory, '.cache/rmqctl'), {recursive: true})
    symlinkSync(victim, stateFile())
    for (const path of ['', '.cache', '.cache/rmqctl']) chownSync(join(directory, path), nobody, nobody)
    lchownSync(stateFile(), nobody, nobody)
    expect((await arranged()).sort()).toEqual(['a', 'b'])
    expect(readFileSync(victim, 'utf8')).toBe('precious')
    rmSync(stateFile())
    // Reading a named pipe would block until somebody writes to it.
    execFileSync('mkfifo', [stateFile()])
    expect((await arranged()).sort()).toEqual(['a', 'b'])
    rmSync(stateFile())
    await arranged()
    expect(readdirSync(join(directory, '.cache/rmqctl'))).toEqual([])
  })

  it('is not written through a world-writable directory', async () => {
    make('.cache', 0o777)
    expect((await arranged()).sort()).toEqual(['a', 'b'])
    expect(existsSync(stateFile())).toBe(false)
  })
})

describe.skipIf(process.platform === 'win32')('a program that a file names', () => {
  const callLog = () => join(directory, 'trail')
  /** The settings that name a program, with a command that would run it. */
  const programSettings = [
    ['password_command', 'username = "a"', ['list_users']],
    ['token_command', '', ['list_users']],
    ['via', '', ['stop_app']],
  ] as const

  function configure(key: string, extra: string, path = 'config.toml') {
    const program = make('program', 0o755, `#!/bin/sh\necho ran >> '${callLog()}'\necho s3cret\n`)
    return make(path, 0o600, `[default]\n${extra}\n${key} = "${program}"\n`)
  }
  const run = (file: string, ...argv: string[]) =>
    runAs('rmqctl', {RMQCTL_CONFIG: file, RMQCTL_TRACE_HTTP: ''}, ...argv)

  const locations: Array<[string, boolean, (key: string, extra: string) => string]> = [
    [
      'a file that others may write',
      true,
      (key, extra) => {
        const file = configure(key, extra)
        chmodSync(file, 0o666)
        return file
      },
    ],
    [
      'a world-writable directory',
      true,
      (key, extra) => {
        make('open', 0o777)
        return configure(key, extra, 'open/config.toml')
      },
    ],
    [
      'a file of nobody',
      isRoot,
      (key, extra) => {
        const file = configure(key, extra)
        chownSync(file, nobody, nobody)
        return file
      },
    ],
  ]
  for (const [location, isPossible, put] of locations) {
    for (const [key, extra, argv] of programSettings) {
      it.runIf(isPossible)(`is not run from ${location}: ${key}`, async () => {
        const file = put(key, extra)
        const outcome = await run(file, ...argv)
        expect(outcome).toMatchObject({exitCode: 78, stdout: ''})
        expect(outcome.stderr).toMatch(
          new RegExp(
            `^Error: ${key} of profile "default" in .* is not run, because .*(others can write to|belongs to another user).*: `,
          ),
        )
        expect(existsSync(callLog())).toBe(false)
        const check = await run(file, 'config', 'check')
        expect(check.exitCode).toBe(78)
        expect(check.stdout).toMatch(/(Others can write to|belongs to another user).*, so its commands are not run: /)
        expect(await run(file, 'config', 'edit', 'default', 'vhost=x')).toMatchObject({
          exitCode: 78,
          stderr: expect.stringMatching(/is not changed, because /),
        })
      })
    }
  }

  it('is reported by doctor if others may write the file', async () => {
    const file = configure('via', 'url = "http://nope.invalid"')
    chmodSync(file, 0o666)
    const {stdout} = await run(file, 'doctor', '--formatter', 'json')
    expect(JSON.parse(stdout).checks[0]).toEqual({
      endpoint: '',
      check: 'config',
      status: 'warning',
      detail: `Others can write to ${file}, so its commands are not run`,
      advice: `to protect it, run: chmod go-w ${file}`,
    })
  })

  it('is run by an alias only if nobody else may write the alias file', async () => {
    const program = make('program', 0o755, `#!/bin/sh\necho ran >> '${callLog()}'\n`)
    const file = make('aliases', 0o666, `halt = stop_app --via ${program}\nlv = list_vhosts\n`)
    const runHalt = () => runAs('rmqctl', {}, '--aliases-file', file, 'halt')
    expect(await runHalt()).toMatchObject({
      exitCode: 78,
      stderr: expect.stringMatching(/alias halt is not run, because others/),
    })
    expect(await runAs('rmqctl', {}, '--aliases-file', file, 'lv', '--dry-run')).toMatchObject({exitCode: 0})
    expect(existsSync(callLog())).toBe(false)
    chmodSync(file, 0o644)
    await runHalt()
    expect(existsSync(callLog())).toBe(true)
  })

  it('is started by only three modules, which check the file first', () => {
    // executables.ts defines spawnProgram, and pager.ts reads only the environment.
    expect(findSources(/child_process|cross-spawn|spawnProgram/)).toEqual([
      'cli/help/pager.ts',
      'cli/via/run.ts',
      'config/executables.ts',
      'config/secret_commands.ts',
      'config/tunnels/program.ts',
    ])
  })
})

it.skipIf(process.platform === 'win32').each([
  ['is private', 'alice:x:GID:', '', true],
  ['has another name', 'staff:x:GID:', '', false],
  ['has another member', 'alice:x:GID:bob', '', false],
  ['is the primary group of another user', 'alice:x:GID:', 'bob:x:4321:GID', false],
])(
  'trusts a group-writable directory only if nobody shares the group, which %s',
  async (_, group, otherUser, isTrusted) => {
    const shared = make('shared', 0o770)
    const {uid, gid} = statSync(shared)
    const withId = (text: string) => text.replaceAll('GID', String(gid))
    mockFiles({'/etc/passwd': withId(`alice:x:${uid}:GID\n${otherUser}`), '/etc/group': withId(group)})
    expect((await findReason(shared)) === undefined).toBe(isTrusted)
  },
)
