import {afterEach, describe, expect, it, vi} from 'vitest'
import {compareSections} from '../../../../src/cli/help/compatibility_pages.ts'
import {HttpClient} from '../../../../src/client/http/client.ts'
import {management} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs, withStreams} from '../../../helpers/run.ts'

mockNetwork()

const call = '[--node <node>] [--timeout <timeout>] [--longnames] [--quiet] <command> [<command options>]'
const usageOf = (tool: string) => `\nUsage\n\n${tool} ${call}\n\nAvailable commands:\n\nHelp:\n\n`

const tools = [
  'rabbitmqctl',
  'rabbitmq-diagnostics',
  'rabbitmq-queues',
  'rabbitmq-streams',
  'rabbitmq-plugins',
  'rabbitmq-upgrade',
]

describe('without a command', () => {
  for (const input of [[], ['-n', 'x', '--help'], ['-?'], ['-q', '--version'], ['--help', '-q'], ['--bogus'], ['--']]) {
    it(`prints the usage on stderr for 'rabbitmqctl ${input.join(' ')}'`, async () => {
      const {exitCode, stdout, stderr} = await runAs('rabbitmqctl', {}, ...input)
      expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
      expect(stderr).toContain(usageOf('rabbitmqctl'))
      expect(stderr).toMatch(/\n\nUse 'rabbitmqctl help <command>' to learn more about a specific command\n$/)
    })
  }

  it('prints the same on stdout for --help and help', async () => {
    const {stderr: usage} = await runAs('rabbitmqctl', {})
    for (const input of ['--help', 'help'])
      expect(await runAs('rabbitmqctl', {}, input)).toEqual({exitCode: 0, stdout: usage, stderr: ''})
    expect(await run('--help')).toEqual(await run('help'))
  })

  it('lists every command and its summary by section, in the order of rabbitmqctl', async () => {
    const {stdout} = await runAs('rabbitmqctl', {}, 'help')
    const headings: string[] = stdout.match(/^\S.*(?=:$)/gm) ?? []
    const order = [
      'Available commands',
      'Help',
      'Nodes',
      'Cluster',
      'Replication',
      'Users',
      'Access Control',
      'Monitoring, observability and health checks',
      'Parameters',
      'Policies',
      'Virtual hosts',
      'Configuration and Environment',
    ]
    expect(headings.filter((heading) => order.includes(heading))).toEqual(
      order.filter((heading) => headings.includes(heading)),
    )
    expect(headings.at(-1)).toBe('Deprecated')
    expect(stdout).toMatch(/\n\nVirtual hosts:\n\n {3}add_vhost +Create a virtual host\n {3}clear_vhost_limits +/)
  })
})

describe('rmqctl without arguments', () => {
  it('prints the main help page and the target broker', async () => {
    const {exitCode, stdout, stderr} = await run()
    expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
    const lines = stderr.trimEnd().split('\n')
    expect(lines.length).toBeLessThanOrEqual(48)
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(80)
    expect(stderr).toContain('\n  list_queues      List queues and their properties\n')
    expect(stderr).toBe(`${(await run('help')).stdout}\nTarget: http://localhost:15672 as guest.\n`)
  })

  it('names the settings of variables and options, without secrets', async () => {
    const env = {RMQCTL_URL: 'https://bob:s3cret@mq:15671,https://mq2:15671'}
    expect((await runAs('rmqctl', env)).stderr).toContain('\nTarget: https://mq:15671 (and 1 more) as bob.\n')
    expect((await runAs('rmqctl', env, '--url', 'http://x', '--token', 's3cret')).stderr).toContain(
      '\nTarget: http://x with a token.\n',
    )
  })

  it('explains why no command can connect', async () => {
    const {exitCode, stderr} = await run('--profile', 'nope')
    expect(exitCode).toBe(64)
    expect(stderr).toContain('\nInvalid connection settings: The profile "nope" of --profile is not in ')
  })
})

