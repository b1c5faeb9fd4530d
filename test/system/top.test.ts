// @versions 3.10.8 4.2.5

import {mkdtempSync, readFileSync, rmSync} from 'node:fs'
import {connect as connectSocket, createServer, type Socket} from 'node:net'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import amqp from 'amqplib'
import {afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, createToolLink, runRmqctl} from '../helpers/live/tools.ts'
import {Servers} from '../helpers/servers.ts'
import {Terminal} from '../helpers/terminal.ts'

const vhost = 'top'

const publish = async (queue: string, times: number) => {
  const message = {properties: {}, routing_key: queue, payload: 'x', payload_encoding: 'string'}
  for (let sent = 0; sent < times; sent++)
    await callApi(broker, 'POST', `/exchanges/${vhost}/amq.default/publish`, message)
}

beforeAll(async () => {
  await callApi(broker, 'PUT', `/vhosts/${vhost}`, {})
  for (const name of ['idle', 'busy', 'ä b'])
    await callApi(broker, 'PUT', `/queues/${vhost}/${encodeURIComponent(name)}`, {durable: true})
  await publish('idle', 1)
})
afterAll(() => callApi(broker, 'DELETE', `/vhosts/${vhost}`))

describe('top', () => {
  const servers = new Servers()
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-top-'))
  let terminal: Terminal
  afterEach(() => terminal.close())
  afterAll(async () => {
    await servers.close()
    rmSync(directory, {recursive: true})
  })

  /** Starts it from a shell, which prints the exit code and the modes of the terminal afterwards. */
  async function start(url = broker.url, size = {columns: 120, rows: 24}) {
    terminal = await Terminal.open(['bash', '--norc', '--noprofile'], {env: {RMQCTL_URL: url, PS1: '$ '}, ...size})
    const program = `echo $$ > ${directory}/pid; exec '${process.execPath}' '${createToolLink('rmqctl')}' top -p ${vhost}`
    await terminal.type(`before=$(stty -a); sh -c "${program.replace('$$', '\\$\\$')}"\n`)
    await terminal.waitFor(/QUEUE/)
  }

  /** Whether the terminal modes were restored. */
  async function expectRestored(exitCode: number) {
    await terminal.type('echo "code $?"; [ "$before" = "$(stty -a)" ] && echo same modes\n')
    const screen = await terminal.waitFor(/^same modes$/m)
    expect(screen).toMatch(new RegExp(`^code ${exitCode}$`, 'm'))
    expect(screen).not.toContain('READY')
  }

  it('shows a growing queue first, and its details', async () => {
    await start()
    await terminal.waitFor(/^>top +idle +classic +1 /m)
    await publish('busy', 5)
    await terminal.waitFor(/^.top +busy +classic +5 .*\n.top +idle/m)
    await terminal.type('/busy')
    await terminal.press('Enter')
    await terminal.waitFor(/1 queue in top filter: busy/)
    await terminal.press('Enter')
    await terminal.waitFor(/messages +5 ready, 0 unacknowledged/)
    // It stays on the screen when it is no longer one of the first.
    await callApi(broker, 'DELETE', `/queues/${vhost}/busy/contents`)
    await terminal.waitFor(/messages +0 ready, 0 unacknowledged/)
    await terminal.type('q')
    await expectRestored(0)
  })

  it.each([
    ['Ctrl-C', (): Promise<unknown> => terminal.press('C-c'), 130],
    [
      'SIGTERM',
      async (): Promise<unknown> => process.kill(Number(readFileSync(join(directory, 'pid'), 'utf8')), 'SIGTERM'),
      143,
    ],
  ] as const)('restores the terminal after %s', async (_, end, exitCode) => {
    await start(broker.url, {columns: 60, rows: 12})
    await end()
    await expectRestored(exitCode)
  })

  it('shows only the connections of its virtual host', async () => {
    for (const name of ['/', vhost]) {
      const url = `amqp://127.0.0.1:${broker.amqpPort}/${encodeURIComponent(name)}`
      const connection = await amqp.connect(url, {clientProperties: {connection_name: `app-in-${name}`}})
      onTestFinished(() => connection.close())
    }
    await start()
    await terminal.type('c')
    expect(await terminal.waitFor(new RegExp(`app-in-${vhost}`))).not.toContain('app-in-/')
  })

  it('resumes after Ctrl-Z and fg', async () => {
    await start()
    await terminal.press('C-z')
    await terminal.waitFor(/Stopped/)
    await terminal.type('stty -a | grep -o " icanon"; fg\n')
    await terminal.waitFor(/QUEUE/)
    await terminal.type('q')
    await expectRestored(0)
  })

  it('reports that the broker is unavailable, and resumes when it recovers', async () => {
    const {hostname, port} = new URL(broker.url)
    const relay = (at?: number): Promise<number> => {
      const server = createServer((socket) => {
        const other: Socket = connectSocket(Number(port), hostname).on('error', () => {})
        socket
          .on('error', () => {})
          .pipe(other)
          .pipe(socket)
      })
      return servers.listen(server, at)
    }
    const here = await relay()
    await start(broker.url.replace(port, `${here}`))
    await servers.close()
    expect(await terminal.waitFor(/no response since \d\d:\d\d:\d\d: /)).toContain('QUEUE')
    await relay(here)
    expect(await terminal.waitFor(/did not respond from \d\d:\d\d:\d\d to \d\d:/)).toContain('QUEUE')
  })
})

it('prints one frame in a pipe, and rows for programs', async () => {
  const {stdout, exitCode} = await runRmqctl(broker, ['top', '-p', vhost], asRmqctl)
  expect(exitCode).toBe(0)
  expect(stdout).toMatch(/^ \S+ .* RabbitMQ \d/)
  expect(stdout).toMatch(/top +ä b/)
  expect(stdout).not.toContain('\u001b')
  const json = await runRmqctl(broker, ['top', '-p', vhost, '--formatter', 'json'], asRmqctl)
  const names = (JSON.parse(json.stdout) as {name: string}[]).map(({name}) => name)
  expect(names.sort()).toEqual(['busy', 'idle', 'ä b'])
})
