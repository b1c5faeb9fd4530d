import type {TestProject} from 'vitest/node'

import {type BrokerInfo, startBroker} from './index.js'
import type {Release} from './releases.js'

declare module 'vitest' {
  export interface ProvidedContext {
    /** the version under test */
    release: Release
    /** the broker of `npm test`; missing in the matrix */
    broker?: BrokerInfo
    /** whether statistics refresh at RabbitMQ's default interval */
    hasDefaultIntervals?: boolean
  }
}

/** Starts the broker of `npm test`, with whichever version this machine has or can download. */
export default async function setup(project: TestProject) {
  const {rabbitmqctl, tool, died, stop, ...info} = await startBroker()
  project.provide('broker', info)
  project.provide('release', info.release)
  return stop
}
