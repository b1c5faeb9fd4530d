import {execFileSync} from 'node:child_process'
import {cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {createInterface} from 'node:readline'

import {root} from '../paths.ts'
import {requireProgram} from '../programs.ts'
import {Servers} from '../servers.ts'
import {startDaemon} from './daemon.ts'

/** What Icinga recorded for a check. A host is UP or DOWN. */
export interface CheckResult {
  state: string
  output: string
}

/** Makes Icinga check every few seconds, and report its results to a file and to Graphite. */
const buildBaseConfig = (resultsFile: string, graphitePort: number) => String.raw`
include <itl>
object CheckerComponent "checker" {}
template Host "frequent" default { check_interval = 5s; retry_interval = 5s }
template Service "frequent" default { check_interval = 5s; retry_interval = 5s }
object PerfdataWriter "results" {
  host_temp_path = "${resultsFile}.host"
  service_temp_path = "${resultsFile}.service"
  host_format_template = "$host.name$\t$host.state$\t$host.output$"
  service_format_template = "$service.name$\t$service.state$\t$service.output$"
  host_perfdata_path = "${resultsFile}-rotated/host"
  service_perfdata_path = "${resultsFile}-rotated/service"
  rotation_interval = 1s
}
object GraphiteWriter "metrics" { host = "127.0.0.1"; port = ${graphitePort}; enable_send_thresholds = true }
`

/** Debian's Icinga 2, which root starts and which then runs its checks as the user `nagios`. */
export class Icinga {
  readonly directory = mkdtempSync(join(tmpdir(), 'icinga-'))
  /** A copy of the built program, because `nagios` may be unable to read the clone. */
  readonly program = join(this.directory, 'rmqctl/bin/run.cjs')
  /** The latest values that Icinga has parsed from performance data, by Graphite path. */
  readonly metrics = new Map<string, number>()
  readonly #resultsFile = join(this.directory, 'results')
  readonly #servers = new Servers()
  #daemon: Awaited<ReturnType<typeof startDaemon>> | undefined

  /** @param objects configuration in Icinga's language */
  async start(objects: string): Promise<void> {
    const {directory} = this
    for (const path of ['bin', 'dist', 'package.json', 'oclif.manifest.json'])
      cpSync(join(root, path), join(directory, 'rmqctl', path), {recursive: true})
    const graphitePort = await this.#servers.tcp((socket) =>
      createInterface(socket).on('line', (line) => {
        const [path = '', value] = line.split(' ')
        this.metrics.set(path, Number(value))
      }),
    )
    const configFile = join(directory, 'icinga2.conf')
    writeFileSync(configFile, buildBaseConfig(this.#resultsFile, graphitePort) + objects)
    const paths = ['Data', 'Log', 'Cache', 'Spool', 'InitRun', 'Zones'].map(
      (name) => [name, join(directory, name)] as const,
    )
    for (const [, path] of paths) mkdirSync(path)
    mkdirSync(`${this.#resultsFile}-rotated`)
    execFileSync('chown', ['--recursive', 'nagios:', directory])
    // The checks inherit the home directory of root, which they cannot enter.
    const home = join(directory, 'root')
    mkdirSync(home, 0o700)
    this.#daemon = await startDaemon(
      [
        'env',
        `HOME=${home}`,
        requireProgram('icinga2'),
        'daemon',
        '--config',
        configFile,
        ...paths.map(([name, path]) => `-D${name}Dir=${path}`),
      ],
      join(directory, 'icinga2.log'),
      (log) => log.includes('Activated all objects'),
    )
  }

  /** Returns the latest result of a host or service. */
  readResult(name: string): CheckResult | undefined {
    const rotated = `${this.#resultsFile}-rotated`
    const lines = readdirSync(rotated)
      .sort()
      .flatMap((file) => readFileSync(join(rotated, file), 'utf8').split('\n'))
    const [, state, output = ''] = lines.findLast((line) => line.startsWith(`${name}\t`))?.split('\t') ?? []
    return state === undefined ? undefined : {state, output}
  }

  async stop(): Promise<void> {
    await this.#daemon?.stop('SIGTERM')
    await this.#servers.close()
    rmSync(this.directory, {recursive: true})
  }
}
