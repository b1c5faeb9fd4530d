import {inject} from 'vitest'

import {type Broker, connect, startBroker} from '../broker/index.js'

async function open(): Promise<Broker> {
  const running = inject('broker')
  if (running) return connect(running)
  return startBroker({release: inject('release'), hasDefaultIntervals: inject('hasDefaultIntervals') ?? false})
}

/**
 * The single node that test files share. `npm test` starts one for all workers, so the files of test/integration/ use it at
 * the same time. In the matrix each worker starts its own, which ends with the worker.
 */
export const broker: Broker = {...(await open()), isShared: true}
