import {inject} from 'vitest'

import {attachBroker, type Broker} from '../broker/index.ts'
import {startNode} from './dedicated_brokers.ts'

async function attachOrStart(): Promise<Broker> {
  const info = inject('broker')
  if (info) return attachBroker(info)
  return startNode()
}

/**
 * The single node shared by test files. `npm test` starts one for all workers, so the files of test/integration/ use it
 * concurrently. In the matrix, each worker starts its own, which stops with the worker.
 */
export const broker: Broker = {...(await attachOrStart()), isShared: true}
