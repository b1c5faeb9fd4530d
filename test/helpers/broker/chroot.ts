import {existsSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {installOnce} from './cache.js'
import {assertPrograms, type Machine, outputOf, run, type Say, SourceUnavailable} from './machine.js'
import {debianLayout, native} from './native.js'
import type {Installation, Words} from './plan.js'

// Files in /tmp have the same path inside, such as the data folder of a broker.
const enter = `
set -e
mount -t proc proc "$0/proc"
mount --bind /dev "$0/dev"
[ -e "$0/etc/hosts" ] || touch "$0/etc/hosts"
mount --bind /etc/hosts "$0/etc/hosts"
mkdir -p "$0$1"
mount --bind "$1" "$0$1"
shift
exec chroot "$0" "$@"`

/** Runs a program in its own mount namespace, so that its mounts end with it. */
const unshared = (...words: string[]): Words => ['unshare', '--mount', ...words]

const treeOf = (suite: string, machine: Machine) => join(machine.cache, `debian-${suite}`)

function assertCanEnter(machine: Machine) {
  if (!machine.isRoot) throw new SourceUnavailable('a Debian tree needs root')
  assertPrograms(machine, 'unshare', 'chroot')
  if (outputOf(machine, unshared('mount', '--bind', '/dev', '/dev')) === undefined)
    throw new SourceUnavailable('this machine does not let root mount')
}

/**
 * Installs a Debian suite with its RabbitMQ in the user's cache, if it is missing. Only `npm run test:setup` does this.
 *
 * @throws SourceUnavailable
 */
export function createDebianTree(suite: string, say: Say, machine: Machine) {
  installOnce(treeOf(suite, machine), (directory) => {
    assertCanEnter(machine)
    assertPrograms(machine, 'debootstrap')
    say(`Installing Debian ${suite} with RabbitMQ in ${treeOf(suite, machine)} (80 MB to download, 300 MB on disk) …`)
    const words = unshared('debootstrap', '--variant=minbase', '--include=rabbitmq-server', suite, directory)
    run(machine, words, {name: 'debootstrap'})
    rmSync(join(directory, 'var/cache/apt/archives'), {recursive: true, force: true})
  })
}

/**
 * Finds the RabbitMQ in a tree that `createDebianTree` has made.
 *
 * @throws SourceUnavailable
 */
export function debianTree(suite: string, machine: Machine): Installation {
  const tree = treeOf(suite, machine)
  if (!existsSync(tree)) throw new SourceUnavailable(`there is no tree of Debian ${suite}`)
  assertCanEnter(machine)
  const {version, bin, env} = debianLayout(tree)
  return {...native(bin, machine.path, unshared('sh', '-c', enter, tree, tmpdir()), env), version}
}
