import {spawn} from 'node:child_process'
import {randomBytes} from 'node:crypto'
import {chmodSync, mkdirSync, mkdtempSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {fileURLToPath} from 'node:url'

import {shellJoin, shellQuote} from '../../../src/lib/shell_quote.ts'
import {program} from '../paths.ts'
import {
  attachBroker,
  attachSupervisor,
  type Broker,
  buildInetrc,
  buildNodeConfig,
  defaultPassword,
  defaultPlugins,
  defaultUsername,
} from './index.ts'
import {locateInstallation} from './locate.ts'
import type {CliTools, ClusterSettings, NodeSettings} from './plan.ts'
import {findFreePorts} from './ports.ts'
import {writeStockDefaults} from './stock_defaults.ts'
import type {BrokerVersion} from './versions.ts'

/**
 * Simulates several hosts on this machine: `mq1` with the node `rabbit1@mq1`, and so on. The nodes are initially
 * stopped.
 */
export interface SimulatedHosts {
  nodes: Broker[]
  /** A directory with rmqctl and with fakes of `ssh` and `systemctl`. */
  bin: string
  /** A directory for the files that commands write. */
  workDirectory: string
  stop(): Promise<void>
}

/** A minimal service manager: starts a program whenever the file `start` appears. */
const serviceScript = 'while :; do if [ -e "$0/start" ]; then rm "$0/start"; "$@"; fi; sleep 0.1; done'

const toolNames = ['rabbitmqctl', 'rabbitmq-diagnostics', 'rabbitmq-plugins', 'rabbitmq-queues', 'rabbitmq-upgrade']

function writeScript(path: string, text: string) {
  writeFileSync(path, `#!/bin/sh\n${text}\n`)
  chmodSync(path, 0o755)
}

/** Writes the programs on a host's PATH. */
function writeHostPrograms(directory: string, {prefix, bin, env}: CliTools, path: string) {
  mkdirSync(join(directory, 'bin'))
  const assignments = Object.entries(env).map(([name, value]) => `${name}=${value}`)
  for (const tool of toolNames) {
    const argv = ['env', '-i', ...assignments, ...prefix, join(bin, tool)]
    writeScript(join(directory, 'bin', tool), `exec ${shellJoin(argv)} "$@"`)
  }
  writeScript(
    join(directory, 'bin/systemctl'),
    `test "$*" = "start rabbitmq-server" && touch ${shellQuote(directory)}/start`,
  )
  writeScript(join(directory, 'shell'), `PATH=${shellQuote(`${join(directory, 'bin')}:${path}`)} exec sh -c "$1"`)
}

/** @throws InstallationNotFound if the version cannot be installed on this machine */
export async function createSimulatedHosts(version: BrokerVersion, size: number): Promise<SimulatedHosts> {
  const installation = locateInstallation(console.error, version)
  const ports = await findFreePorts(size)
  const home = mkdtempSync(join(tmpdir(), 'rmqctl-'))
  const inetrc = join(home, 'inetrc')
  const hostNames = ports.map((_, i) => `mq${i + 1}`)
  const settings = ports.map(
    (ports, i): NodeSettings => ({
      node: `rabbit${i + 1}@${hostNames[i]}`,
      home,
      directory: join(home, hostNames[i] ?? ''),
      ports,
      inetrc,
    }),
  ) as ClusterSettings
  const {plan, tools: nodeTools} = installation.launch(settings)
  // Only Erlang can resolve the names of the simulated hosts.
  writeFileSync(inetrc, buildInetrc(hostNames))
  writeFileSync(join(home, '.erlang.cookie'), randomBytes(20).toString('hex'), {mode: 0o400})
  mkdirSync(join(home, 'bin'))
  mkdirSync(join(home, 'work'))
  for (const [i, {directory, ports}] of settings.entries()) {
    mkdirSync(directory)
    writeFileSync(
      join(directory, 'rabbitmq.conf'),
      `${buildNodeConfig(installation.listenAddress, ports).join('\n')}\n`,
    )
    writeStockDefaults(join(directory, 'rabbitmq.conf'), version)
    writeFileSync(join(directory, 'enabled_plugins'), `[${defaultPlugins.join(',')}].\n`)
    writeHostPrograms(directory, nodeTools[i] as CliTools, process.env.PATH ?? '')
  }
  writeScript(join(home, 'bin/ssh'), `host=$1; shift; exec ${shellQuote(home)}/"$host"/shell "$*"`)
  writeScript(join(home, 'bin/rmqctl'), `exec ${shellJoin([process.execPath, program])} "$@"`)
  const [epmd, ...nodes] = plan.processes
  const services = nodes.map(({argv, ...command}, i) => ({
    ...command,
    argv: ['sh', '-c', serviceScript, settings[i]?.directory, ...argv],
  }))
  writeFileSync(join(home, 'plan.json'), JSON.stringify({...plan, processes: [epmd, ...services]}), {mode: 0o600})
  const supervisor = spawn(process.execPath, [fileURLToPath(new URL('supervisor.js', import.meta.url)), home], {
    cwd: home,
    detached: true,
    env: {PATH: process.env.PATH ?? ''},
    stdio: ['pipe', 'pipe', 'ignore'],
  })
  const {stop} = attachSupervisor(supervisor)
  return {
    nodes: settings.map(({node, ports}, i) =>
      attachBroker({
        ...{
          version,
          node,
          username: defaultUsername,
          password: defaultPassword,
          directory: home,
          tools: nodeTools[i] as CliTools,
        },
        url: `http://127.0.0.1:${ports.management}`,
        amqpPort: ports.amqp,
        managementPort: ports.management,
        amqpUrl: `amqp://${defaultUsername}:${defaultPassword}@127.0.0.1:${ports.amqp}`,
      }),
    ),
    bin: join(home, 'bin'),
    workDirectory: join(home, 'work'),
    stop,
  }
}
