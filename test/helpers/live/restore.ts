import {expect} from 'vitest'
import {callApi} from '../broker/api.ts'
import type {Broker} from '../broker/index.ts'
import {asRmqctl, runRmqctl} from './tools.ts'

/** Expects that the broker exports the same after `vhosts` have been deleted, and restored from its export. */
export async function expectToRestore(broker: Broker, vhosts: readonly string[]): Promise<void> {
  const exportAll = async () => (await runRmqctl(broker, ['export_definitions', '-'], asRmqctl)).stdout
  const segments = vhosts.map(encodeURIComponent)
  // The API grants the importing user permissions in a new virtual host, which the file must lack to show that.
  for (const segment of segments) await callApi(broker, 'DELETE', `/permissions/${segment}/guest`)
  const backup = await exportAll()
  for (const segment of segments) await callApi(broker, 'DELETE', `/vhosts/${segment}`)
  expect(await runRmqctl(broker, ['import_definitions'], {...asRmqctl, stdin: backup})).toMatchObject({exitCode: 0})
  expect(JSON.parse(await exportAll())).toEqual(JSON.parse(backup))
}
