import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout} from 'node:timers/promises'

import {afterAll, describe, expect, it} from 'vitest'

import {FakeBroker} from '../helpers/fake_broker.ts'
import {management, notFound} from '../helpers/management.ts'
import {run, runAs, withStreams} from '../helpers/run.ts'

const directory = mkdtempSync(join(tmpdir(), 'batch-'))
afterAll(() => rmSync(directory, {recursive: true}))

const file = (...lines: string[]) => {
  const path = join(directory, 'commands')
  writeFileSync(path, lines.join('\n'))
  return path
}
const batch = (lines: string[], ...options: string[]) => run('batch', file(...lines), ...options)

const grant = (user: string, status = 204, vhost = '%2F') =>
  management()
    .put(`/api/permissions/${vhost}/${user}`, {configure: '^a', write: '.*', read: ''})
    .reply(status, status === 204 ? undefined : {error: 'bad_request', reason: 'not so'})
const grantLine = (user: string) => `set_permissions ${user} '^a' '.*' ''`

it('batch refuses more than 10 MB from standard input', async () => {
  const runWith = (bytes: number) => withStreams({stdin: ''.padEnd(bytes, `${'#'.repeat(99)}\n`)}).run('batch', '-')
  expect(await runWith(10e6)).toMatchObject({exitCode: 0})
  expect(await runWith(10e6 + 1)).toMatchObject({exitCode: 65, stderr: expect.stringContaining('limit of 10 MB')})
})
const banner = (user: string, vhost = '/') => `Setting permissions for user "${user}" in vhost "${vhost}" ...\n`

