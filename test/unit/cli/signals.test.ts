import {type ChildProcessByStdio, spawn} from 'node:child_process'
import {once} from 'node:events'
import type {Readable, Writable} from 'node:stream'

import {afterEach, beforeEach, describe, expect, it} from 'vitest'
import {brokerHeaders} from '../../helpers/connections.ts'
import {program} from '../../helpers/paths.ts'
import {Servers} from '../../helpers/servers.ts'

const servers = new Servers()
afterEach(() => servers.close())

function latch() {
  let resolve = () => {}
  const promise = new Promise<void>((done) => {
    resolve = done
  })
  return {promise, resolve}
}

/** The writes that the server has received. It responds only to those before `stuckAt`. */
let changes: string[] = []
let stuck = latch()
const stuckAt = 3
beforeEach(() => {
  changes = []
  stuck = latch()
})

const broker = async () => {
  const vhosts = [...'abcdefghijkl'].map((name) => ({name}))
  const port = await servers.http(({method, url = ''}, response) => {
    const body = url.includes('vhosts') ? vhosts : url.includes('overview') ? {rabbitmq_version: '4.3.6'} : []
    if (method === 'GET') return response.writeHead(200, brokerHeaders).end(JSON.stringify(body))
    changes.push(url)
    return changes.length < stuckAt ? response.writeHead(201).end() : stuck.resolve()
  })
  return `http://127.0.0.1:${port}`
}

const env = {PATH: process.env.PATH, XDG_CONFIG_HOME: '/nonexistent', TERM: 'dumb'}
const start = (args: string[]) => spawn(process.execPath, [program, ...args], {env, stdio: 'pipe'})

async function outcomeOf(child: ChildProcessByStdio<Writable | null, Readable, Readable>) {
  const outcome = {stdout: '', stderr: ''}
  for (const stream of ['stdout', 'stderr'] as const) {
    child[stream].on('data', (text) => {
      outcome[stream] += text
    })
  }
  const [exitCode, signal] = await once(child, 'close')
  return {...outcome, exitCode, signal}
}

describe.skipIf(process.platform === 'win32')('an interruption', () => {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    it(`by ${signal} terminates the process by that signal, and reports what was done`, async () => {
      const args = ['set_permissions_globally', 'alice', '', '', '', '-q', '--url', await broker()]
      const child = start(args)
      const outcome = outcomeOf(child)
      // Two are done, and eight in flight.
      await expect.poll(() => changes.length, {timeout: 20_000}).toBe(10)
      child.kill(signal)
      expect(await outcome).toEqual({
        exitCode: null,
        signal,
        stdout: '',
        stderr: expect.stringMatching(
          /^Interrupted: 2 of 12 changes are done\. (PUT \S+ was sent but got no response, so it may have taken effect\. ){8}The remaining requests were not sent\. Check list_permissions before you retry\.\n$/,
        ),
      })
      expect(changes).toHaveLength(10)
    })
  }

  it('of one request reports that it may have taken effect', async () => {
    changes = ['', '']
    const child = start(['import_definitions', '-q', '--url', await broker()])
    const outcome = outcomeOf(child)
    child.stdin.end('{"users":[]}')
    await stuck.promise
    child.kill('SIGTERM')
    expect((await outcome).stderr).toBe(
      'Interrupted: 0 changes are done. POST /api/definitions was sent but got no response, so it may have taken effect. ' +
        'Check export_definitions before you retry.\n',
    )
  })

  it('of a list prints nothing', async () => {
    const requested = latch()
    const port = await servers.http(requested.resolve)
    const child = start(['list_users', '--url', `http://127.0.0.1:${port}`])
    const ended = outcomeOf(child)
    await requested.promise
    child.kill('SIGINT')
    expect(await ended).toMatchObject({signal: 'SIGINT', stderr: ''})
  })

  it("uses the shell's exit codes for signals", async () => {
    const url = await broker()
    for (const [signal, code] of [
      ['INT', 130],
      ['TERM', 143],
      ['HUP', 129],
    ] as const) {
      changes = ['', '']
      stuck = latch()
      const script = '"$@" & echo $!; wait $!; echo $?'
      // A shell makes its background processes ignore SIGINT, unless job control is on (`-m`).
      const argv = ['-mc', script, 'sh', process.execPath, program, 'set_vhost_limits', '{}', '--url', url]
      const child = spawn('bash', argv, {env, stdio: ['ignore', 'pipe', 'ignore']})
      let text = ''
      child.stdout.setEncoding('utf8').on('data', (extra) => {
        text += extra
      })
      await stuck.promise
      await expect.poll(() => text).toContain('\n')
      process.kill(Number(text.split('\n')[0]), `SIG${signal}`)
      await once(child, 'close')
      expect(text.trim().split('\n').at(-1)).toBe(String(code))
    }
  })
})

describe.skipIf(process.platform === 'win32')('an output', () => {
  const inShell = (script: string) => {
    const argv = ['-c', `${script}; exit 0`, 'bash', process.execPath, program]
    const child = spawn('bash', argv, {env, stdio: ['ignore', 'pipe', 'pipe']})
    return outcomeOf(child)
  }

  /** Runs a script once the reader of its output has ended: until then, the writes of `yes` succeed. */
  const afterReader = (script: string) => `{ yes 2>/dev/null; ${script}; }`

  it('whose reader has exited terminates the process silently, as SIGPIPE would', async () => {
    const {stdout, stderr} = await inShell(`set -o pipefail; ${afterReader('"$@" help')} | true; echo $?`)
    expect({stdout, stderr}).toEqual({stdout: '141\n', stderr: ''})
  })

  it.runIf(process.platform === 'linux')('on a full disk is an error', async () => {
    const {stdout, stderr} = await inShell('"$@" help > /dev/full; echo $?')
    expect({stdout, stderr}).toEqual({
      stdout: '74\n',
      stderr: 'Error: the output cannot be written: no space is left on the device.\n',
    })
  })

  it('of which only the beginning fits on the disk is an error too', async () => {
    // A block has 1024 bytes, and the help is longer.
    const {stdout, stderr} = await inShell('file=$(mktemp); (ulimit -f 1; "$@" help > "$file"); echo $?; rm "$file"')
    expect({stdout, stderr}).toEqual({
      stdout: '74\n',
      stderr: 'Error: the output cannot be written: the file is too large.\n',
    })
  })

  it('on stderr that nobody reads does not change the exit code', async () => {
    const {stdout} = await inShell(
      `exec 3>&1; ${afterReader('"$@" list_users extra 2>&1 >/dev/null; echo $? >&3')} | true`,
    )
    expect(stdout).toBe('64\n')
  })
})