describe('the help of a command', () => {
  it('contains only command-specific information', async () => {
    expect(await run('help', 'add_vhost')).toEqual({
      exitCode: 0,
      stderr: '',
      stdout: `Usage: rmqctl add_vhost <vhost> [--description <description> --tags "<tag1>,<tag2>,<...>" --default-queue-type <quorum|classic|stream>]

Create a virtual host. An existing one is left unchanged. Your user gets all permissions in a new one, except in compatibility mode or with RMQCTL_KEEP_CREATOR_PERMISSIONS=false.

Arguments
  <vhost>  Name of the virtual host

Options
  -d, --description <description>  Description of the virtual host
  --tags <tags>                    Comma-separated tags
  --default-queue-type <type>      Default queue type: quorum, classic or stream

Examples
  rmqctl add_vhost orders --description "Order intake" --default-queue-type quorum

Requires the administrator tag.

Documentation: https://www.rabbitmq.com/docs/vhosts
Global options: rmqctl help options
`,
    })
  })

  it('has all sections in compatibility mode', async () => {
    const {stdout} = await runAs('rabbitmqctl', {}, 'help', 'add_vhost')
    const headings = ['Usage', 'Arguments and Options', 'Examples', 'Relevant Doc Guides', 'General Options']
    for (const heading of [...headings, 'Connection Options']) expect(stdout).toContain(`\n${heading}\n\n`)
    for (const hidden of ['--printer', '--erlang-cookie', 'table-headers']) expect(stdout).not.toContain(hidden)
  })

  it('describes what an option does in this command, its default, and what exit codes mean', async () => {
    const {stdout} = await run('help', 'apply')
    expect(stdout).toMatch(/\n {2}--dry-run +Print the plan and change nothing\n/)
    expect(stdout).toMatch(/\nExit codes\n {2}2 {2}Nothing was changed.*\n {2}3 {2}Only some changes were applied/)
    expect((await run('help', 'set_policy')).stdout).toMatch(/--priority <priority> .*\(default: 0\)\n/)
    expect((await run('help', 'check_queue')).stdout).toContain('\nExit codes\n  69  The check failed')
  })

  it('is the same for help CMD and CMD --help, with any other options', async () => {
    const help = await run('help', 'list_queues')
    for (const input of [
      ['list_queues', '--help'],
      ['list_queues', '-?'],
      ['--help', 'list_queues'],
      ['list_queues', 'nosuch', '--help', '--formatter', 'bogus', '-t', '0'],
    ]) {
      expect(await run(...input)).toEqual(help)
    }
  })

  it('is replaced by an error if an option is wrong', async () => {
    expect(await run('list_queues', '--help', '--bogus')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('has the columns of a list', async () => {
    const {stdout} = await run('help', 'list_vhosts')
    expect(stdout).toMatch(
      /\n {2}<column> {2}Columns to print, any of: cluster_state, default_queue_type, description, /,
    )
  })
})

describe('an unknown command', () => {
  for (const [input, near] of [
    ['list_queue', 'list_queues'],
    ['list_uzers', 'list_users'],
    ['set_permission', 'set_permissions'],
  ]) {
    it(`causes a suggestion: ${input}`, async () => {
      const text = `\nCommand '${input}' not found. \nDid you mean '${near}'? \n\n`
      const outcome = await runAs('rabbitmqctl', {}, String(input), '-x', 'secret')
      expect(outcome).toEqual({exitCode: 64, stdout: '', stderr: text})
    })
  }

  it('causes the usage if no command is similar', async () => {
    const {exitCode, stdout, stderr} = await runAs('rabbitmqctl', {}, 'zzzzz')
    expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
    expect(stderr).toBe(`\nCommand 'zzzzz' not found. \n${(await runAs('rabbitmqctl', {})).stderr}`)
  })

  for (const [input, advice] of [
    ['zzzzz', "Command 'zzzzz' not found.\nRun 'rmqctl help commands' to see all commands.\n"],
    [
      'describe_policy',
      "Command 'describe_policy' not found. Did you mean 'rmqctl list_policies'?\nRun 'rmqctl help commands' to see all commands.\n",
    ],
    [
      'users',
      "Command 'users' not found. Did you mean 'rmqctl list_users'?\nRun 'rmqctl help commands' to see all commands.\n",
    ],
    [
      'list_queue',
      "Command 'list_queue' not found. Did you mean 'rmqctl list_queues'?\nRun 'rmqctl help commands' to see all commands.\n",
    ],
    [
      'check_alarms',
      "Command 'check_alarms' not found here: it is 'rmqctl diagnostics check_alarms'.\nRun 'rmqctl help commands' to see all commands.\n",
    ],
  ] as const) {
    it(`causes two lines of advice under rmqctl's own name: ${input}`, async () => {
      expect(await run(input)).toEqual({exitCode: 64, stdout: '', stderr: advice})
    })
  }
})

describe('the name of the program', () => {
  for (const tool of tools) {
    for (const program of [tool, `/usr/local/bin/${tool}`, `/opt/${tool}.js`]) {
      it(`selects ${tool} if it is ${program}`, async () => {
        const {exitCode, stderr} = await runAs(program, {})
        expect(exitCode).toBe(64)
        expect(stderr).toContain(usageOf(tool))
        expect(stderr).toContain(`\nUse '${tool} help <command>' to learn more about a specific command\n`)
        expect(stderr).not.toContain('Topics')
      })
    }

    it(`is overridden by --script-name ${tool}`, async () => {
      const expected = await runAs(tool, {}, 'help')
      expect(await run('--script-name', tool, 'help')).toEqual(expected)
      expect(await run('help', `--script-name=${tool}`)).toEqual(expected)
    })
  }

  for (const program of ['rmqctl', '/usr/bin/rmqctl', '/srv/bin/run.cjs', 'constructor', '']) {
    it(`selects rmqctl if it is '${program}'`, async () => {
      expect((await runAs(program, {})).stderr).toContain('\n  rmqctl help commands  ')
    })
  }

  it('appears in the usage line and the examples', async () => {
    const {stdout} = await runAs('rabbitmqctl', {}, 'help', 'delete_vhost')
    expect(stdout).toContain('\nrabbitmqctl [--node <node>] [--longnames] [--quiet] delete_vhost <vhost>\n')
    expect(stdout).toContain('\n rabbitmqctl delete_vhost orders\n')
  })

  it('determines which commands there are', async () => {
    for (const [tool, command, exitCode] of [
      ['rabbitmqctl', 'list_queues', 0],
      ['rabbitmq-diagnostics', 'list_queues', 0],
      ['rabbitmq-queues', 'list_queues', 64],
      ['rabbitmq-diagnostics', 'add_user', 64],
      ['rabbitmqctl', 'diagnostics', 64],
    ] as const) {
      expect(await runAs(tool, {}, command, '--help'), `${tool} ${command}`).toMatchObject({exitCode})
    }
  })
})

describe('on a terminal', () => {
  const {runAs} = withStreams({stderr: {isTTY: true}})

  for (const input of [[], ['nonesuch\u001b[7m'], ['list_users', 'x\u001b[7m']]) {
    it(`has bold headings, and escapes what was typed, for ${JSON.stringify(input)}`, async () => {
      const {exitCode, stderr} = await runAs('rabbitmqctl', {TERM: 'xterm'}, ...input)
      expect(exitCode).toBe(64)
      expect(stderr).toContain('\n\u001b[1mUsage\u001b[0m\n')
      if (input.length > 0) expect(stderr).toContain('\\u{1b}[7m')
      expect(stderr).not.toContain('\u001b[7m')
    })
  }
})

describe('a topic', () => {
  it('comes before its commands', async () => {
    management()
      .get('/api/users?columns=name%2Ctags')
      .times(2)
      .reply(200, [{name: 'guest', tags: []}])
    const direct = await run('list_users')
    expect(await run('diagnostics', 'list_users')).toEqual(direct)
    expect(direct.stdout).toBe('Listing users ...\nuser\ttags\nguest\t[]\n')
  })

  it('accepts options before, between and after the topic and the command', async () => {
    management()
      .get('/api/users?columns=name%2Ctags')
      .reply(200, [{name: 'guest', tags: []}])
    const outcome = await run('-q', 'diagnostics', '-t', '5', 'list_users', '-s')
    expect(outcome).toEqual({exitCode: 0, stdout: 'guest\t[]\n', stderr: ''})
  })

  it('has its own usage', async () => {
    const usage = await run('diagnostics')
    expect(usage).toMatchObject({exitCode: 64, stdout: ''})
    expect(usage.stderr).toMatch(/^Usage: rmqctl diagnostics <command> /)
    expect(usage.stderr).not.toContain('add_user')
    expect(usage.stderr).toContain("\n\nRun 'rmqctl help diagnostics <command>' to learn more about a command, ")
    for (const input of [
      ['diagnostics', '--help'],
      ['help', 'diagnostics'],
      ['diagnostics', 'help'],
    ]) {
      expect(await run(...input)).toEqual({exitCode: 0, stdout: usage.stderr, stderr: ''})
    }
  })

  it('is part of the name in the help of its commands', async () => {
    const help = await run('help', 'diagnostics', 'list_users')
    expect(help.stdout).toContain('Usage: rmqctl diagnostics list_users [')
    expect(help.stdout).toContain('\n  rmqctl diagnostics list_users --json\n')
    expect(await run('diagnostics', 'list_users', '--help')).toEqual(help)
    expect(await run('diagnostics', 'help', 'list_users')).toEqual(help)
  })

  it('suggests only its own commands', async () => {
    const {exitCode, stderr} = await run('diagnostics', 'list_user')
    expect({exitCode, stderr}).toEqual({
      exitCode: 64,
      stderr:
        "Command 'list_user' not found. Did you mean 'rmqctl diagnostics list_users'?\nRun 'rmqctl help diagnostics' to see all commands.\n",
    })
    expect((await run('diagnostics', 'add_users')).stderr).not.toContain("'add_user'")
  })

  it('is shown in a usage error', async () => {
    const {exitCode, stderr} = await run('diagnostics', 'list_users', 'x')
    expect(exitCode).toBe(64)
    expect(stderr).toMatch(/^Error: too many arguments\.\nUsage: rmqctl diagnostics list_users /)
  })
})

describe('a usage error', () => {
  const listQueues =
    'list_queues [--vhost <vhost>] [--online] [--offline] [--local] [--no-table-headers] [<column>, ...]'
  const unknownColumn = 'Info key(s) nosuch are not supported\nFor a virtual host, use -p nosuch.'
  const listUsers = 'list_users [--no-table-headers]'
  const addVhost =
    'add_vhost <vhost> [--description <description> --tags "<tag1>,<tag2>,<...>" --default-queue-type <quorum|classic|stream>]'
  const formatters = 'table, pretty_table, json, json_stream, csv, erlang, string, yaml, markdown'

  for (const [input, message, usage] of [
    [
      'set_permissions a b c',
      'not enough arguments.',
      'set_permissions [--vhost <vhost>] <username> <conf> <write> <read>',
    ],
    ['delete_vhost a b', 'too many arguments.', 'delete_vhost <vhost>'],
    ['list_users -- -x', 'too many arguments.', listUsers],
    ['help list_users x', 'too many arguments.', 'help (<command> | [--list-commands])'],
    ['list_queues nosuch', unknownColumn, listQueues],
    ['list_queues nosuch,name bogus', 'Info key(s) bogus,nosuch are not supported', listQueues],
    ['list_queues -t 0 nosuch', unknownColumn, listQueues],
    ['list_queues nosuch --dry-run', unknownColumn, listQueues],
    ['list_queues nosuch --formatter json', unknownColumn, listQueues],
    ['list_users --formatter bogus', `unknown formatter 'bogus', use one of ${formatters}`, listUsers],
    ['list_users --formatter aligned', `unknown formatter 'aligned', use one of ${formatters}`, listUsers],
    ['list_users --no-table-headers --formatter csv', 'unknown option --no-table-headers', listUsers],
    ['list_users --pad-to-header --formatter JSON', 'unknown option --pad-to-header', listUsers],
    ['list_users --online', 'unknown option --online', listUsers],
    ['add_vhost v --no-table-headers', 'unknown option --no-table-headers', addVhost],
  ] as const) {
    it(`is caused by ${input}`, async () => {
      const stderr = `Error: ${message}\nUsage: rmqctl ${usage}\n`
      expect(await run(...input.split(' '))).toEqual({exitCode: 64, stdout: '', stderr})
    })
  }

  it('has the layout of rabbitmqctl in compatibility mode', async () => {
    const outcome = await runAs('rabbitmqctl', {}, 'delete_vhost', 'a', 'b')
    expect(outcome.stderr).toBe(
      'Error (argument validation): too many arguments.\nArguments given:\n\tdelete_vhost a b\n\nUsage\n\nrabbitmqctl [--node <node>] [--longnames] [--quiet] delete_vhost <vhost>\n',
    )
  })

  for (const formatter of ['json', 'JSON', 'Json', 'TABLE', 'Csv']) {
    it(`is not caused by --formatter ${formatter}`, async () => {
      expect(await run('list_users', '--formatter', formatter, '--dry-run')).toMatchObject({exitCode: 0, stderr: ''})
    })
  }

  it('is not caused by --no-table-headers with a formatter that accepts it', async () => {
    for (const argv of [['list_users'], ['list_users', '--formatter', 'TABLE'], ['version', '--formatter', 'table']]) {
      expect(await run(...argv, '--no-table-headers', '--dry-run')).toMatchObject({exitCode: 0, stderr: ''})
    }
  })

  for (const [input, shown] of [
    ['add_user alice S3cret x', 'add_user alice **** ****'],
    ['add_user alice S3cret --bogus', 'add_user alice **** ****'],
    ['add_user -x alice S3cret', 'add_user -x alice ****'],
    ['add_user alice -x S3cret', 'add_user alice -x ****'],
    ['add_user alice -S3cret', 'add_user alice ****'],
    ['add_user alice --S3cret=S3cret', 'add_user alice ****'],
    ['-n x add_user -n a alice S3cret x', '-n x add_user -n a alice **** ****'],
    ['add_user alice -- -S3cret x', 'add_user alice -- **** ****'],
    ['change_password alice S3cret x', 'change_password alice **** ****'],
    ['authenticate_user alice S3cret x', 'authenticate_user alice **** ****'],
    ['hash_password S3cret S3cret', 'hash_password **** ****'],
    ['hash_password --hashing-algorithm rot13 S3cret', 'hash_password --hashing-algorithm rot13 ****'],
    ['--password S3cret list_users x', '--password **** list_users x'],
    ['--password=S3cret list_users x', '--password=**** list_users x'],
    ['--password S3cret list_users --password S3crets x', '--password **** list_users --password **** x'],
    ['list_users --password -S3cret', 'list_users --password ****'],
    ['--token S3cret list_users x', '--token **** list_users x'],
    ['--token=S3cret list_users x', '--token=**** list_users x'],
    ['--erlang-cookie S3cret list_users x', '--erlang-cookie **** list_users x'],
    ['--url http://u:S3cret@h list_users x', '--url http://****@h list_users x'],
    ['--url=https://u:S3cret@h:1/p list_users x', '--url=https://****@h:1/p list_users x'],
    ['--url http://u:S3@cret@h list_users x', '--url http://****@h list_users x'],
    ['--url u:S3cret@h list_users x', '--url ****@h list_users x'],
    ['list_users http://u:S3cret@h', 'list_users http://****@h'],
    ['-n rabbit@h list_users x', '-n rabbit@h list_users x'],
    ['list_queues -p Bunny nosuch', 'list_queues -p Bunny nosuch'],
  ] as const) {
    it(`prints ${input} as ${shown}`, async () => {
      const {exitCode, stdout, stderr} = await runAs('rabbitmqctl', {}, ...input.split(' '))
      expect(stdout).toBe('')
      expect([64, 65]).toContain(exitCode)
      expect(stderr).toContain(`\nArguments given:\n\t${shown}\n\nUsage\n`)
      if (!shown.includes('S3')) expect(stderr).not.toMatch(/S3|cret/)
    })
  }

  it('prints no character of a password that was read as several short options', async () => {
    const {stderr} = await run('add_user', 'alice', '-hunter')
    expect(stderr).toMatch(/^Error: an unknown option is not shown[^;]* with a dash\nUsage: /)
  })
})

describe('options without effect over HTTP', () => {
  for (const [input, name] of [
    ['--longnames', '--longnames'],
    ['-l', '--longnames'],
    ['--printer std_io', '--printer'],
    ['--printer=file --printer=std_io_raw', '--printer'],
    ['--file /tmp/x', '--file'],
    ['--erlang-cookie S3cret', '--erlang-cookie'],
    ['--rabbitmq-home=/r', '--rabbitmq-home'],
    ['--data-dir /d', '--data-dir'],
    ['--mnesia-dir /d', '--data-dir'],
    ['--plugins-dir /p', '--plugins-dir'],
    ['--enabled-plugins-file /p', '--enabled-plugins-file'],
  ] as const) {
    it(`are ignored with one warning: ${input}`, async () => {
      const stderr = `Warning: ${name} does not apply to the HTTP API and is ignored.\n`
      const outcome = await run('list_users', '--dry-run', ...input.split(' '))
      expect(outcome).toEqual({exitCode: 0, stdout: 'Listing users ...\n', stderr})
    })
  }

  it('cause one warning each, also with --quiet', async () => {
    const {stderr} = await run('-s', 'list_users', '--dry-run', '-l', '--printer', 'file')
    expect(stderr.match(/^Warning: --(\S+) /gm)).toHaveLength(2)
  })
})

describe('an internal error', () => {
  const fault = () =>
    vi.spyOn(HttpClient, 'connect').mockImplementation(() => {
      throw new TypeError('no client')
    })
  afterEach(() => void vi.restoreAllMocks())

  it('is reported as such, with the option that prints the stack trace', async () => {
    fault()
    const {exitCode, stdout, stderr} = await run('list_users')
    expect({exitCode, stdout}).toEqual({exitCode: 70, stdout: ''})
    expect(stderr).toMatch(/^Error: this is a bug in rmqctl: .+\nAdd --print-stacktrace to see where it happened\.\n$/)
  })

  it('prints its stack trace on stdout with --print-stacktrace', async () => {
    fault()
    const {exitCode, stdout, stderr} = await run('list_users', '-q', '--print-stacktrace')
    expect(exitCode).toBe(70)
    expect(stderr).toMatch(/^Error: this is a bug in rmqctl: .+\n$/)
    expect(stdout).toMatch(/^Stack trace: \n\nTypeError: .+\n +at /)
  })

  it('names the tool that was called', async () => {
    fault()
    const {stderr} = await runAs('rabbitmqctl', {}, 'list_users')
    expect(stderr).toContain('a bug in rabbitmqctl:')
  })
})

describe('the sections of the usage', () => {
  it('have the order of the tools: known ones, others by name, plugins, then the last', () => {
    const order = [
      'Help',
      'Cluster',
      'Virtual hosts',
      'Definitions',
      'Queues',
      'Shovel plugin',
      'Stream plugin',
      'Other',
    ]
    expect([...order].reverse().sort(compareSections)).toEqual(order)
    expect(['Deprecated', 'Other'].sort(compareSections)).toEqual(['Other', 'Deprecated'])
  })
})
