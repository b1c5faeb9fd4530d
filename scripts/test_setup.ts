/**
 * Installs what `npm run test:matrix` and `npm run bench` need. This is the only script that changes the machine: it installs
 * Debian packages, as root. The brokers go to the user's cache.
 *
 * Usage: npm run test:setup [-- VERSION …] (default: all versions of the matrix)
 */
import {existsSync, rmSync, writeFileSync} from 'node:fs'

import {codenameOf} from '../test/helpers/broker/apt.js'
import {createDebianTree} from '../test/helpers/broker/chroot.js'
import {locate, NoInstallation} from '../test/helpers/broker/locate.js'
import {outputOf, run, SourceUnavailable, thisMachine, which} from '../test/helpers/broker/machine.js'
import {debianSuites, type Release, releases} from '../test/helpers/broker/releases.js'

const services = ['nginx', 'apache2', 'haproxy']
const programs = ['ansible', 'bash', 'curl', 'debootstrap', 'fish', 'hyperfine', 'python3', 'tmux', 'zsh']
const packages = [...services, ...programs, 'python3-kombu', 'python3-pika']

/** Debian asks this script whether a new package may start its service. */
const policy = '/usr/sbin/policy-rc.d'
const machine = thisMachine()

const isInstalled = (name: string) =>
  outputOf(machine, ['dpkg-query', '--show', '--showformat', '${db:Status-Status}', name]) === 'installed'

function aptGet(...args: string[]) {
  run(machine, ['apt-get', '-q', '-o', 'DPkg::Lock::Timeout=300', ...args], {env: {DEBIAN_FRONTEND: 'noninteractive'}})
}

/** Installs the missing packages, and neither starts nor enables their services. */
function installPackages() {
  if (!which('apt-get', machine)) return console.error(`Install these with your package manager: ${packages.join(' ')}`)
  const missing = packages.filter((name) => !isInstalled(name))
  if (missing.length === 0) return
  if (!machine.isRoot) throw new SourceUnavailable(`only root can install ${missing.join(', ')}`)
  const hadPolicy = existsSync(policy)
  if (!hadPolicy) writeFileSync(policy, '#!/bin/sh\nexit 101\n', {mode: 0o755})
  try {
    aptGet('update')
    aptGet('install', '--yes', '--no-install-recommends', ...missing)
  } finally {
    if (!hadPolicy) rmSync(policy, {force: true})
  }
  const added = services.filter((name) => missing.includes(name))
  if (added.length > 0 && existsSync('/run/systemd/system')) run(machine, ['systemctl', 'disable', ...added])
}

/** Installs a version, or says why it cannot and sets the exit code. */
function installBroker(release: Release) {
  const suite = debianSuites[release]
  const needsTree = suite !== undefined && suite !== codenameOf(machine)
  try {
    if (needsTree && machine.isRoot) createDebianTree(suite, console.error, machine)
    console.error(`RabbitMQ ${locate(console.error, release).version} is ready.`)
  } catch (error) {
    if (!(error instanceof NoInstallation || error instanceof SourceUnavailable)) throw error
    // The second line of a NoInstallation advises to run this script.
    const reason =
      needsTree && !machine.isRoot ? `only root can install Debian ${suite}.` : error.message.split('\n')[0]
    console.error(`RabbitMQ ${release} is not installed: ${reason}`)
    process.exitCode = 1
  }
}

try {
  const chosen = process.argv.slice(2)
  const unknown = chosen.find((each) => !releases.includes(each))
  if (unknown) throw new SourceUnavailable(`${unknown} is not one of ${releases.join(', ')}`)
  installPackages()
  for (const release of chosen.length > 0 ? chosen : releases) installBroker(release)
} catch (error) {
  if (!(error instanceof SourceUnavailable)) throw error
  console.error(`Cannot set up the tests: ${error.message}.`)
  process.exitCode = 1
}
