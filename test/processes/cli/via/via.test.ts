import {once} from 'node:events'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, describe, expect, it} from 'vitest'

import {type RecordedInvocation, runVia, spawnVia, writeRecorder} from '../../../helpers/via.ts'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-via-'))
afterAll(() => rmSync(directory, {recursive: true}))
const recorder = writeRecorder(directory)

async function recordInvocation(argv: string[], env: NodeJS.ProcessEnv = {}, stdin = ''): Promise<RecordedInvocation> {
  const {stdout, stderr, exitCode} = await runVia(argv, {RMQCTL_VIA: recorder, ...env}, stdin)
  expect({stderr, exitCode}).toEqual({stderr: '', exitCode: 0})
  return JSON.parse(stdout)
}

describe.skipIf(process.platform === 'win32')('--via passes to the node', () => {
  for (const [line, argv] of [
    ['stop_app', ['rabbitmqctl', 'stop_app']],
    ['diagnostics log_tail -N 5', ['rabbitmq-diagnostics', 'log_tail', '--number', '5']],
    ['-n rabbit@mq1 stop_app', ['rabbitmqctl', 'stop_app', '--node', 'rabbit@mq1']],
    ['-n rabbit stop_app', ['rabbitmqctl', 'stop_app', '--node', 'rabbit']],
    [
      '-t5 -qs diagnostics maybe_stuck',
      ['rabbitmq-diagnostics', 'maybe_stuck', '--timeout', '5', '--quiet', '--silent'],
    ],
    [
      'reset -l --erlang-cookie=a --via-secrets-in-argv',
      ['rabbitmqctl', 'reset', '--longnames', '--erlang-cookie', 'a'],
    ],
    ['queues peek -p x q -- 1', ['rabbitmq-queues', 'peek', '--vhost', 'x', 'q', '1']],
    ['--script-name rabbitmqctl shutdown --no-wait --dry-run', ['rabbitmqctl', 'shutdown', '--no-wait', '--dry-run']],
    ['wait --pid 5', ['rabbitmqctl', 'wait', '--pid', '5']],
    ['plugins directories --offline', ['rabbitmq-plugins', 'directories', '--offline']],
    ['eval -- -x', ['rabbitmqctl', 'eval', '--', '-x']],
    ['queues force_checkpoint --queue-pattern=-x', ['rabbitmq-queues', 'force_checkpoint', '--queue-pattern=-x']],
    ['--script-name rabbitmq-upgrade drain', ['rabbitmq-upgrade', 'drain']],
  ] as const) {
    it(`${line}: runs the tool with its own options and the arguments`, async () => {
      expect((await recordInvocation(line.split(' '))).argv).toEqual(argv)
    })
  }

  it('the node, the virtual host and the timeout of a profile', async () => {
    const file = join(directory, 'config.toml')
    writeFileSync(file, `[x]\nvia = "${recorder}"\nnode = "rabbit@mq2"\nvhost = "orders"\ntimeout = 7\n`)
    const {argv} = await recordInvocation(['queues', 'peek', 'q', '1', '--config', file, '--profile', 'x'], {
      RMQCTL_VIA: '',
    })
    expect(argv).toEqual([
      ...['rabbitmq-queues', 'peek', '--node', 'rabbit@mq2', '--vhost', 'orders', '--timeout', '7', 'q', '1'],
    ])
  })
})

describe.skipIf(process.platform === 'win32')('--via-always', () => {
  const always = {RMQCTL_VIA_ALWAYS: '1'}

  it('makes rabbitmqctl read stdin despite options', async () => {
    const {argv} = await recordInvocation(['add_user', 'alice', '-q'], always)
    expect(argv.join(' ')).toBe('env ERL_ZFLAGS=-noshell rabbitmqctl add_user --quiet alice')
  })
})

describe.skipIf(process.platform === 'win32')('--via', () => {
  const via = (script: string) => ({RMQCTL_VIA: `sh -c '${script}' --`})

  for (const code of [0, 1, 3, 64, 255]) {
    it(`exits with the program's code ${code}`, async () => {
      const outcome = await runVia(['reset'], via(`echo out; echo err >&2; exit ${code}`))
      expect(outcome).toEqual({stdout: 'out\n', stderr: 'err\n', exitCode: code})
    })
  }

  it('exits with 128 and the number of the signal that ended the program', async () => {
    expect((await runVia(['reset'], via('kill -KILL $$'))).exitCode).toBe(137)
  })

  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const) {
    it(`passes ${signal} to the program, which handles it`, async () => {
      const program = join(directory, `waits-for-${signal}.cjs`)
      writeFileSync(
        program,
        `process.on('${signal}', () => { console.log('caught'); process.exit(7) })
        console.log('ready')
        setInterval(() => {}, 1000)`,
      )
      const child = spawnVia(['reset'], {RMQCTL_VIA: `${process.execPath} ${program}`})
      const closed = once(child, 'close')
      let stdout = ''
      child.stdout.setEncoding('utf8').on('data', (text) => {
        stdout += text
        if (text.includes('ready')) child.kill(signal)
      })
      expect({code: await closed, stdout}).toEqual({code: [7, null], stdout: 'ready\ncaught\n'})
    })
  }

  it('passes data through a pipe in both directions at once', async () => {
    const child = spawnVia(
      ['remote_shell'].flatMap((name) => ['diagnostics', name]),
      {RMQCTL_VIA: 'sh -c cat'},
    )
    const responses = child.stdout.setEncoding('utf8')[Symbol.asyncIterator]()
    child.stdin.write('one\n')
    expect((await responses.next()).value).toBe('one\n')
    child.stdin.end('two\n')
    expect((await responses.next()).value).toBe('two\n')
    expect(await once(child, 'close')).toEqual([0, null])
  })
})
