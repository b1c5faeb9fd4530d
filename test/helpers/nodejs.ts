import {join} from 'node:path'

import {installCondaPackages} from './broker/conda.ts'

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
  return join(installCondaPackages(`nodes/conda-forge-${major}`, `nodejs=${major}`), 'bin/node')
}
