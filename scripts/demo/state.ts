import {existsSync, readFileSync, rmSync} from 'node:fs'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import {fileURLToPath} from 'node:url'
import type {BrokerInfo} from '../../test/helpers/broker/index.ts'

export const root = fileURLToPath(new URL('../..', import.meta.url))
const stateDirectory = join(root, '.demo')

/** The files that describe the demo broker to later commands. */
export const stateFiles = {
  directory: stateDirectory,
  /** The PID of the daemon that runs the broker. */
  pid: join(stateDirectory, 'pid'),
  /** A `BrokerInfo`, written once the broker is ready. */
  broker: join(stateDirectory, 'broker.json'),
  log: join(stateDirectory, 'log'),
  /** An empty config file for rmqctl, because the user's config file may point to other brokers. */
  config: join(stateDirectory, 'config.toml'),
}

export const daemonScript = join(root, 'scripts/demo/daemon.ts')

/** Returns `undefined` if the daemon has exited, even if another program has reused its PID. */
export function findDaemonPid(): number | undefined {
  if (!existsSync(stateFiles.pid)) return undefined
  const pid = Number(readFileSync(stateFiles.pid, 'utf8'))
  return pid > 0 && isDaemon(pid) ? pid : undefined
}

function isDaemon(pid: number) {
  try {
    process.kill(pid, 0)
    return !existsSync('/proc/self/cmdline') || readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(daemonScript)
  } catch {
    return false
  }
}

export function findRunningBroker(): BrokerInfo | undefined {
  return findDaemonPid() !== undefined && existsSync(stateFiles.broker)
    ? JSON.parse(readFileSync(stateFiles.broker, 'utf8'))
    : undefined
}

export const removeStateFiles = () => rmSync(stateDirectory, {recursive: true, force: true})

/** @returns whether the condition became true in time */
export async function waitUntil(condition: () => boolean, timeoutMs: number) {
  for (const deadline = Date.now() + timeoutMs; Date.now() < deadline; await sleep(100)) if (condition()) return true
  return condition()
}
