import {type ChildProcess, spawn} from 'node:child_process'
import {once} from 'node:events'
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {connect} from 'node:net'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import {installCondaPackages} from './broker/conda.ts'
import {findFreePorts} from './broker/ports.ts'
import {requireProgram} from './programs.ts'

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

export interface TraefikOptions {
  /** Makes the entry point respond to `%2F` in a path with 400. */
  rejectsEncodedSlashes?: boolean
  /** Makes the router forward only requests with this header. Others get 404. */
  requiredHeader?: {name: string; value: string}
  /** The path below which the API is served, such as `/rabbitmq`. */
  prefix?: string
}

/** Installs conda-forge's Traefik in the cache, unless it is there, and returns its path. */
function locateTraefik(): string {
  return join(installCondaPackages('conda-forge-traefik-3.7', 'traefik=3.7'), 'bin/traefik')
}

/** Returns Traefik's dynamic configuration. The router `ping` tells when it has been loaded. */
function toTraefikRoutes(target: string, {requiredHeader: header, prefix}: TraefikOptions) {
  const rules = [`PathPrefix("${prefix ?? ''}/")`]
  if (header) rules.push(`Header(${JSON.stringify(header.name)}, ${JSON.stringify(header.value)})`)
  return {
    http: {
      routers: {
        broker: {rule: rules.join(' && '), service: 'broker', ...(prefix && {middlewares: ['strip']})},
        ping: {rule: 'Path("/ping")', service: 'ping@internal', priority: 1000},
      },
      ...(prefix && {middlewares: {strip: {stripPrefix: {prefixes: [prefix]}}}}),
      services: {broker: {loadBalancer: {servers: [{url: target}]}}},
    },
  }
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
    return this.#spawn(acceptsConnections, (port, directory) => {
      const file = join(directory, 'gateway.conf')
      writeFileSync(file, `${configTemplates[software](lines, port, directory, httpLines)}\n`)
      return [program, ...commandArgs[software](file)]
    })
  }

  /**
   * Starts Traefik, and resolves to the URL of the management API behind it, including any prefix.
   *
   * @param target the URL of the broker
   */
  async startTraefik(target: string, options: TraefikOptions = {}): Promise<string> {
    const program = locateTraefik()
    const url = await this.#spawn(respondsToPing, (port, directory) => {
      const file = join(directory, 'routes.yaml')
      writeFileSync(file, JSON.stringify(toTraefikRoutes(target, options)))
      return [
        program,
        '--global.checkNewVersion=false',
        '--global.sendAnonymousUsage=false',
        '--ping.manualRouting=true',
        `--providers.file.filename=${file}`,
        `--entryPoints.web.address=127.0.0.1:${port}`,
        '--entryPoints.web.transport.lifeCycle.graceTimeOut=1ms',
        ...(options.rejectsEncodedSlashes ? ['--entryPoints.web.http.encodedCharacters.allowEncodedSlash=false'] : []),
      ]
    })
    return `${url}${options.prefix ?? ''}`
  }

  /** @param configure writes the configuration, and returns the command line */
  async #spawn(isReady: (port: number) => Promise<boolean>, configure: (port: number, directory: string) => string[]) {
    const directory = mkdtempSync(join(this.#directory, 'proxy-'))
    const [{amqp: port} = {amqp: 0}] = await findFreePorts(1)
    const argv = configure(port, directory)
    const logFile = join(directory, 'output.log')
    const child = spawn('/bin/sh', ['-c', 'exec "$@" >"$0" 2>&1', logFile, ...argv])
    this.#processes.push(child)
    while (!(await isReady(port))) {
      if (child.exitCode !== null) throw new Error(`${argv[0]} did not start: ${readFileSync(logFile, 'utf8')}`)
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

const respondsToPing = (port: number) =>
  fetch(`http://127.0.0.1:${port}/ping`, {method: 'HEAD'}).then(
    ({ok}) => ok,
    () => false,
  )
