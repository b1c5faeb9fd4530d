import {lookup} from 'node:dns/promises'
import {connect, isIP} from 'node:net'
import {getHost, getPort} from '../../../config/urls.ts'

import {type ConnectivityResult, failedResult, okResult, warningResult} from './check_results.ts'

export interface SocketAddress {
  /** A hostname or an IP address. IPv6 addresses have no brackets. */
  host: string
  port: number
}

/** Returns the host and port of an HTTP or HTTPS URL, with the default port of the scheme if it has none. */
export const toSocketAddress = (url: URL): SocketAddress => ({host: getHost(url), port: getPort(url)})

/** Resolves a host, and returns the check result with the addresses. There are no addresses if the check fails. */
export async function checkDns(host: string): Promise<{result: ConnectivityResult; addresses: string[]}> {
  if (isIP(host)) return {result: okResult('dns', `${host} is an IP address`), addresses: [host]}
  try {
    const records = await lookup(host, {all: true})
    const addresses = [...new Set(records.map(({address}) => address))]
    return {result: okResult('dns', `${host} resolves to ${addresses.join(', ')}`), addresses}
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException
    const advice = 'check the name and the DNS settings of this machine'
    return {result: failedResult('dns', `${host} cannot be resolved (${code})`, advice), addresses: []}
  }
}

/** Connects to each address. Fails if none accepts the connection, and warns if only some do. */
export async function checkTcp(
  port: number,
  addresses: readonly string[],
  timeoutMs: number,
): Promise<ConnectivityResult> {
  const errors = await Promise.all(addresses.map((address) => probePort({host: address, port}, timeoutMs)))
  const unreachable = errors.flatMap((error, index) => (error ? `${addresses[index]} (${error.code ?? 'failed'})` : []))
  if (unreachable.length === 0) return okResult('tcp', `port ${port} accepts connections`)
  const detail = `port ${port} does not accept connections at ${unreachable.join(', ')}`
  if (unreachable.length < addresses.length)
    return warningResult('tcp', detail, 'remove these DNS records, or make the server listen on them')
  const advice = errors.every((error) => error?.code === 'ECONNREFUSED')
    ? 'check that the broker is running, that the rabbitmq_management plugin is enabled, and that this is the port of the management API'
    : 'check the network and any firewalls'
  return failedResult('tcp', detail, advice)
}

/** Returns `undefined` if the port accepts a connection, otherwise the error, whose code may be `timeout`. */
function probePort(address: SocketAddress, timeoutMs: number): Promise<NodeJS.ErrnoException | undefined> {
  return new Promise((resolve) => {
    const socket = connect(address)
    const finish = (error?: NodeJS.ErrnoException) => {
      clearTimeout(timer)
      socket.destroy()
      resolve(error)
    }
    const timer = setTimeout(() => finish(Object.assign(new Error('timeout'), {code: 'timeout'})), timeoutMs)
    socket.once('connect', () => finish())
    socket.once('error', finish)
  })
}

/** Resolves a hostname to its distinct addresses of one family. Returns an empty array if it does not resolve. */
export async function lookUpAddresses(hostname: string, family: 4 | 6): Promise<string[]> {
  if (hostname === '') return []
  const records = await lookup(hostname, {all: true, family}).catch(() => [])
  return [...new Set(records.map(({address}) => address))]
}

/** Connects to each port in turn, within `timeoutMs` in total, and returns those that cannot be reached. */
export async function findUnreachablePorts(
  host: string,
  ports: readonly number[],
  timeoutMs: number,
  log: (line: string) => void,
): Promise<number[]> {
  const failures: number[] = []
  for (const port of ports) {
    const address = `${host}:${port}`
    log(`Will connect to ${address}`)
    const error = await probePort({host, port}, timeoutMs / (ports.length + 1))
    if (!error) continue
    log(`Error connecting to ${address}: ${toErlangReason(error)}`)
    failures.push(port)
  }
  return failures
}

/** Returns Erlang's name for an error. If the host has several addresses, uses the error of the first one. */
function toErlangReason(error: NodeJS.ErrnoException): string {
  const [first = error] = error instanceof AggregateError ? error.errors : []
  return erlangReasons[first.code] ?? first.code?.toLowerCase() ?? first.message
}

/** Erlang's names for Node.js error codes, where they differ by more than case. */
const erlangReasons: Readonly<Record<string, string>> = {ENOTFOUND: 'nxdomain', EAI_AGAIN: 'nxdomain'}