describe('batch', () => {
  it('applies its connection options to the lines that read the settings themselves', async () => {
    const config = join(directory, 'config.toml')
    writeFileSync(config, '[other]\nurl = "http://other.example"\n', {mode: 0o600})
    const options = ['--config', config, '--profile', 'other', '--username', 'guest', '--parallel', '1']
    const {exitCode, stdout} = await batch(['config show', 'config add new vhost=a'], ...options)
    expect({exitCode, stdout}).toEqual({exitCode: 0, stdout: expect.stringContaining('url\thttp://other.example')})
    expect(readFileSync(config, 'utf8')).toMatch(/\[new\]\nvhost = "a"\n$/)
  })

  it('runs the commands of a file and prints their output in order', async () => {
    grant('alice')
    grant('bob', 204, 'v')
    const outcome = await batch([
      '# grants',
      '',
      grantLine('alice'),
      `-q ${grantLine('x')} --dry-run`,
      `${grantLine('bob')} -p v`,
    ])
    expect(outcome).toEqual({
      exitCode: 0,
      stdout: `Running 3 commands ...\n${banner('alice')}${banner('bob', 'v')}`,
      stderr: expect.stringMatching(/^.*Dry run: nothing was changed\.\n$/),
    })
  })

  it('only counts the changes on a terminal, and prints what fails or lists something', async () => {
    grant('alice')
    grant('bob', 403)
    management()
      .get('/api/vhosts')
      .query(true)
      .reply(200, [{name: 'orders'}])
    const argv = ['--keep-going', '--parallel', '1', file(grantLine('alice'), grantLine('bob'), '-q list_vhosts name')]
    const {stdout, stderr} = await withStreams({stdout: {isTTY: true}}).run('batch', ...argv)
    expect(stdout).toMatch(/^Running 3 commands \.\.\.\n/)
    expect(stdout).not.toContain(banner('alice'))
    expect(stdout).toMatch(/name\norders\n3 of 3 commands done, 1 failed\n$/)
    expect(stderr).toContain('Line 2 failed with code 77')
  })

  it('passes --quiet and --vhost to every command', async () => {
    grant('alice', 204, 'v')
    grant('bob', 204, 'w')
    expect(await batch([grantLine('alice'), `${grantLine('bob')} -p w`], '-q', '-p', 'v')).toEqual({
      exitCode: 0,
      stdout: '',
      stderr: '',
    })
  })

  it('stops at the first failure, and reports what was done', async () => {
    grant('alice')
    grant('bob', 403)
    const lines = [grantLine('alice'), grantLine('bob'), '', grantLine('carol'), grantLine('dave')]
    const {exitCode, stdout, stderr} = await batch(lines, '--parallel', '1', '-q')
    expect({exitCode, stdout}).toEqual({exitCode: 3, stdout: ''})
    expect(stderr).toMatch(/^Error: .*not so/)
    expect(stderr).toContain(`\nLine 2 failed with code 77: set_permissions bob '^a' '.*' ''\n`)
    expect(stderr).toMatch(
      /\nError: not all commands succeeded; done: line 1; failed: line 2; not run: lines 4 to 5\.\n$/,
    )
  })

  it('continues after a failure with --keep-going', async () => {
    grant('alice', 403)
    grant('bob')
    const {exitCode, stdout, stderr} = await batch([grantLine('alice'), grantLine('bob')], '--keep-going')
    expect({exitCode, stdout}).toEqual({
      exitCode: 3,
      stdout: `Running 2 commands ...\n${banner('alice')}${banner('bob')}`,
    })
    expect(stderr).toMatch(/; done: line 2; failed: line 1\.\n$/)
  })

  it('prints an error that several lines share only once', async () => {
    const users = ['alice', 'bob', 'alice']
    for (const user of users) grant(user, 403)
    const {stderr} = await batch(users.map(grantLine), '--keep-going')
    expect(stderr.match(/\w+(?= \(403\))/g)).toEqual(['alice', 'bob'])
    expect(stderr).toContain('\nLine 3 failed with code 77 and the error of line 1: set_permissions alice ')
  })

  it('waits for the virtual host that a line creates, even if options precede its name', async () => {
    management().get('/api/whoami').reply(200, {name: 'guest', tags: []})
    management()
      .get('/api/vhosts/v')
      .query({disable_stats: 'true'})
      .delay(50)
      .reply(403, {error: 'not_authorised', reason: 'not so'})
    const {exitCode, stderr} = await batch(['add_vhost --description text v', `${grantLine('alice')} -p v`], '-q')
    expect(exitCode).toBe(77)
    expect(stderr).toMatch(/; failed: line 1; not run: line 2\.\n$/)
  })

  it('runs a command that selects its objects after all lines before it', async () => {
    grant('alice', 409)
    const {stderr} = await batch([grantLine('alice'), 'delete_queue --match ^tmp --yes'], '-q')
    expect(stderr).toMatch(/; failed: line 1; not run: line 2\.\n$/)
  })

  it('prints the help of a command at the position of its line', async () => {
    grant('alice')
    const {exitCode, stdout} = await batch([grantLine('alice'), 'ping --help'])
    expect(exitCode).toBe(0)
    expect(stdout.startsWith(`Running 2 commands ...\n${banner('alice')}Usage: rmqctl ping\n`)).toBe(true)
  })

  it('exits with the code of the first failure if nothing was done', async () => {
    grant('alice', 403)
    expect(await batch([grantLine('alice'), grantLine('bob')], '--parallel', '1')).toMatchObject({exitCode: 77})
  })

  it('prints the result of each command as JSON, without secrets', async () => {
    grant('alice', 403)
    const lines = [grantLine('alice'), "hash_password 's3cret' -q --dry-run", 'list_hashes']
    const {exitCode, stdout} = await batch(lines, '--keep-going', '--formatter', 'json')
    expect(exitCode).toBe(3)
    expect(JSON.parse(stdout)).toEqual([
      {
        line: 1,
        command: "set_permissions alice '^a' '.*' ''",
        exit_code: 77,
        stdout: banner('alice'),
        stderr: expect.stringContaining('not so'),
      },
      {line: 2, command: "hash_password '****' -q --dry-run", exit_code: 0, stdout: '', stderr: ''},
      {line: 3, command: 'list_hashes', exit_code: 0, stdout: expect.stringContaining('sha512'), stderr: ''},
    ])
  })

  it('prints null as the exit code of a command that did not run', async () => {
    grant('alice', 403)
    const options = ['--parallel', '1', '--formatter', 'json']
    const {stdout} = await batch([grantLine('alice'), grantLine('bob')], ...options)
    expect(JSON.parse(stdout)[1]).toMatchObject({line: 2, exit_code: null, stdout: ''})
  })

  it('checks all lines before anything is sent', async () => {
    const lines = [
      grantLine('alice'),
      'set_permissions alice s3cret',
      'list_queues bogus',
      'no_such_command',
      'batch other',
      'version --url http://other',
      'list_queues | wc',
      '--bogus version',
      'hash_password ""',
      'diagnostics no_such',
      'rotate_logs',
    ]
    const {exitCode, stdout, stderr} = await batch(lines)
    expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
    expect(stderr).toBe(
      `Error: nothing was run: ${[
        'line 2: not enough arguments',
        'line 3: Info key(s) bogus are not supported',
        "line 4: unknown command 'no_such_command'",
        'line 5: a batch cannot contain another batch',
        'line 6: --url applies to the whole batch, not to one line',
        'line 7: the operator | works only in a shell: put it in single quotes',
        'line 8: unknown option --bogus',
        'line 9: Bad argument: password cannot be an empty string',
        "line 10: unknown command 'no_such'",
        "line 11: a batch cannot run commands that need the node's CLI tool",
      ].join('; ')}.\n`,
    )
  })

  it('checks the lines and runs nothing in a dry run', async () => {
    expect(await batch([grantLine('alice')], '--dry-run')).toEqual({
      exitCode: 0,
      stdout: 'Running 1 command ...\n',
      stderr: 'Dry run: nothing was changed.\n',
    })
  })

  it('gives its commands an empty stdin', async () => {
    const {exitCode, stderr} = await batch(['hash_password'])
    expect(exitCode).toBe(69)
    expect(stderr).toContain('not_enough_args')
  })

  it('accepts a file without commands, and refuses a missing file', async () => {
    expect(await batch(['# nothing'], '-q')).toEqual({exitCode: 0, stdout: '', stderr: ''})
    expect(await run('batch', join(directory, 'none'))).toEqual({
      exitCode: 65,
      stdout: '',
      stderr: `Error: The file ${join(directory, 'none')} cannot be read (ENOENT).\n`,
    })
  })

  for (const count of ['0', '101', 'x']) {
    it(`refuses to run ${count} commands at the same time`, async () => {
      expect(await batch(['version'], '--parallel', count)).toMatchObject({exitCode: 64, stdout: ''})
    })
  }

  it('exists only in rmqctl', async () => {
    expect(await runAs('rabbitmqctl', {}, 'batch', '-')).toMatchObject({exitCode: 64, stdout: ''})
  })
})

