import {once} from 'node:events'
import {mkdtempSync, rmSync} from 'node:fs'
import {createServer} from 'node:http'
import type {AddressInfo} from 'node:net'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, describe, expect, it} from 'vitest'
import {dryRunMessage} from '../../../helpers/base_commands.ts'
import {management} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

import {type RecordedInvocation, runViaShared, writeRecorder} from '../../../helpers/via.ts'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-via-'))
afterAll(() => rmSync(directory, {recursive: true}))
const recorder = writeRecorder(directory)

async function recordInvocation(argv: string[], env: NodeJS.ProcessEnv = {}, stdin = ''): Promise<RecordedInvocation> {
  const {stdout, stderr, exitCode} = await runViaShared(argv, {RMQCTL_VIA: recorder, ...env}, stdin)
  expect({stderr, exitCode}).toEqual({stderr: '', exitCode: 0})
  return JSON.parse(stdout)
}

describe.skipIf(process.platform === 'win32')('--dry-run', () => {
  it.each([
    ['-n rabbit@mq2 stop_app', 'stop_app --node rabbit@mq2'],
    ['--via-always add_user alice hunter2', 'add_user alice'],
    ['--via-always --via-secrets-in-argv add_user alice hunter2', "add_user alice '****'"],
  ])('prints the redacted command line of %s, and does not run it', async (line, expected) => {
    expect(await runViaShared(['--via', 'false', '--dry-run', ...line.split(' ')])).toEqual({
      exitCode: 0,
      stdout: `false rabbitmqctl ${expected}\n`,
      stderr: dryRunMessage,
    })
  })
})

describe.skipIf(process.platform === 'win32')('--via passes to the node', () => {
  it('each argument as one token, whatever it contains', async () => {
    const arg = ` it's\n"$(all)" \\ *`
    expect((await recordInvocation(['eval', arg])).argv.at(-1)).toBe(arg)
  })

  it("none of rmqctl's connection options", async () => {
    const options = ['--url', 'http://a:s3cret@mq', '--username', 'a', '--password', 's3cret', '--retries', '3']
    expect((await recordInvocation([...options, '--via', recorder, 'stop_app'])).argv).toEqual([
      'rabbitmqctl',
      'stop_app',
    ])
  })

  it("stdin, and the environment without rmqctl's variables", async () => {
    const {stdin, env} = await recordInvocation(
      ['eval'],
      {RMQCTL_PASSWORD: 's3cret', RMQCTL_URL: 'http://mq', KEPT: '1'},
      'a.\nb',
    )
    expect({stdin, env}).toEqual({stdin: 'a.\nb', env: ['KEPT']})
  })
})

describe.skipIf(process.platform === 'win32')('--via-always', () => {
  const always = {RMQCTL_VIA_ALWAYS: '1'}

  it.each([
    ['set_log_level info', ''],
    ['eval a.', ''],
    ['import_definitions package.json', ''],
    ['add_user alice bunny --via-secrets-in-argv', ''],
    ['import_definitions', 'input'],
    ['diagnostics remote_shell', 'input'],
    ['diagnostics observer', 'input'],
  ])('%s: passes stdin on only if the tool reads it', async (line, stdin) => {
    expect((await recordInvocation(line.split(' '), always, 'input')).stdin).toBe(stdin)
  })

  it('runs on the node what the API could do', async () => {
    expect((await recordInvocation(['list_queues', '-p', 'x', 'name', '--formatter', 'json'], always)).argv).toEqual([
      ...['rabbitmqctl', 'list_queues', '--vhost', 'x', '--formatter', 'json', 'name'],
    ])
  })

  for (const line of ['add_user alice', 'change_password alice', 'authenticate_user alice']) {
    it(`${line}: passes the password by stdin`, async () => {
      const {argv, stdin} = await recordInvocation([...line.split(' '), 's3cret'], always)
      expect({argv, stdin}).toEqual({argv: ['rabbitmqctl', ...line.split(' ')], stdin: 's3cret\n'})
    })
  }

  it.each(['s3cret ', 's3cret\nmore'])('refuses the password %j, which the tool would truncate', async (password) => {
    const outcome = await runViaShared(['add_user', 'alice', password], {RMQCTL_VIA: recorder, ...always})
    expect(outcome).toMatchObject({exitCode: 64, stdout: '', stderr: expect.stringContaining('--via-secrets-in-argv')})
  })

  it('leaves stdin alone if no password was typed', async () => {
    expect((await recordInvocation(['add_user', 'alice'], always, 's3cret\n')).stdin).toBe('s3cret\n')
  })

  it('puts a password on the command line if that is allowed', async () => {
    const {argv} = await recordInvocation(['add_user', 'alice', 's3cret', '--via-secrets-in-argv'], always)
    expect(argv).toEqual(['rabbitmqctl', 'add_user', 'alice', 's3cret'])
  })

  for (const argv of [
    ['set_parameter', 'shovel', 'x', '{"src-uri":"amqp://a:s3cret@mq"}'],
    ['list_users', '--erlang-cookie', 's3cret'],
    ['list_users', '--erlang-cookie=-s3cret'],
  ]) {
    it(`refuses to put the secret of ${argv[0]} on a command line`, async () => {
      const {stdout, stderr, exitCode} = await runViaShared(argv, {RMQCTL_VIA: recorder, ...always})
      expect({stdout, exitCode}).toEqual({stdout: '', exitCode: 64})
      expect(stderr).toMatch(/contains a secret.*--via-secrets-in-argv/)
      expect(stderr).not.toContain('s3cret')
    })
  }

  it('runs commands that need no broker on this machine', async () => {
    const {stdout, exitCode} = await runViaShared(['hash_password', 'x'], {RMQCTL_VIA: recorder, ...always})
    expect({stdout, exitCode}).toEqual({stdout: expect.stringMatching(/^Will hash the provided password/), exitCode: 0})
  })
})

