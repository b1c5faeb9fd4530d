import {existsSync, rmSync} from 'node:fs'
import {homedir} from 'node:os'
import {delimiter, join} from 'node:path'

import {installOnce} from './cache.js'
import {assertPrograms, type Machine, run, type Say} from './machine.js'
import {native} from './native.js'
import type {Installation} from './plan.js'
import type {Release} from './releases.js'

/**
 * Installs a package of conda-forge, such as `nodejs=24`, in `env` below a directory.
 *
 * @throws SourceUnavailable
 */
export function createEnvironment(machine: Machine, directory: string, spec: string) {
  const root = join(directory, 'root')
  const places = ['--root-prefix', root, '--prefix', join(directory, 'env')]
  // micromamba writes to ~/.conda and ~/.mamba. It gets another home, but the user's settings, such as a proxy.
  const files = {CONDARC: join(homedir(), '.condarc'), MAMBARC: join(homedir(), '.mambarc')}
  const settings = Object.entries(files).filter(([name, file]) => !process.env[name] && existsSync(file))
  const env = {HOME: root, ...Object.fromEntries(settings)}
  run(machine, ['micromamba', 'create', '--yes', ...places, '--override-channels', '-c', 'conda-forge', spec], {env})
  rmSync(root, {recursive: true, force: true})
}

/**
 * Installs conda-forge's build of a version in the user's cache, if it is missing.
 *
 * @throws SourceUnavailable
 */
export function condaForge(release: Release, say: Say, machine: Machine): Installation {
  const entry = join(machine.cache, `conda-forge-rabbitmq-${release}`)
  installOnce(entry, (directory) => {
    assertPrograms(machine, 'micromamba')
    say(`Downloading RabbitMQ ${release} from conda-forge to ${entry} …`)
    createEnvironment(machine, directory, `rabbitmq-server=${release}`)
  })
  return native(join(entry, 'env/lib/rabbitmq/sbin'), [join(entry, 'env/bin'), machine.path].join(delimiter))
}
