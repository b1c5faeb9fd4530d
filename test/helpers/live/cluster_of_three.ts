import {inject} from 'vitest'

import {type Broker, type Cluster, startCluster} from '../broker/index.js'

let cluster: Promise<Cluster> | undefined

/**
 * Returns the cluster of three nodes that all test files of a release share. It starts at the first call and ends with the
 * process. Each file must leave it without queues and without stopped nodes.
 *
 * @returns the nodes, and a function that waits until each accepts clients and sees the others
 */
export async function clusterOfThree() {
  cluster ??= startCluster({release: inject('release'), size: 3})
  const {nodes, revive} = await cluster
  return {nodes: nodes as [Broker, Broker, Broker], whole: () => revive()}
}