describe.skipIf(process.platform === 'win32')('if the management API does not respond', () => {
  const nowhere = {RMQCTL_URL: 'http://127.0.0.1:9', RMQCTL_RETRIES: '0'}
  const env = {RMQCTL_VIA: recorder, ...nowhere}
  const note = "Note: http://127.0.0.1:9 refused the connection, so the node's CLI tool is used.\n"

  it('runs the tool with the given arguments, without values from the settings', async () => {
    const {stdout, stderr, exitCode} = await runViaShared(['list_queues', '-p', 'x', 'name'], env)
    expect({stderr, exitCode}).toEqual({stderr: note, exitCode: 0})
    expect(JSON.parse(stdout).argv).toEqual(['rabbitmqctl', 'list_queues', '--vhost', 'x', 'name'])
  })

  for (const [argv, stdin] of [
    [['add_user', 'alice', 's3cret'], ''],
    [['add_user', 'alice'], 's3cret\n'],
    [['import_definitions'], '{"users":[{"password":"s3cret"}]}'],
  ] as [string[], string][]) {
    it(`${argv.slice(0, 2).join(' ')}: passes the whole of stdin, and no secret on the command line`, async () => {
      const {stdout} = await runViaShared(argv, env, stdin)
      expect(JSON.parse(stdout)).toMatchObject({
        argv: ['rabbitmqctl', ...argv.slice(0, 2)],
        stdin: stdin || 's3cret\n',
      })
    })
  }

  for (const [description, argv, extra, code] of [
    ['a secret that would be exposed', ['set_parameter', 'shovel', 'x', '{"src-uri":"amqp://a:s3cret@mq"}'], {}, 69],
    ['a node that is not named', ['list_users'], {RMQCTL_VIA: 'ssh {host} {command}'}, 69],
    ['a local file', ['-q', 'export_definitions', join(directory, 'x')], {}, 69],
    ['an unsupported format', ['list_users', '--formatter', 'yaml'], {}, 69],
    ['an expired timeout', ['list_users', '-t', '0'], {}, 75],
  ] as [string, string[], NodeJS.ProcessEnv, number][]) {
    it(`does not run the tool for ${description}`, async () => {
      const {stdout, stderr, exitCode} = await runViaShared(argv, {...env, ...extra})
      expect({stdout, exitCode}).toEqual({stdout: '', exitCode: code})
      expect(stderr).not.toContain('s3cret')
      if (code === 69) expect(stderr).toMatch(/^Error: http:\/\/127\.0\.0\.1:9 refused the connection/m)
    })
  }

  it('does not retry a change that was sent', async () => {
    const server = createServer((request, response) => {
      if (request.method === 'GET')
        response.setHeader('content-type', 'application/json').end('{"rabbitmq_version":"4.3.6"}')
      else request.socket.destroy()
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const {port} = server.address() as AddressInfo
    const {stdout, stderr, exitCode} = await runViaShared(['set_permissions', '-p', 'v', 'x', 'a', 'b', 'c'], {
      ...env,
      RMQCTL_URL: `http://127.0.0.1:${port}`,
    })
    server.close()
    expect({stdout, exitCode}).toEqual({stdout: 'Setting permissions for user "x" in vhost "v" ...\n', exitCode: 69})
    expect(stderr).toMatch(/may have taken effect/)
  })
})

describe.skipIf(process.platform === 'win32')('the exit code of a command that --via cannot run', () => {
  const cases: Array<[argv: string[], env: NodeJS.ProcessEnv, exitCode: number, stderr: RegExp]> = [
    [['--via', 'a "b', 'reset'], {}, 64, /--via is run without a shell/],
    [['reset'], {RMQCTL_VIA: 'a | b'}, 78, /^Error: RMQCTL_VIA is run without a shell/],
    [
      ['--via', '/nonexistent/s3 x', 'reset'],
      {},
      69,
      /^Error: \/nonexistent\/s3 of --via cannot be run: there is no such/,
    ],
    [['--via', directory, 'reset'], {}, 69, /cannot be run: EACCES\.\n$/],
    [['--via', 'ssh {host}', '-n', 'rabbit@mq1', 'reset'], {}, 78, /^Error: --via runs ssh/],
    [['--via', 'ssh {host} {command}', 'reset'], {}, 64, /^Error: --via requires a node name/],
    [
      ['--via', 'ssh {host} {command}', '-n', 'rabbit', '--url', 'http://mq', 'reset'],
      {},
      64,
      /^Error: --via needs the host of the node, which --node does not name/,
    ],
    [
      ['--via', 'ssh {host} {command}', '--url', 'http://mq', 'reset'],
      {RABBITMQ_NODENAME: 'rabbit@here'},
      64,
      /^Error: --via requires a node name/,
    ],
    [
      ['--via', 'ssh {host} {command}', '-n', 'rabbit@-oProxyCommand=x', 'reset'],
      {},
      64,
      /a host that --via cannot use/,
    ],
    [['--via', 'sudo', '-n', 'rabbit@a b', 'reset'], {}, 64, /a host that --via cannot use/],
    [['--via', 'sudo', 'reset'], {RABBITMQ_NODENAME: '-x@mq'}, 78, /a name that --via cannot use/],
    [['--via', recorder, 'reset', '--formatter', 'yaml'], {}, 64, /rabbitmqctl has no formatter 'yaml'/],
    [['--via-always', 'list_queues'], {}, 78, /^Error: --via-always needs --via/],
    [['reset', 'x'], {RMQCTL_VIA: recorder}, 64, /too many arguments/],
    [['change_cluster_node_type', 'x'], {RMQCTL_VIA: recorder}, 65, /must be either disc or ram/],
  ]
  for (const [argv, env, exitCode, stderr] of cases) {
    it(`${JSON.stringify(env)} ${argv.join(' ')}: ${exitCode}`, async () => {
      const outcome = await runViaShared(argv, env)
      expect(outcome).toEqual({exitCode, stdout: '', stderr: expect.stringMatching(stderr)})
    })
  }
})

describe.skipIf(process.platform === 'win32')('a --vhost that the tool would ignore', () => {
  it.each(['export_definitions -', 'import_definitions'])(
    'keeps %s from running on the whole cluster',
    async (line) => {
      const argv = [...line.split(' '), '-p', 'mine', '--url', 'http://127.0.0.1:1', '--via', recorder]
      const {exitCode, stdout} = await runViaShared(argv, {}, '{"queues":[{"name":"a"}]}')
      expect({exitCode, stdout}).toEqual({exitCode: 69, stdout: expect.not.stringContaining('rabbitmqctl')})
    },
  )
})

describe.skipIf(process.platform === 'win32')('an option that only rmqctl has', () => {
  mockNetwork()

  it('keeps a list on the API although the tool has a column that the API lacks', async () => {
    management()
      .get('/api/queues/%2F')
      .query(true)
      .reply(200, [{name: 'tmp'}, {name: 'orders'}])
    const outcome = await run('--via', 'false', '-s', 'list_queues', 'name', 'pid', '--match', 'tmp')
    expect(outcome).toMatchObject({exitCode: 0, stdout: 'tmp\t\n'})
  })

  it.each([
    ['list_queues', '--match=tmp'],
    ['list_queues', '--where=messages=0'],
    ['list_queues', '--sort=name'],
    ['list_queues', '--reverse'],
    ['list_queues', '--limit=1'],
    ['list_queues', '--all-vhosts'],
    ['list_connections', '--vhost=orders'],
    ['shovel_status', '--vhost=orders'],
    ['status', '--watch=1'],
    ['delete_queue --yes', '--match=tmp'],
    ['delete_vhost orders', '--if-exists'],
    ['export_definitions -', '--vhost=orders'],
  ])('is refused under --via-always: %s %s', async (line, option) => {
    expect(await run('--via', 'false', '--via-always', ...line.split(' '), option)).toMatchObject({
      exitCode: 64,
      stderr: expect.stringContaining(`does not support ${option.split('=')[0]} `),
    })
  })

  it('is not confused with an option of the tool that has the same name', async () => {
    const outcome = await run('--via=false', '--via-always', '--dry-run', 'close_all_connections', '--limit=1', 'bye')
    expect(outcome).toMatchObject({exitCode: 0, stdout: expect.stringContaining('--limit 1')})
  })
})
