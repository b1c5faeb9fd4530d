import {writeFileSync} from 'node:fs'
import type {TestProject} from 'vitest/node'
import {type BrokerInfo, startBroker} from './index.js'
import {NoInstallation} from './locate.js'
import {isFromConda, isOf, type Release} from './releases.js'
import {serveResidents} from './resident_server.js'

declare module 'vitest' {
  export interface ProvidedContext {
    release: Release
    broker: BrokerInfo
    /** the URL of the residents of the broker */
    residents: string
  }
}

async function start(release: Release) {
  // Stale counts are the hazard that the safety tests are about.
  const broker = await startBroker({release, hasDefaultIntervals: isFromConda(release)})
  if (isOf(release, broker.release)) return broker
  await broker.stop()
  throw new NoInstallation(`No RabbitMQ ${release} to start: the one of this machine is ${broker.release}.`)
}

/**
 * Starts the broker that the test files of a project share. They connect with `connect(inject('broker'))`.
 *
 * @throws NoInstallation if the release cannot be installed; the reason is also written to the file that scripts/test.js
 *   names
 */
export default async function setup(project: TestProject) {
  try {
    const {rabbitmqctl, tool, died, stop, ...info} = await start(project.getProvidedContext().release)
    const {url, close} = await serveResidents(info)
    project.provide('broker', info)
    project.provide('residents', url)
    return async () => {
      await close()
      await stop()
    }
  } catch (error) {
    const {RMQCTL_TEST_MISSING: file} = process.env
    if (error instanceof NoInstallation && file) writeFileSync(file, error.message)
    throw error
  }
}
