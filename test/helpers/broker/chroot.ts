import {existsSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {installOnce} from './cache.ts'
import {assertPrograms, captureOutput, type Logger, type Machine, runProgram, SourceUnavailable} from './machine.ts'
import {createNativeInstallation, readDebianLayout} from './native.ts'
import type {Argv, Installation} from './plan.ts'

// Files in /tmp, such as a broker's data directory, have the same path inside the chroot.
const chrootScript = `
set -e
mount -t proc proc "$0/proc"
mount --bind /dev "$0/dev"
[ -e "$0/etc/hosts" ] || touch "$0/etc/hosts"
mount --bind /etc/hosts "$0/etc/hosts"
mkdir -p "$0$1"
mount --bind "$1" "$0$1"
shift
exec chroot "$0" "$@"`

/** Wraps a command line in a new mount namespace, so that its mounts are released when it exits. */
const inMountNamespace = (...argv: string[]): Argv => ['unshare', '--mount', ...argv]

/** Returns the start of a command line that runs in a chroot. */
export const inChroot = (chroot: string): Argv => inMountNamespace('sh', '-c', chrootScript, chroot, tmpdir())

export const chrootPath = (suite: string, machine: Machine) => join(machine.cacheDirectory, `debian-${suite}`)

function assertCanChroot(machine: Machine) {
  if (!machine.isRoot) throw new SourceUnavailable('a Debian tree needs root')
  assertPrograms(machine, 'unshare', 'chroot')
  if (captureOutput(machine, inMountNamespace('mount', '--bind', '/dev', '/dev')) === undefined)
    throw new SourceUnavailable('this machine does not let root mount')
}

/**
 * Creates a chroot of a Debian suite with its RabbitMQ package in the user's cache, unless it exists. Only
 * `npm run test:setup` calls this.
 *
 * @throws SourceUnavailable if the user is not root, or a required program is missing or fails
 */
export function createDebianChroot(suite: string, log: Logger, machine: Machine) {
  installOnce(chrootPath(suite, machine), (directory) => {
    assertCanChroot(machine)
    assertPrograms(machine, 'debootstrap')
    log(
      `Installing Debian ${suite} with RabbitMQ in ${chrootPath(suite, machine)} (80 MB to download, 300 MB on disk) …`,
    )
    const argv = inMountNamespace('debootstrap', '--variant=minbase', '--include=rabbitmq-server', suite, directory)
    runProgram(machine, argv, {name: 'debootstrap'})
    rmSync(join(directory, 'var/cache/apt/archives'), {recursive: true, force: true})
  })
}

/**
 * Copies a minimal Debian system with man, three shells and the user `alice`, which is cached on first use. apt can
 * install `rabbitmq-server` in it without a download, and starts no service.
 *
 * @throws SourceUnavailable if the user is not root, or a required program is missing or fails
 */
export function copyFreshDebianRoot(destination: string, machine: Machine) {
  const entry = chrootPath('bookworm-fresh', machine)
  installOnce(entry, (directory) => {
    assertCanChroot(machine)
    assertPrograms(machine, 'debootstrap')
    const options = ['--variant=minbase', '--include=bash-completion,fish,man-db,zsh']
    runProgram(machine, inMountNamespace('debootstrap', ...options, 'bookworm', directory), {name: 'debootstrap'})
    writeFileSync(join(directory, 'usr/sbin/policy-rc.d'), '#!/bin/sh\nexit 101\n', {mode: 0o755})
    const script = `useradd --create-home alice; apt-get clean; apt-get update
      apt-get install --yes --download-only --no-install-recommends rabbitmq-server`
    runProgram(machine, [...inChroot(directory), 'sh', '-ec', script], {name: 'apt-get'})
  })
  runProgram(machine, ['cp', '--archive', `${entry}/.`, destination])
}

/**
 * Finds the RabbitMQ installation in a chroot created by `createDebianChroot`.
 *
 * @throws SourceUnavailable if the chroot does not exist or cannot be entered
 */
export function findInDebianChroot(suite: string, machine: Machine): Installation {
  const chroot = chrootPath(suite, machine)
  if (!existsSync(chroot)) throw new SourceUnavailable(`there is no tree of Debian ${suite}`)
  assertCanChroot(machine)
  const {version, bin, env} = readDebianLayout(chroot)
  return {
    ...createNativeInstallation(bin, machine.path, inChroot(chroot), env),
    version,
  }
}
