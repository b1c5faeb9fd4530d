import {type ChildProcess, execFileSync, spawn} from 'node:child_process'
import {once} from 'node:events'
import {copyFileSync, existsSync, mkdirSync, mkdtempSync} from 'node:fs'
import {type AddressInfo, createServer, type Socket} from 'node:net'
import {join} from 'node:path'
import {fileURLToPath} from 'node:url'

import {attachBroker, type BrokerInfo, type CommandOutcome} from './index.ts'

const erlangSource = fileURLToPath(new URL('persistent_cli.erl', import.meta.url))
const commandTimeoutMs = 100_000
/** One scheduler of each kind, without busy-waiting, because many Erlang runtimes share few CPUs. */
const minimalSchedulerFlags = '+S 1:1 +SDcpu 1:1 +SDio 1 +A 1 +sbwt none +sbwtdcpu none +sbwtdio none'
/** A process is replaced after this many commands, so that leaked memory does not accumulate. */
const maxCommandCount = 1000

/** An Erlang runtime that runs one of RabbitMQ's CLI tools repeatedly; see persistent_cli.erl. */
interface PersistentCli {
  child: ChildProcess
  socket: Socket
  packets: AsyncIterator<Buffer>
  commandCount: number
}

/** Splits a stream into length-prefixed packets. */
async function* readPackets(socket: Socket): AsyncGenerator<Buffer> {
  let buffered = Buffer.alloc(0)
  for await (const chunk of socket) {
    buffered = Buffer.concat([buffered, chunk])
    while (buffered.length >= 4 && buffered.length >= 4 + buffered.readUInt32BE()) {
      const packetEnd = 4 + buffered.readUInt32BE()
      yield buffered.subarray(4, packetEnd)
      buffered = buffered.subarray(packetEnd)
    }
  }
}

function encodePacket(text: string) {
  const body = Buffer.from(text)
  const length = Buffer.alloc(4)
  length.writeUInt32BE(body.length)
  return Buffer.concat([length, body])
}

function decodeOutcome(response: Buffer): CommandOutcome {
  const stdoutEnd = 8 + response.readUInt32BE(4)
  const [stdout, stderr] = [response.subarray(8, stdoutEnd), response.subarray(stdoutEnd)].map(String) as [
    string,
    string,
  ]
  return {exitCode: response.readUInt32BE(), stdout, stderr}
}

/** Compiles persistent_cli.erl, once per broker and test process, and returns the output directory. */
function compileModule({directory, tools: {prefix, env}}: BrokerInfo) {
  const moduleDirectory = join(directory, `persistent-cli-${process.pid}`)
  if (existsSync(join(moduleDirectory, 'persistent_cli.beam'))) return moduleDirectory
  mkdirSync(moduleDirectory, {recursive: true})
  copyFileSync(erlangSource, join(moduleDirectory, 'persistent_cli.erl'))
  const [command, ...prefixArgs] = prefix
  execFileSync(command, [...prefixArgs, 'erlc', '-o', moduleDirectory, join(moduleDirectory, 'persistent_cli.erl')], {
    env,
  })
  return moduleDirectory
}

async function startCli(broker: BrokerInfo, name: string): Promise<PersistentCli> {
  const moduleDirectory = compileModule(broker)
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const {port} = server.address() as AddressInfo
  const {prefix, bin, env} = broker.tools
  const [command, ...prefixArgs] = prefix
  // Erlang reads these flags before those of the tool's script.
  const flags = `${minimalSchedulerFlags} -pa ${moduleDirectory} -run persistent_cli start ${port} ${mkdtempSync(join(moduleDirectory, 'x'))}`
  const args = [...prefixArgs, `ERL_AFLAGS=${flags}`, join(bin, name)]
  const child = spawn(command, args, {env, stdio: ['ignore', 'ignore', 'inherit'], detached: true})
  const [socket] = await Promise.race([
    once(server, 'connection'),
    once(child, 'exit').then(() => Promise.reject(new Error(`${name} exited before it was ready`))),
  ])
  server.close()
  return {child, socket, packets: readPackets(socket), commandCount: 0}
}

/**
 * Runs RabbitMQ's CLI tools in persistent processes, one per tool and broker. Each process runs one command at a time.
 */
export class PersistentCliPool {
  readonly #processes = new Map<string, Promise<PersistentCli>>()
  readonly #lastRuns = new Map<string, Promise<unknown>>()

  /** @throws Error if the command takes longer than 100 seconds, or the Erlang runtime exits */
  run(broker: BrokerInfo, name: string, args: string[]): Promise<CommandOutcome> {
    // An Erlang runtime in a container could not connect to this process.
    if (!broker.tools.isLocal) return attachBroker(broker).tool(name, args)
    const key = `${name} ${broker.node}`
    const outcome = (this.#lastRuns.get(key) ?? Promise.resolve()).then(() => this.#run(key, broker, name, args))
    this.#lastRuns.set(
      key,
      outcome.catch(() => {}),
    )
    return outcome
  }

  async #run(key: string, broker: BrokerInfo, name: string, args: string[]): Promise<CommandOutcome> {
    const cli = await this.#acquire(key, broker, name)
    const {child, socket, packets} = cli
    cli.commandCount += 1
    const killTimer = setTimeout(() => killProcessGroup(child), commandTimeoutMs)
    socket.write(encodePacket(args.map((arg) => `${arg}\0`).join('')))
    const {value} = await packets
      .next()
      .catch(() => ({value: undefined}))
      .finally(() => clearTimeout(killTimer))
    if (value) return decodeOutcome(value)
    this.#processes.delete(key)
    throw new Error(`${name} exited or timed out: ${args.join(' ')}`)
  }

  async #acquire(key: string, broker: BrokerInfo, name: string): Promise<PersistentCli> {
    const current = await this.#processes.get(key)
    if (current && current.commandCount < maxCommandCount) return current
    if (current) await stopCli(current)
    const next = startCli(broker, name)
    this.#processes.set(key, next)
    next.catch(() => this.#processes.delete(key))
    return next
  }

  async close() {
    const processes = await Promise.all(this.#processes.values())
    this.#processes.clear()
    await Promise.all(processes.map(stopCli))
  }
}

async function stopCli({child, socket}: PersistentCli) {
  const exited = child.exitCode === null && child.signalCode === null ? once(child, 'exit') : undefined
  socket.destroy()
  await exited
}

const killProcessGroup = (child: ChildProcess) => child.pid && process.kill(-child.pid, 'SIGKILL')
