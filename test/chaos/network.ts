import {execFileSync} from 'node:child_process'
import {networkInterfaces} from 'node:os'
import {nodeSourceAddress} from '../helpers/broker/native.ts'

const ip = (command: string) => execFileSync('ip', command.split(' '))

/** The rules that isolate a node come before this one, and each node has a priority of its own. */
const localPriority = 100

/**
 * Prepares the new network namespace that this process runs in. The namespace ends with its last process.
 *
 * @throws Error if an interface is up, as in the namespace of the host
 */
export function setUpNamespace(): void {
  if (Object.keys(networkInterfaces()).length > 0)
    throw new Error('The chaos suite needs a network namespace of its own: start it with npm run test:chaos')
  ip('link set lo up')
  // The rule for local addresses comes first by default, so no other rule would apply to them.
  ip(`rule add priority ${localPriority} lookup local`)
  ip('rule del priority 0')
}

/**
 * Discards all packets of Erlang distribution between one node and its peers. Clients still reach every node.
 *
 * @param distributionPorts of all nodes, by index
 * @returns a function that ends the partition
 */
export function isolate(node: number, distributionPorts: readonly number[]): () => void {
  const selectConnection = (from: number, to: number) => {
    const address = nodeSourceAddress(from)
    return [`from ${address} dport ${distributionPorts[to]}`, `to ${address} sport ${distributionPorts[to]}`]
  }
  const peers = [...distributionPorts.keys()].filter((peer) => peer !== node)
  const rules = peers
    .flatMap((peer) => [...selectConnection(node, peer), ...selectConnection(peer, node)])
    .map((selector) => `priority ${node + 1} ${selector} blackhole`)
  for (const rule of rules) ip(`rule add ${rule}`)
  return () => {
    for (const rule of rules) ip(`rule del ${rule}`)
  }
}
