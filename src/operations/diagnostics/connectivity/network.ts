import {lookup} from 'node:dns/promises'
import {connect, isIP} from 'node:net'

import {type ConnectivityCheckResult, failedResult, okResult, warningResult} from './check_results.js'

export interface SocketAddress {
  /** A hostname or an IP address. IPv6 addresses have no brackets. */
  host: string
  port: number
}

/** Returns the host and port of an HTTP or HTTPS URL, with the default port of the scheme if it has none. */
export function toSocketAddress({hostname, port, protocol}: URL): SocketAddress {
  return {host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || (protocol === 'https:' ? 443 : 80))}
}

/** Resolves a host, and returns the check result with the addresses. There are no addresses if the check fails. */
export async function checkDns({
  host,
}: SocketAddress): Promise<{verdict: ConnectivityCheckResult; addresses: string[]}> {
  if (isIP(host)) return {verdict: okResult('name', `${host} is an address`), addresses: [host]}
  try {
    const records = await lookup(host, {all: true})
    const addresses = [...new Set(records.map(({address}) => address))]
    return {verdict: okResult('name', `${host} resolves to ${addresses.join(', ')}`), addresses}
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException
    const advice = 'check the name and the DNS settings of this machine'
    return {verdict: failedResult('name', `${host} cannot be resolved (${code})`, advice), addresses: []}
  }
}

/** Connects to each address. Fails if none accepts the connection, and warns if only some do. */
export async function checkTcp(
  {port}: SocketAddress,
  addresses: readonly string[],
  timeoutMs: number,
): Promise<ConnectivityCheckResult> {
  const errors = await Promise.all(addresses.map((address) => probePort({host: address, port}, timeoutMs)))
  const errorCodes = errors.map((error) => error && (error.code ?? 'failed'))
  const unreachable = addresses.flatMap((address, index) =>
    errorCodes[index] ? [`${address} (${errorCodes[index]})`] : [],
  )
  if (unreachable.length === 0) return okResult('tcp', `port ${port} accepts connections`)
  const detail = `port ${port} does not accept connections at ${unreachable.join(', ')}`
  if (unreachable.length < addresses.length)
    return warningResult('tcp', detail, 'remove these addresses from the name, or make the server listen on them')
  const isRefused = errorCodes.every((code) => code === 'ECONNREFUSED')
  return failedResult(
    'tcp',
    detail,
    isRefused
      ? 'check that the broker is running, that its plugin rabbitmq_management is enabled, and that this is the port of the management API'
      : 'check the network and any firewalls',
  )
}

/**
 * Opens a TCP connection and closes it again.
 *
 * @returns `undefined` on success, otherwise the error, whose code is `timeout` if the attempt timed out
 */
export function probePort(address: SocketAddress, timeoutMs: number): Promise<NodeJS.ErrnoException | undefined> {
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
