import {inject} from 'vitest'

import {type Cluster, type StartedBroker, type StartOptions, startBroker, startCluster} from '../broker/index.ts'

type Options = Omit<StartOptions, 'hasDefaultIntervals'>

/** The project always determines the statistics interval, and provides the default version. */
const withProjectSettings = (options: Options): StartOptions => ({
  version: inject('version'),
  ...options,
  hasDefaultIntervals: inject('hasDefaultIntervals') ?? false,
})

/** Starts a node for a test file that cannot use the shared broker. The file must stop it. */
export const startNode = (options: Options = {}): Promise<StartedBroker> => startBroker(withProjectSettings(options))

/** Like `startNode`, for a cluster, or for a single node that is killed and restarted. */
export const startNodes = (size: number, options: Options = {}): Promise<Cluster> =>
  startCluster({...withProjectSettings(options), size})
