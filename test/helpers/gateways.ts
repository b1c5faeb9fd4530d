import {type ChildProcess, spawn} from 'node:child_process'
import {once} from 'node:events'
import {mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {connect} from 'node:net'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import {freePorts} from './broker/ports.js'
import {requireProgram} from './programs.js'

type Software = 'nginx' | 'apache2' | 'haproxy'

/** Makes a whole configuration around the lines to test. The software writes all its files to `folder`. */
const configurations: Record<Software, (lines: string, port: number, folder: string) => string> = {
  nginx: (lines, port, folder) => `
    daemon off;
    pid ${folder}/pid;
    error_log ${folder}/error.log;
    events {}
    http {
      access_log off;
      ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((each) => `${each}_temp_path ${folder}/${each};`).join('\n')}
      server { listen 127.0.0.1:${port}; ${lines} }
    }`,
  apache2: (lines, port, folder) => `
    ServerRoot ${folder}
    ServerName localhost
    PidFile ${folder}/pid
    ErrorLog ${folder}/error.log
    Listen 127.0.0.1:${port}
    ${['mpm_event', 'authz_core', 'proxy', 'proxy_http'].map((each) => `LoadModule ${each}_module /usr/lib/apache2/modules/mod_${each}.so`).join('\n')}
    ${lines}`,
  haproxy: (lines, port) => `
    defaults
      mode http
      timeout connect 5s
      timeout client 60s
      timeout server 60s
    listen gateway
      bind 127.0.0.1:${port}
      ${lines}`,
}

const args: Record<Software, (file: string) => string[]> = {
  nginx: (file) => ['-c', file],
  apache2: (file) => ['-f', file, '-DFOREGROUND'],
  haproxy: (file) => ['-db', '-f', file],
}

/** Runs real gateways on loopback. */
export class Gateways {
  readonly #folder = mkdtempSync(join(tmpdir(), 'rmqctl-gateways-'))
  readonly #running: ChildProcess[] = []

  /**
   * Starts a gateway, and resolves to its URL when it accepts connections.
   *
   * @param lines the part of its configuration that serves requests
   */
  async start(software: Software, lines: string): Promise<string> {
    const program = requireProgram(software)
    const folder = join(this.#folder, String(this.#running.length))
    mkdirSync(folder)
    const [{amqp: port} = {amqp: 0}] = await freePorts(1)
    const file = join(folder, 'gateway.conf')
    writeFileSync(file, `${configurations[software](lines, port, folder)}\n`)
    const output = join(folder, 'output.log')
    const child = spawn('/bin/sh', ['-c', 'exec "$@" >"$0" 2>&1', output, program, ...args[software](file)])
    this.#running.push(child)
    while (!(await takesConnections(port))) {
      if (child.exitCode !== null) throw new Error(`${software} did not start: ${readFileSync(output, 'utf8')}`)
      await sleep(20)
    }
    return `http://127.0.0.1:${port}`
  }

  async close(): Promise<void> {
    for (const child of this.#running.splice(0)) {
      if (child.exitCode !== null) continue
      child.kill('SIGTERM')
      await once(child, 'exit')
    }
    rmSync(this.#folder, {recursive: true})
  }
}

const takesConnections = (port: number) =>
  new Promise<boolean>((resolve) => {
    const socket = connect(port, '127.0.0.1')
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false))
    socket.once('connect', () => socket.destroy())
  })
