import {randomInt} from 'node:crypto'
import {createSocket} from 'node:dgram'
import {once} from 'node:events'
import {type AddressInfo, createServer, type Server} from 'node:net'

import type {NodePorts} from './plan.ts'

/**
 * This range is below the ephemeral ports, which the system could assign to another test before the node binds them.
 */
const [minPort, maxPort] = [16_000, 32_000]

/**
 * Also binds the UDP port of the same number, until this process exits. That keeps other tests from choosing the TCP port
 * while its node is down.
 */
async function reservePort(): Promise<Server> {
  const port = randomInt(minPort, maxPort)
  const lock = createSocket('udp4').unref()
  try {
    await once(lock.bind(port, '127.0.0.1'), 'listening')
    const server = createServer().listen(port, '127.0.0.1')
    await once(server, 'listening')
    return server
  } catch (error) {
    lock.close()
    if (!['EADDRINUSE', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
    return reservePort()
  }
}

/** Finds distinct, currently free ports for each node of a cluster. Another program may still take one. */
export async function findFreePorts(size: number): Promise<NodePorts[]> {
  const names = ['amqp', 'management', 'stream', 'distribution'] as const
  const servers = await Promise.all(Array.from({length: names.length * size + 1}, reservePort))
  const [epmd = 0, ...ports] = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return Array.from({length: size}, () => {
    const nodePorts = Object.fromEntries(names.map((name) => [name, ports.pop()]))
    return {...nodePorts, epmd} as NodePorts
  })
}
