import {type ChildProcess, spawn} from 'node:child_process'
import {once} from 'node:events'
import {mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {connect} from 'node:net'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import {findFreePorts} from './broker/ports.js'
import {requireProgram} from './programs.js'

type Software = 'nginx' | 'apache2' | 'haproxy'

/** Wraps the lines under test in a complete configuration. The server writes all its files to `directory`. */
const configTemplates: Record<Software, (lines: string, port: number, directory: string, httpLines: string) => string> =
  {
    nginx: (lines, port, directory, httpLines) => `
    daemon off;
    pid ${directory}/pid;
    error_log ${directory}/error.log;
    events {}
    http {
      access_log off;
      ${httpLines}
      ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${directory}/${name};`).join('\n')}
      server { listen 127.0.0.1:${port}; ${lines} }
    }`,
    apache2: (lines, port, directory) => `
    ServerRoot ${directory}
    ServerName localhost
    PidFile ${directory}/pid
    ErrorLog ${directory}/error.log
    Listen 127.0.0.1:${port}
    ${['mpm_event', 'authz_core', 'proxy', 'proxy_http'].map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`).join('\n')}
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

const commandArgs: Record<Software, (file: string) => string[]> = {
  nginx: (file) => ['-c', file],
  apache2: (file) => ['-f', file, '-DFOREGROUND'],
  haproxy: (file) => ['-db', '-f', file],
}

/** Runs real reverse proxies on loopback. */
export class ReverseProxies {
  readonly #directory = mkdtempSync(join(tmpdir(), 'rmqctl-gateways-'))
  readonly #processes: ChildProcess[] = []

  /**
   * Starts a reverse proxy, and resolves to its URL when it accepts connections.
   *
   * @param lines the part of its configuration that handles requests
   * @param httpLines for nginx, directives outside the server block
   */
  async start(software: Software, lines: string, httpLines = ''): Promise<string> {
    const program = requireProgram(software)
    const directory = join(this.#directory, String(this.#processes.length))
    mkdirSync(directory)
    const [{amqp: port} = {amqp: 0}] = await findFreePorts(1)
    const file = join(directory, 'gateway.conf')
    writeFileSync(file, `${configTemplates[software](lines, port, directory, httpLines)}\n`)
    const logFile = join(directory, 'output.log')
    const child = spawn('/bin/sh', ['-c', 'exec "$@" >"$0" 2>&1', logFile, program, ...commandArgs[software](file)])
    this.#processes.push(child)
    while (!(await acceptsConnections(port))) {
      if (child.exitCode !== null) throw new Error(`${software} did not start: ${readFileSync(logFile, 'utf8')}`)
      await sleep(20)
    }
    return `http://127.0.0.1:${port}`
  }

  async close(): Promise<void> {
    for (const child of this.#processes.splice(0)) {
      if (child.exitCode !== null) continue
      child.kill('SIGTERM')
      await once(child, 'exit')
    }
    rmSync(this.#directory, {recursive: true})
  }
}

const acceptsConnections = (port: number) =>
  new Promise<boolean>((resolve) => {
    const socket = connect(port, '127.0.0.1')
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false))
    socket.once('connect', () => socket.destroy())
  })
