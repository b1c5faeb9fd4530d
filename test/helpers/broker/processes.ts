import {readdirSync, readFileSync, readlinkSync} from 'node:fs'

/** A process may exit while /proc is being read. */
function tryRead<T>(read: () => T, fallback: T) {
  try {
    return read()
  } catch {
    return fallback
  }
}

const usesDirectory = (pid: number, directory: string) =>
  ['cmdline', 'environ'].some((file) =>
    tryRead(() => readFileSync(`/proc/${pid}/${file}`, 'latin1'), '').includes(directory),
  ) || tryRead(() => readlinkSync(`/proc/${pid}/cwd`), '').startsWith(directory)

const listOtherProcesses = () =>
  readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 0 && pid !== process.pid)

const readProcFile = (pid: number, file: string) => tryRead(() => readFileSync(`/proc/${pid}/${file}`, 'utf8'), '')

/** Returns the PIDs of all processes, except this one, that use a data directory. */
export const findProcesses = (directory: string) => listOtherProcesses().filter((pid) => usesDirectory(pid, directory))

/**
 * Returns the PIDs of the live processes that were started with an environment variable. Give a command a unique value to
 * find what it left behind, including orphans.
 */
export const findMarkedProcesses = (name: string, value: string) =>
  listOtherProcesses().filter((pid) => readProcFile(pid, 'environ').split('\0').includes(`${name}=${value}`))

/** Returns the PIDs of the children of a process, and of their descendants. */
export const findDescendants = (parent: number): number[] =>
  listOtherProcesses()
    .filter((pid) => readProcFile(pid, 'status').includes(`\nPPid:\t${parent}\n`))
    .flatMap((pid) => [pid, ...findDescendants(pid)])

interface Listener {
  address: string
  port: number
}

/** Lists the listening sockets of the processes. Addresses are in the hexadecimal format of /proc. */
export function findListeners(pids: number[]): Listener[] {
  const descriptors = pids.flatMap((pid) =>
    tryRead(() => readdirSync(`/proc/${pid}/fd`), []).map((fd) => `/proc/${pid}/fd/${fd}`),
  )
  const sockets = new Set(descriptors.map((file) => tryRead(() => readlinkSync(file), '')))
  const socketTables = ['/proc/net/tcp', '/proc/net/tcp6'].map((file) => tryRead(() => readFileSync(file, 'utf8'), ''))
  return socketTables
    .flatMap((text) => text.trim().split('\n').slice(1))
    .map((line) => line.trim().split(/\s+/))
    .filter(([, , , state, , , , , , inode]) => state === '0A' && sockets.has(`socket:[${inode}]`))
    .map(([, localAddress = '']) => {
      const [address = '', port = ''] = localAddress.split(':')
      return {address, port: Number.parseInt(port, 16)}
    })
}

const loopbackAddresses = ['0100007F', '00000000000000000000000001000000', '0000000000000000FFFF00000100007F']

export const isLoopback = ({address}: Listener) => loopbackAddresses.includes(address)
