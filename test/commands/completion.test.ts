import {existsSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterEach, beforeEach, describe, expect, it} from 'vitest'

import {management} from '../helpers/management.ts'
import {run, runAs} from '../helpers/run.ts'

const printed = (stdout: string) => ({exitCode: 0, stdout, stderr: ''})

describe('completion', () => {
  for (const [shell, line] of [
    ['bash', 'complete -F _rmqctl rmqctl'],
    ['zsh', '#compdef rmqctl'],
    ['fish', "complete -c rmqctl -f -a '(_rmqctl)'"],
    ['powershell', "Register-ArgumentCompleter -Native -CommandName 'rmqctl' -ScriptBlock {"],
  ] as const) {
    it(`prints a script for ${shell}`, async () => {
      const {exitCode, stdout, stderr} = await run('completion', shell)
      expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
      expect(stdout.split('\n')).toContain(line)
      expect(stdout).not.toContain('eval')
    })
  }

  it('prints a script for the link that it is called by', async () => {
    const {stdout} = await runAs('/usr/bin/rabbitmq-queues', {}, 'completion', 'bash')
    expect(stdout).toContain('\ncomplete -F _rabbitmq_queues rabbitmq-queues\n')
    expect(await run('completion', 'bash', '--for', 'rabbitmq-queues')).toEqual(printed(stdout))
  })

  it('refuses unknown shells, and names that no link can have', async () => {
    expect(await run('completion', 'tcsh')).toMatchObject({
      exitCode: 64,
      stderr: expect.stringContaining('the argument must be one of bash, zsh, fish, powershell'),
    })
    expect(await run('completion', 'bash', '--for', '$(touch x)')).toMatchObject({
      exitCode: 64,
      stderr: expect.stringContaining('is not a supported symlink name'),
    })
  })
})

