import {execFile} from 'node:child_process'
import {existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync} from 'node:fs'
import {join} from 'node:path'
import {promisify} from 'node:util'

import {cacheFolder} from './broker/machine.js'

const cache = join(cacheFolder(), 'nodes')
const run = promisify(execFile)

/** Finds the Node.js of a major release: the one that runs this, or conda-forge's. If micromamba cannot install that, npm's. */
export async function nodeOf(major: number): Promise<string> {
  if (process.version.startsWith(`v${major}.`)) return process.execPath
  return installOnce(`conda-forge-${major}`, 'env/bin/node', async (folder) => {
    // Several processes may do this at the same time, so each has a package cache of its own.
    const places = ['--root-prefix', join(folder, 'root'), '--prefix', join(folder, 'env')]
    await run('micromamba', [
      'create',
      '--yes',
      '--quiet',
      ...places,
      '--override-channels',
      '-c',
      'conda-forge',
      `nodejs=${major}`,
    ])
    rmSync(join(folder, 'root'), {recursive: true, force: true})
  }).catch(() => portableNodeOf(major))
}

/**
 * Finds a Node.js that is a single file, in an npm package. That of conda-forge needs the libraries beside it, and starts
 * about 100 ms later, so it serves neither for an executable nor for measuring.
 *
 * @param arch the processor that it is for, such as `arm64`
 */
export function portableNodeOf(major: number, arch: string = process.arch): Promise<string> {
  const name = `node-${process.platform === 'win32' ? 'win' : process.platform}-${arch}`
  // npm refuses a package for another processor without --force.
  const options = ['--no-audit', '--no-fund', '--ignore-scripts', '--force']
  return installOnce(`${name}-${major}`, `node_modules/${name}/bin/node`, (folder) =>
    run('npm', ['install', '--prefix', folder, `${name}@${major}`, ...options]),
  )
}

/** Returns the path of a program in the cache. A link leads to its folder once that is complete. */
async function installOnce(name: string, file: string, install: (folder: string) => Promise<unknown>): Promise<string> {
  const link = join(cache, name)
  const program = join(link, file)
  if (existsSync(program)) return program
  mkdirSync(cache, {recursive: true})
  const folder = mkdtempSync(`${link}-`)
  try {
    await install(folder)
    symlinkSync(folder, link, 'junction')
  } catch (error) {
    rmSync(folder, {recursive: true, force: true})
    // Another process may have installed it meanwhile.
    if (!existsSync(program)) throw error
  }
  return program
}
