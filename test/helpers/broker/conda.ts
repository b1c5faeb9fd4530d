import {existsSync, mkdirSync} from 'node:fs'
import {delimiter, join} from 'node:path'
import {type Machine, run, type Say, which} from './machine.js'
import {native} from './native.js'
import type {Installation} from './plan.js'
import type {Release} from './releases.js'

// A conda environment contains its own path, so it cannot be renamed when it is complete. A file marks that instead.
const install = `
set -e
[ ! -e "$0/complete" ] || exit 0
rm -rf "$0"
micromamba create --yes --quiet --root-prefix "$0/root" --prefix "$0/env" --override-channels -c conda-forge "$1"
rm -rf "$0/root"
touch "$0/complete"`

/**
 * Installs conda-forge's build of a version in the user's cache, if it is missing.
 *
 * @returns the installation, or the reason why there is none
 */
export function condaForge(release: Release, say: Say, machine: Machine): Installation | string {
  const directory = join(machine.cache, `conda-forge-rabbitmq-${release}`)
  if (!existsSync(join(directory, 'complete'))) {
    for (const tool of ['micromamba', 'flock']) if (!which(tool, machine)) return `there is no ${tool}`
    say(`Installing RabbitMQ ${release} from conda-forge in ${directory}.`)
    mkdirSync(machine.cache, {recursive: true})
    if (!run(machine, 'flock', `${directory}.lock`, 'sh', '-c', install, directory, `rabbitmq-server=${release}`))
      return `micromamba could not install rabbitmq-server=${release}`
  }
  return native(join(directory, 'env/lib/rabbitmq/sbin'), [join(directory, 'env/bin'), machine.path].join(delimiter))
}
