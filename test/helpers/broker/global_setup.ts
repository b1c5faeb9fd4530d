import type {TestProject} from 'vitest/node'

import {type BrokerInfo, startBroker} from './index.ts'
import {locateInstallationOrExit} from './locate.ts'
import type {BrokerVersion} from './versions.ts'

declare module 'vitest' {
  export interface ProvidedContext {
    /** The RabbitMQ version under test. */
    version: BrokerVersion
    /** The shared broker of `npm test`; `undefined` in the matrix. */
    broker?: BrokerInfo
    /** Whether statistics refresh at RabbitMQ's default interval. */
    hasDefaultIntervals?: boolean
  }
}

/**
 * Aborts the run before the first test if the project's RabbitMQ version is unavailable. For a project without a
 * version, as in `npm test`, it starts a broker of whichever version is installed or can be downloaded.
 */
export default async function setup(project: TestProject) {
  const {version}: {version?: BrokerVersion} = project.getProvidedContext()
  const installation = locateInstallationOrExit(version)
  if (version) return
  console.error(`Starting RabbitMQ ${installation.version} …`)
  const {rabbitmqctl, tool, exited, stop, ...info} = await startBroker({installation})
  project.provide('broker', info)
  project.provide('version', info.version)
  return stop
}
