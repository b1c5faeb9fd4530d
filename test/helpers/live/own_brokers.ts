import {inject} from 'vitest'

import {type Cluster, type StartedBroker, type StartOptions, startBroker, startCluster} from '../broker/index.js'

type Options = Omit<StartOptions, 'hasDefaultIntervals'>

/** Only the project decides on the statistics interval. Its version is the default. */
const withProjectSettings = (options: Options): StartOptions => ({
  release: inject('release'),
  ...options,
  hasDefaultIntervals: inject('hasDefaultIntervals') ?? false,
})

/** Starts a node for a test file that cannot use the shared broker. The file has to stop it. */
export const startNode = (options: Options = {}): Promise<StartedBroker> => startBroker(withProjectSettings(options))

/** Like `startNode`, for a cluster, or for a single node that is killed and started again. */
export const startNodes = (size: number, options: Options = {}): Promise<Cluster> =>
  startCluster({...withProjectSettings(options), size})
