// @versions 3.10.8

import {execFile, spawn} from 'node:child_process'
import {once} from 'node:events'
import {promisify} from 'node:util'

import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {clearState, namePrefix, snapshotState} from '../helpers/live/state.ts'
import {createToolLink, runRmqctl} from '../helpers/live/tools.ts'
import {assertNoSecrets} from '../helpers/secret_scan.ts'

const env = {PATH: process.env.PATH ?? '', XDG_CONFIG_HOME: '/nonexistent', RMQCTL_URL: broker.url, TERM: 'xterm'}
const run = promisify(execFile)

beforeAll(() => clearState(broker))
afterAll(() => clearState(broker))

const shell = (script: string) =>
  run('sh', ['-c', script], {env: {...env, RMQCTL: `${process.execPath} ${createToolLink('rmqctl')}`}})

describe('in a shell', () => {
  it('a loop over piped names deletes exactly those queues', async () => {
    for (const name of ['a', 'b', 'c']) await callApi(broker, 'PUT', `/vhosts/${namePrefix}_${name}`, {})
    const {stdout} = await shell(
      `printf '${namePrefix}_a\\n\\n${namePrefix}_b\\n' | while read v; do $RMQCTL delete_vhost $v 2>&1; echo "code $?"; done`,
    )
    const lines = stdout.split('\n').filter((line) => /^(Deleting|code|Error)/.test(line))
    expect(lines).toEqual([
      `Deleting vhost "${namePrefix}_a" ...`,
      'code 0',
      'Error: not enough arguments.',
      'code 64',
      `Deleting vhost "${namePrefix}_b" ...`,
      'code 0',
    ])
    expect((await snapshotState(broker)).vhosts.map(({name}) => name)).toEqual([`${namePrefix}_c`])
  })

  it("refuses the names '', '.' and '..' before any request", async () => {
    for (const name of ['', '.', '..']) {
      for (const args of [
        ['delete_vhost', name],
        ['add_vhost', name],
        ['delete_user', name],
        ['set_user_tags', name, 'x'],
      ]) {
        const outcome = await runRmqctl(broker, [...args, '--trace-http'])
        expect(outcome.exitCode, args.join(' ')).toBe(65)
        expect(outcome.stderr).toMatch(/^Error: ".{0,2}" cannot be addressed over the management API[^\n]*\n$/)
      }
    }
  })

  it('prints no error if its output is not read to the end', async () => {
    const {stdout, stderr} = await shell('$RMQCTL help | head -n 2')
    expect({lines: stdout.split('\n').length, stderr}).toEqual({lines: 3, stderr: ''})
  })

  it('runs a batch in dependency order', async () => {
    const users = Array.from({length: 30}, (_, index) => `${namePrefix}_u${index}`)
    const commands = [
      `add_vhost ${namePrefix}_v`,
      ...users.map((user) => `add_user ${user} 'pa#ss word'`),
      ...users.map((user) => `set_permissions -p ${namePrefix}_v ${user} '^a' '.*' ''`),
      `list_permissions -p ${namePrefix}_v --formatter json`,
      ...users.slice(1).map((user) => `delete_user ${user}`),
      `authenticate_user ${users[0]} 'pa#ss word'`,
    ].join('\n')
    const {stdout} = await shell(`$RMQCTL batch -q - --parallel 5 <<'END'\n${commands}\nEND\n`)
    const [listed = ''] = /^\[.*?^\]/ms.exec(stdout) ?? []
    const grants = JSON.parse(listed) as {user: string; configure: string}[]
    expect(grants.map(({user, configure}) => [user, configure])).toEqual([
      ...users.toSorted().map((user) => [user, '^a']),
      ['guest', '.*'],
    ])
    const left = await snapshotState(broker)
    expect(left.users.map(({name}) => name)).toEqual([users[0]])
    await shell(`$RMQCTL delete_user ${users[0]} && $RMQCTL delete_vhost ${namePrefix}_v`)
  })

  it('acts as the tool that its link is named after', async () => {
    const link = createToolLink('rabbitmq-diagnostics')
    const list = await runRmqctl(broker, ['-q', 'list_vhosts'], {link})
    expect(list).toEqual({stdout: (await runRmqctl(broker, ['-q', 'list_vhosts'])).stdout, stderr: '', exitCode: 0})
    const other = await runRmqctl(broker, ['add_user', 'x', 'y'], {link})
    expect(other.exitCode).toBe(64)
    expect(other.stderr).toContain("Command 'add_user' not found.")
    expect(other.stderr).toContain('rabbitmq-diagnostics [--node <node>]')
  })
})

/** Runs a command line in a separate terminal, and types after it has printed a prompt. */
async function atTerminal(args: string[], typed?: string): Promise<{screen: string; exitCode: number}> {
  const argv = [process.execPath, createToolLink('rmqctl'), ...args].map((arg) => `'${arg.replaceAll("'", `'\\''`)}'`)
  const child = spawn('script', ['-qec', argv.join(' '), '/dev/null'], {env, stdio: 'pipe'})
  let screen = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    screen += text
    if (typed !== undefined && screen.endsWith('Password: ')) child.stdin.write(typed)
  })
  const [exitCode] = await once(child, 'close')
  assertNoSecrets({screen})
  return {screen, exitCode}
}

describe('at a terminal', () => {
  it('prompts for a password without echoing it', async () => {
    await clearState(broker)
    const {screen, exitCode} = await atTerminal(['add_user', `${namePrefix}_typed`], 'new s3crett\x7f\r')
    expect(screen).toBe(
      `Adding user "${namePrefix}_typed" ...\r\nPassword: \r\nDone. Don't forget to grant the user permissions to some virtual hosts! See 'rmqctl help set_permissions' to learn more.\r\n`,
    )
    expect(exitCode).toBe(0)
    expect((await snapshotState(broker)).users).toMatchObject([{name: `${namePrefix}_typed`, password: '"new s3cret"'}])
  })

  it('changes nothing after Ctrl-C at the password prompt', async () => {
    const {exitCode} = await atTerminal(['add_user', `${namePrefix}_interrupted`], 's3cret\x03')
    expect(exitCode).toBe(130)
    expect((await snapshotState(broker)).users.map(({name}) => name)).not.toContain(`${namePrefix}_interrupted`)
  })

  it('gets no password from Ctrl-D at the prompt', async () => {
    const {screen, exitCode} = await atTerminal(['change_password', `${namePrefix}_typed`], '\x04')
    expect(screen).toContain('Error:\r\nPassword is not provided via argument or stdin\r\n')
    expect(exitCode).toBe(70)
  })

  it('aligns columns, and prints control characters in names as text', async () => {
    await callApi(broker, 'PUT', `/vhosts/${namePrefix}_${encodeURIComponent('\u001b[31mred\u202e')}`, {
      description: 'a\tb',
    })
    const {screen} = await atTerminal(['list_vhosts', 'name', 'tracing', 'description'])
    const [, head = '', ...rows] = screen.split('\r\n')
    expect(head).toContain('\u001b[1mname\u001b[22m')
    const row = rows.find((line) => line.startsWith(`${namePrefix}_`)) ?? ''
    expect(row).toMatch(/^chg_\\u\{1b\}\[31mred\\u\{202e\} {2,}false {2,}a\\u\{9\}b$/)
    expect(rows.every((line) => !line.includes('\t'))).toBe(true)
  })
})
