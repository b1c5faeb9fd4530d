import {join} from 'node:path'

import {installOnce} from './broker/cache.js'
import {createCondaEnvironment} from './broker/conda.js'
import {assertPrograms, detectMachine} from './broker/machine.js'

const machine = detectMachine()

/**
 * Returns the path of a Node.js of a major version: the one in `RMQCTL_TEST_NODEJS_<major>`, the running one, or
 * conda-forge's build.
 *
 * @throws SourceUnavailable if it must be downloaded and cannot be
 */
export function locateNodejs(major: number): string {
  const configuredPath = process.env[`RMQCTL_TEST_NODEJS_${major}`]
  if (configuredPath) return configuredPath
  if (process.version.startsWith(`v${major}.`)) return process.execPath
  const entry = join(machine.cacheDirectory, `nodes/conda-forge-${major}`)
  installOnce(entry, (directory) => {
    assertPrograms(machine, 'micromamba')
    createCondaEnvironment(machine, directory, `nodejs=${major}`)
  })
  return join(entry, 'env/bin/node')
}