describe('the order of a batch', () => {
  it('lets a deletion use the permissions that the caller has granted itself', async () => {
    let isPermitted = false
    const setPermitted = (value: boolean) => () => {
      isPermitted = value
      return [204] as const
    }
    const api = management()
    // The grant is slow, so that a deletion that does not wait for it would overtake it.
    api.put('/api/permissions/v/guest').reply(() => setTimeout(500).then(setPermitted(true)))
    api
      .get('/api/queues/v/old')
      .query(true)
      .reply(200, {name: 'old', type: 'classic', state: 'running', messages: 0, messages_ready: 0})
    api.delete('/api/queues/v/old').reply(() => [isPermitted ? 204 : 403])
    api.delete('/api/permissions/v/guest').reply(setPermitted(false))
    const lines = ['set_permissions guest .* .* .*', 'delete_queue old', 'clear_permissions guest']
    expect(await batch(lines, '-p', 'v', '--keep-going')).toMatchObject({exitCode: 0, stderr: ''})
  })

  it.each([
    [[], false],
    [['--keep-going'], true],
  ])('with %j, runs a removal after a line that fails: %s', async (options, expected) => {
    let isCleared = false
    grant('new', 403)
    management()
      .delete('/api/permissions/%2F/old')
      .optionally()
      .reply(() => {
        isCleared = true
        return [204]
      })
    await batch([grantLine('new'), 'clear_permissions old'], ...options)
    expect(isCleared).toBe(expected)
  })
})

describe('the declarations of a batch', () => {
  const declareQueues = (...names: string[]) => names.map((name) => `declare_queue ${name}`)

  it.each([
    ['declare_exchange events', 1],
    ['set_global_parameter region 1', 2],
  ])('with %s between them, read the user, the versions and the limits %i times', async (line, count) => {
    const broker = new FakeBroker()
    expect(await batch([...declareQueues('a', 'b'), line, ...declareQueues('c', 'd')])).toMatchObject({exitCode: 0})
    for (const path of ['whoami', 'overview', 'nodes', 'vhost-limits'])
      expect(broker.requests.filter((request) => request === `GET /${path}`)).toHaveLength(count)
  })

  it.each([
    ['max-queues', [200, [{vhost: '/', value: {'max-queues': 5}}]], ['a', 'b']],
    ['unreadable limits', [500, {}], ['a', 'b']],
    ['another limit', [200, [{vhost: '/', value: {'max-connections': 5}}]], ['b', 'a']],
  ] as const)('in a virtual host with %s, wait for a slow line or overtake it', async (_, [status, body], order) => {
    const broker = new FakeBroker()
    const secondQueue = Promise.withResolvers<void>()
    broker.on(/^GET \/vhost-limits/, () => [status, body])
    broker.on(/^PUT \/queues\/b$/, () => secondQueue.resolve())
    broker.once(/^GET \/queues\/a$/, async (): Promise<[number, object]> => {
      await (order[0] === 'b' ? secondQueue.promise : setTimeout(100))
      return [404, notFound]
    })
    expect(await batch(declareQueues('a', 'b'))).toMatchObject({exitCode: 0})
    expect([...broker.queues.keys()]).toEqual(order)
  })
})
