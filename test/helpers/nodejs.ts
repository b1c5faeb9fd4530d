import {join} from 'node:path'

import {installOnce} from './broker/cache.js'
import {createCondaEnvironment} from './broker/conda.js'
import {detectMachine, runProgram, which} from './broker/machine.js'

const machine = detectMachine()
const cacheDirectory = join(machine.cacheDirectory, 'nodes')

/**
 * Returns the path of a Node.js of a major version: the running one, or else conda-forge's build, or npm's if
 * micromamba is missing.
 */
export function locateNodejs(major: number): string {
  if (process.version.startsWith(`v${major}.`)) return process.execPath
  if (!which('micromamba', machine)) return portableNodeOf(major)
  const entry = join(cacheDirectory, `conda-forge-${major}`)
  installOnce(entry, (directory) => createCondaEnvironment(machine, directory, `nodejs=${major}`))
  return join(entry, 'env/bin/node')
}

/**
 * Returns the path of a self-contained Node.js binary from a third-party npm package, for tests and benchmarks only.
 * conda-forge's build needs its shared libraries and starts about 100 ms slower, so it suits neither standalone
 * executables nor benchmarks.
 */
export function portableNodeOf(major: number): string {
  const name = `node-${process.platform === 'win32' ? 'win' : process.platform}-${process.arch}`
  const entry = join(cacheDirectory, `${name}-${major}`)
  const flags = ['--no-audit', '--no-fund', '--ignore-scripts']
  installOnce(entry, (directory) =>
    runProgram(machine, ['npm', 'install', '--prefix', directory, `${name}@${major}`, ...flags]),
  )
  return join(entry, `node_modules/${name}/bin/node`)
}
