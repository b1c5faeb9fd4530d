import type {TestProject} from 'vitest/node'

import {type BrokerInfo, startBroker} from './index.js'
import {locateOrExit} from './locate.js'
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

/**
 * Ends the run before its first test if the version of a project is not available. A project without a version, as in
 * `npm test`, gets a running broker of whichever version this machine has or can download.
 */
export default async function setup(project: TestProject) {
  const {release}: {release?: Release} = project.getProvidedContext()
  const installation = locateOrExit(release)
  if (release) return
  console.error(`Starting RabbitMQ ${installation.version} …`)
  const {rabbitmqctl, tool, died, stop, ...info} = await startBroker({installation})
  project.provide('broker', info)
  project.provide('release', info.release)
  return stop
}
