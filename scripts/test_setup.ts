/**
 * Installs what `npm run test:matrix` and `npm run bench` need. This is the only script that changes the machine: it installs
 * Debian packages, as root. The brokers go to the user's cache.
 *
 * Usage: npm run test:setup [-- VERSION …] (default: all versions, and the software of test/system/ and test/applications/)
 */
import {existsSync, rmSync, writeFileSync} from 'node:fs'
import {installCelery} from '../test/applications/frameworks.ts'
import {findCodename} from '../test/helpers/broker/apt.ts'
import {createDebianChroot} from '../test/helpers/broker/chroot.ts'
import {InstallationNotFound, locateInstallation} from '../test/helpers/broker/locate.ts'
import {captureOutput, detectMachine, runProgram, SourceUnavailable, which} from '../test/helpers/broker/machine.ts'
import {type BrokerVersion, debianSuites, installableVersions} from '../test/helpers/broker/versions.ts'
import {installWindowsNodejs} from '../test/helpers/wine.ts'

/** The systemd unit of each package that has one. */
const services = {
  'icinga2-common': 'icinga2',
  nginx: 'nginx',
  apache2: 'apache2',
  haproxy: 'haproxy',
  slapd: 'slapd',
  'openssh-server': 'ssh',
}
const commonPackages = [
  'bash',
  'curl',
  'debootstrap',
  'jq',
  'openssl',
  'python3',
  'python3-celery',
  'python3-kombu',
  'python3-pika',
]
/** Only test/system/ and the benchmarks need these. */
const systemPackages = [
  ...Object.keys(services),
  'ansible',
  'fish',
  'hyperfine',
  'icinga2-bin',
  'ldap-utils',
  'less',
  'lintian',
  'openssh-client',
  'sudo',
  'tmux',
  'zsh',
]
const symfonyPackages = [
  'php-amqp',
  'php-cli',
  'php-symfony-amqp-messenger',
  'php-symfony-event-dispatcher',
  'php-symfony-messenger',
  'php-symfony-service-contracts',
]
/** The preloader reserves the addresses that Wine needs, which Linux may otherwise assign at random. */
const winePackages = ['binutils', 'wine', 'wine64', 'wine64-preloader']

/** Debian runs this script to decide whether a newly installed package may start its service. */
const policyScript = '/usr/sbin/policy-rc.d'
const machine = detectMachine()

const isInstalled = (name: string) =>
  captureOutput(machine, ['dpkg-query', '--show', '--showformat', '${db:Status-Status}', name]) === 'installed'

function aptGet(...args: string[]) {
  runProgram(machine, ['apt-get', '-q', '-o', 'DPkg::Lock::Timeout=300', ...args], {
    env: {DEBIAN_FRONTEND: 'noninteractive'},
  })
}

/** Installs the missing packages, and neither starts nor enables their services. */
function installPackages(packages: string[]) {
  if (!which('apt-get', machine)) return console.error(`Install these with your package manager: ${packages.join(' ')}`)
  const missingPackages = packages.filter((name) => !isInstalled(name))
  if (missingPackages.length === 0) return
  if (!machine.isRoot) throw new SourceUnavailable(`only root can install ${missingPackages.join(', ')}`)
  const hadPolicy = existsSync(policyScript)
  if (!hadPolicy) writeFileSync(policyScript, '#!/bin/sh\nexit 101\n', {mode: 0o755})
  try {
    aptGet('update')
    aptGet('install', '--yes', '--no-install-recommends', ...missingPackages)
  } finally {
    if (!hadPolicy) rmSync(policyScript, {force: true})
  }
  const newUnits = Object.entries(services).flatMap(([name, unit]) => (missingPackages.includes(name) ? [unit] : []))
  if (newUnits.length > 0 && existsSync('/run/systemd/system'))
    runProgram(machine, ['systemctl', 'disable', ...newUnits])
}

/** Installs a RabbitMQ version, or reports why it cannot and sets the exit code. */
function installBroker(version: BrokerVersion) {
  const suite = debianSuites[version]
  const needsChroot = suite !== undefined && suite !== findCodename(machine)
  try {
    if (needsChroot && machine.isRoot) createDebianChroot(suite, console.error, machine)
    console.error(`RabbitMQ ${locateInstallation(console.error, version).version} is ready.`)
  } catch (error) {
    if (!(error instanceof InstallationNotFound || error instanceof SourceUnavailable)) throw error
    // The second line of an `InstallationNotFound` message advises running this script.
    const reason =
      needsChroot && !machine.isRoot ? `only root can install Debian ${suite}.` : error.message.split('\n')[0]
    console.error(`RabbitMQ ${version} is not installed: ${reason}`)
    process.exitCode = 1
  }
}

try {
  const requestedVersions = process.argv.slice(2)
  const unknownVersion = requestedVersions.find((version) => !installableVersions.includes(version))
  if (unknownVersion) throw new SourceUnavailable(`${unknownVersion} is not one of ${installableVersions.join(', ')}`)
  installPackages(commonPackages)
  for (const version of requestedVersions.length > 0 ? requestedVersions : installableVersions) installBroker(version)
  if (requestedVersions.length === 0) {
    installPackages([...systemPackages, ...symfonyPackages, ...winePackages])
    installCelery()
    installWindowsNodejs()
  }
} catch (error) {
  if (!(error instanceof SourceUnavailable)) throw error
  console.error(`Cannot set up the tests: ${error.message}.`)
  process.exitCode = 1
}
