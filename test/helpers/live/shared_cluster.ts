import {inject} from 'vitest'

import {type Broker, type Cluster, startCluster} from '../broker/index.ts'

let cluster: Promise<Cluster> | undefined

/**
 * Returns the three-node cluster shared by all test files of a version. It starts on the first call and stops when the
 * process exits. Each file must leave it without queues and with all nodes running.
 *
 * @returns the nodes, and a function that waits until every node accepts clients and sees its peers
 */
export async function getSharedCluster() {
  cluster ??= startCluster({version: inject('version'), size: 3})
  const {nodes, restart} = await cluster
  return {nodes: nodes as [Broker, Broker, Broker], waitForAllNodes: () => restart()}
}
