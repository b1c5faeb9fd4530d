import {join} from 'node:path'

import {installOnce} from './broker/cache.js'
import {createEnvironment} from './broker/conda.js'
import {run, thisMachine, which} from './broker/machine.js'

const machine = thisMachine()
const cache = join(machine.cache, 'nodes')

/** Finds the Node.js of a major version: the one that runs this, or conda-forge's. Without micromamba, npm's. */
export function nodeOf(major: number): string {
  if (process.version.startsWith(`v${major}.`)) return process.execPath
  if (!which('micromamba', machine)) return portableNodeOf(major)
  const entry = join(cache, `conda-forge-${major}`)
  installOnce(entry, (directory) => createEnvironment(machine, directory, `nodejs=${major}`))
  return join(entry, 'env/bin/node')
}

/**
 * Finds a Node.js that is a single file, in an npm package. That of conda-forge needs the libraries beside it, and starts
 * about 100 ms later, so it serves neither for an executable nor for measuring.
 *
 * @param arch the processor that it is for, such as `arm64`
 */
export function portableNodeOf(major: number, arch: string = process.arch): string {
  const name = `node-${process.platform === 'win32' ? 'win' : process.platform}-${arch}`
  const entry = join(cache, `${name}-${major}`)
  // npm refuses a package for another processor without --force.
  const options = ['--no-audit', '--no-fund', '--ignore-scripts', '--force']
  installOnce(entry, (directory) =>
    run(machine, ['npm', 'install', '--prefix', directory, `${name}@${major}`, ...options]),
  )
  return join(entry, `node_modules/${name}/bin/node`)
}
