// @versions 3.10.8

import {mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import type {ServerResponse} from 'node:http'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout} from 'node:timers/promises'

import {afterAll, afterEach, beforeAll, describe, expect, it} from 'vitest'
import {brokerHeaders} from '../helpers/connections.ts'
import {program} from '../helpers/paths.ts'
import {Servers} from '../helpers/servers.ts'
import {Terminal} from '../helpers/terminal.ts'

describe('the progress line on a terminal', {timeout: 60_000}, () => {
  const servers = new Servers()
  const terminals: Terminal[] = []
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-progress-'))
  const bin = join(directory, 'bin')
  beforeAll(() => {
    mkdirSync(bin)
    for (const name of ['rmqctl', 'rabbitmqctl']) symlinkSync(program, join(bin, name))
  })
  afterEach(async () => {
    await Promise.all(terminals.splice(0).map((terminal) => terminal.close()))
    await servers.close()
  })
  afterAll(() => rmSync(directory, {recursive: true}))

  /** Types a command line into a shell. */
  async function type(line: string, port: number, columns = 100): Promise<Terminal> {
    const env = {
      PATH: `${bin}:${process.env.PATH}`,
      HOME: directory,
      // Programs that end with their terminal would write compiled code while the directory is removed.
      NODE_DISABLE_COMPILE_CACHE: '1',
      // So would bash write its history.
      HISTFILE: '/dev/null',
      PS1: '$ ',
      RMQCTL_URL: `http://secret:s3cret@127.0.0.1:${port}`,
    }
    const terminal = await Terminal.open(['bash', '--norc', '--noprofile'], {env, columns})
    terminals.push(terminal)
    await terminal.type(`clear; ${line}\n`)
    return terminal
  }

  it('shows what a command is waiting for, and is cleared after Ctrl-C', async () => {
    const port = await servers.tcp(() => {})
    const terminal = await type('rmqctl list_users', port)
    const screen = await terminal.waitFor(/Waiting/)
    expect(screen).toMatch(
      new RegExp(
        `^Listing users \\.\\.\\.\nWaiting for http://127.0.0.1:${port} to respond to GET /api/users \\(3 s\\)$`,
      ),
    )
    await terminal.press('C-c')
    expect(await terminal.waitFor(/\$$/)).toBe('Listing users ...\n\n$')
  })

  it('is truncated on a narrow terminal, and is cleared when the response arrives', async () => {
    let held: ServerResponse | undefined
    const port = await servers.http((_, response) => {
      held = response
    })
    const terminal = await type('rmqctl list_users', port, 40)
    expect(await terminal.waitFor(/Waiting/)).toMatch(/^Listing users \.\.\.\nWaiting for http:.{22}$/)
    held?.writeHead(200, brokerHeaders).end('[{"name":"alice","tags":[]}]')
    expect(await terminal.waitFor(/alice/)).not.toContain('Waiting')
  })

  it('stays empty with --quiet, in compatibility mode, and if stderr is not a terminal', async () => {
    const port = await servers.tcp(() => {})
    const lines = ['rmqctl list_users -q', 'rabbitmqctl list_users -q', 'rmqctl list_users 2>&1 >/dev/null | cat -v']
    const all = await Promise.all(lines.map((line) => type(line, port)))
    const other = await type('rmqctl list_users', port)
    await other.waitFor(/Waiting/)
    await setTimeout(1000)
    const [quiet, compatible, piped] = await Promise.all(all.map((terminal) => terminal.screen()))
    expect([quiet, compatible]).toEqual(['', ''])
    // After five seconds, a pipe gets the wait as one plain line.
    expect(piped).toMatch(/^(Waiting for \S+ to respond to GET \/api\/users \(([5-9]|\d\d) s\))?$/)
  })

  it('counts the commands of a batch below their output', async () => {
    const port = await servers.http((_, response) => void global.setTimeout(() => response.writeHead(404).end(), 300))
    const file = join(directory, 'batch')
    writeFileSync(file, 'delete_user alice\n'.repeat(12))
    const terminal = await type(`rmqctl batch --keep-going ${file}; echo ended`, port)
    expect(await terminal.waitFor(/commands done/)).toMatch(
      /\nLine \d+ failed with code \d+: delete_user alice\n\d+ of 12 commands done, \d+ failed \(\d s\)$/,
    )
    const screen = await terminal.waitFor(/^ended$/m)
    expect(screen).not.toMatch(/commands done.* \(\d+ s\)/)
    expect(screen).toMatch(/^12 of 12 commands done, 12 failed$/m)
  })
})
