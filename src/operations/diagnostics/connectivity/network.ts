import {lookup} from 'node:dns/promises'
import {connect, isIP} from 'node:net'

import {failed, ok, type Verdict, warning} from './check_results.js'

export interface Address {
  /** An IPv6 address is written without brackets. */
  host: string
  port: number
}

export function addressOf({hostname, port, protocol}: URL): Address {
  return {host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || (protocol === 'https:' ? 443 : 80))}
}

export async function resolveName({host}: Address): Promise<{verdict: Verdict; addresses: string[]}> {
  if (isIP(host)) return {verdict: ok('name', `${host} is an address`), addresses: [host]}
  try {
    const found = await lookup(host, {all: true})
    const addresses = [...new Set(found.map(({address}) => address))]
    return {verdict: ok('name', `${host} resolves to ${addresses.join(', ')}`), addresses}
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException
    const next = 'check the name and the DNS settings of this machine'
    return {verdict: failed('name', `${host} cannot be resolved (${code})`, next), addresses: []}
  }
}

/** One reachable address is enough. */
export async function reach({port}: Address, addresses: readonly string[], limitMs: number): Promise<Verdict> {
  const errors = await Promise.all(addresses.map((address) => tryToConnect({host: address, port}, limitMs)))
  const troubles = errors.map((error) => error && (error.code ?? 'failed'))
  const broken = addresses.flatMap((address, index) => (troubles[index] ? [`${address} (${troubles[index]})`] : []))
  if (broken.length === 0) return ok('tcp', `port ${port} accepts connections`)
  const detail = `port ${port} does not accept connections at ${broken.join(', ')}`
  if (broken.length < addresses.length)
    return warning('tcp', detail, 'remove these addresses from the name, or make the server listen on them')
  const isRefused = troubles.every((trouble) => trouble === 'ECONNREFUSED')
  return failed(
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
 * @returns the error if that fails; its code is `timeout` if it took too long
 */
export function tryToConnect(place: Address, limitMs: number): Promise<NodeJS.ErrnoException | undefined> {
  return new Promise((resolve) => {
    const socket = connect(place)
    const end = (error?: NodeJS.ErrnoException) => {
      clearTimeout(limit)
      socket.destroy()
      resolve(error)
    }
    const limit = setTimeout(() => end(Object.assign(new Error('timeout'), {code: 'timeout'})), limitMs)
    socket.once('connect', () => end())
    socket.once('error', end)
  })
}