describe('__complete', () => {
  let home: string
  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'rmqctl-complete-'))
  })
  afterEach(() => rmSync(home, {recursive: true}))

  // The timeout counts from the start of the process, which is this worker.
  const complete = (env: NodeJS.ProcessEnv, ...argv: string[]) =>
    runAs(
      'rmqctl',
      {XDG_CACHE_HOME: home, RMQCTL_TAB_MS: `${performance.now() + 20_000}`, ...env},
      '__complete',
      ...argv,
    )

  it.each([
    ['update_policy limit max-l', /^max-length=\nmax-length-bytes=$/m],
    ['update_policy limit expires=1 overflow=d', /^overflow=drop-head$/m],
    ['update_operator_policy limit --unset de', /^delivery-limit$/m],
    ['declare_shovel mover --ack-mode on-c', /^on-confirm$/m],
  ])('completes the setting in %s', async (line, expected) => {
    expect((await complete({}, ...line.split(' '))).stdout).toMatch(expected)
  })

  it.each([
    ['update_policy', 'policies'],
    ['update_operator_policy', 'operator-policies'],
    ['declare_federation_upstream', 'parameters/federation-upstream'],
    ['declare_shovel mover --src-queue', 'queues'],
    ['describe_exchange', 'exchanges'],
  ])('completes %s from %s', async (line, path) => {
    const items = [{name: 'europe'}]
    management()
      .get(`/api/${path}/%2F`)
      .query(true)
      .reply(200, /queues|exchanges/.test(path) ? {items} : items)
    expect((await complete({}, ...line.split(' '), 'eu')).stdout).toMatch(/^europe$/m)
  })

  const queues = (names: string[], query: Record<string, string> = {}) =>
    management()
      .get('/api/queues/orders')
      .query({page: '1', page_size: '500', disable_stats: 'true', columns: 'name,type', ...query})
      .reply(200, {items: names.map((name) => ({name, type: name === 's' ? 'stream' : 'classic'}))})

  for (const [argv, stdout] of [
    [['purge_q'], 'purge_queue\tDelete all ready messages from a queue\n:4\n'],
    [['diagnostics', 'check_al'], 'check_alarms\tFail if a resource alarm is in effect in the cluster\n:4\n'],
    [['list_queues', '--onl'], '--online\tList only queues on reachable nodes\n:4\n'],
    [['list_queues', '--online', '--onl'], ':4\n'],
    [['list_queues', '--formatter', 'js'], 'json\njson_stream\n:4\n'],
    [['check_upgrade', '4.'], '4.0\n4.1\n4.2\n4.3\n4.4\n:4\n'],
    [['list_queues', '--formatter=ya'], '--formatter=yaml\n:4\n'],
    [['list_queues', 'name', 'message_bytes_r'], 'message_bytes_ram\nmessage_bytes_ready\n:4\n'],
    [['await', 'purge_q'], 'purge_queue\tDelete all ready messages from a queue\n:4\n'],
    [['delete_queue', '--where', 'messages_r'], 'messages_ready=\nmessages_ram=\nmessages_ready_ram=\n:6\n'],
    [['list_queues', '--sort', 'message_bytes_r'], 'message_bytes_ram\nmessage_bytes_ready\n:4\n'],
    [['apply', ''], ':0\n'],
    [['list_users', '--cacert', ''], ':0\n'],
    [['set_user_tags', 'alice', 'mo'], 'monitoring\n:4\n'],
    [['config', 'edit', 'prod', 'cac'], 'cacert=\n:6\n'],
    [['no_such_command', ''], ':4\n'],
    [['change_password', 'alice', ''], ':4\n'],
  ] as [string[], string][]) {
    it(`completes ${argv.join(' ')}`, async () => {
      expect(await complete({}, ...argv)).toEqual(printed(stdout))
    })
  }

  it('lists names of the virtual host, without control characters and options', async () => {
    const api = queues(['a b', '$(touch x)', 'bell\u0007', '-x', '\u202eturned'])
    expect(await complete({}, 'purge_queue', '-p', 'orders', '')).toEqual(printed('a b\n$(touch x)\n:4\n'))
    api.done()
  })

  it('requests names by prefix, and filters them case-sensitively', async () => {
    const api = queues(['a.b', 'A.b'], {name: '^a\\.', use_regex: 'true'})
    expect(await complete({}, 'purge_queue', '-p', 'orders', 'a.')).toEqual(printed('a.b\n:4\n'))
    api.done()
  })

  it('lists only streams for a command about streams', async () => {
    queues(['q', 's'])
    expect(await complete({}, 'streams', 'restart_stream', '-p', 'orders', '')).toEqual(printed('s\n:4\n'))
  })

  it.skipIf(process.platform === 'win32')('caches names in a private file', async () => {
    const api = queues(['q'])
    for (const _ of [1, 2]) expect(await complete({}, 'purge_queue', '-p', 'orders', '')).toEqual(printed('q\n:4\n'))
    api.done()
    const directory = join(home, 'rmqctl', 'names')
    const [file = ''] = readdirSync(directory)
    expect(statSync(join(directory, file)).mode & 0o777).toBe(0o600)
  })

  it('caches a failure', async () => {
    const api = management()
      .get(/queues/)
      .reply(500, {error: 'x', reason: 'y'})
    for (const _ of [1, 2]) expect(await complete({}, 'purge_queue', '-p', 'orders', '')).toEqual(printed(':4\n'))
    api.done()
  })

  it('reuses cached names as the prefix grows, and waits for an unresponsive broker only once', async () => {
    queues(['billing', 'bills', 'orders'])
    await complete({}, 'purge_queue', '-p', 'orders', '')
    const silent = management()
      .get(/queues/)
      .reply(500, {error: 'x', reason: 'y'})
    for (const [start, names] of [
      ['b', 'billing\nbills\n'],
      ['bil', 'billing\nbills\n'],
      ['billi', 'billing\n'],
      ['', 'billing\nbills\norders\n'],
    ] as const)
      expect(await complete({}, 'purge_queue', '-p', 'orders', start)).toEqual(printed(`${names}:4\n`))
    silent.done()
  })

  it('does not run password_command', async () => {
    const config = join(home, 'config.toml')
    writeFileSync(
      config,
      `[default]\nurl = "http://localhost:15672"\nusername = "a"\npassword_command = ["touch", "${home}/ran"]\n`,
    )
    expect(await complete({RMQCTL_CONFIG: config}, 'purge_queue', '-p', 'orders', '')).toEqual(printed(':4\n'))
    expect(existsSync(join(home, 'ran'))).toBe(false)
  })

  describe('for bash', () => {
    const bash = (line: string, replaced: string, env = {}) =>
      complete({COMP_LINE: line, COMP_POINT: `${[...line].length}`, ...env}, replaced)

    for (const [line, replaced, completions] of [
      ['rmqctl purge_queue -p orders ', '', '\\$\\(touch\\ x\\)'],
      ["rmqctl purge_queue -p orders '", '', '$(touch x)'],
      ['rmqctl purge_queue -p orders "', '', '\\$(touch x)'],
      ['rmqctl purge_queue -p "orders"  ', '', '\\$\\(touch\\ x\\)'],
      ['rmqctl purge_queue 2>/dev/null -p orders ', '', '\\$\\(touch\\ x\\)'],
    ] as const) {
      it(`quotes a name: ${line}`, async () => {
        queues(['$(touch x)'])
        expect(await bash(line, replaced)).toEqual(printed(`${completions}\n:4\n`))
      })
    }

    it('returns only the part of a word that bash replaces', async () => {
      queues(['ä:b=c'], {name: '^ä:b=', use_regex: 'true'})
      expect(await bash('rmqctl purge_queue -p orders ä:b=', '')).toEqual(printed('c\n:4\n'))
    })

    it('ignores what follows the cursor', async () => {
      const env = {COMP_POINT: '14'}
      expect(await bash('rmqctl purge_q -p orders', 'purge_q', env)).toEqual(printed('purge_queue\n:4\n'))
    })

    it('offers files for a redirection', async () => {
      expect(await bash('rmqctl list_users > ', '')).toEqual(printed(':0\n'))
    })

    it('shows summaries where nothing is inserted, if they fit', async () => {
      const {stdout} = await bash('rmqctl list_user', 'list_user', {COMP_TYPE: '63', COLUMNS: '60'})
      const lines = stdout.trimEnd().split('\n')
      expect(lines.length).toBeGreaterThan(3)
      for (const line of lines.slice(0, -1)) expect(line).toMatch(/^list_user\w* +\(.*\)$/)
      expect(Math.max(...lines.map(({length}) => length))).toBeLessThanOrEqual(60)
    })
  })
})
