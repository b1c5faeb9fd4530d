import {inject} from 'vitest'

import {type Broker, connect} from '../broker/index.js'
import {startNode} from './own_brokers.js'

async function open(): Promise<Broker> {
  const running = inject('broker')
  if (running) return connect(running)
  return startNode()
}

/**
 * The single node that test files share. `npm test` starts one for all workers, so the files of test/integration/ use it at
 * the same time. In the matrix each worker starts its own, which ends with the worker.
 */
export const broker: Broker = {...(await open()), isShared: true}
