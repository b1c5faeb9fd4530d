import {realpathSync} from 'node:fs'
import {homedir} from 'node:os'
import {dirname, join, resolve} from 'node:path'

import {findCodename, installFromApt} from './apt.ts'
import {findInDebianChroot} from './chroot.ts'
import {installFromCondaForge} from './conda.ts'
import {createDockerInstallation, imageName} from './docker.ts'
import {
  assertPrograms,
  captureOutput,
  detectMachine,
  isExecutable,
  type Logger,
  type Machine,
  runProgram,
  SourceUnavailable,
  which,
} from './machine.ts'
import {createNativeInstallation} from './native.ts'
import type {Installation} from './plan.ts'
import {
  type BrokerVersion,
  condaVersions,
  debianSuites,
  defaultVersion,
  matchesVersion,
  meetsMinVersion,
  minSupportedVersion,
} from './versions.ts'

/** No source can provide RabbitMQ on this machine. The message contains the reasons and advice. */
export class InstallationNotFound extends Error {}

/** @throws SourceUnavailable */
type Source = () => Installation

const hasScripts = (directory: string) =>
  ['rabbitmq-server', 'rabbitmq-env'].every((script) => isExecutable(join(directory, script)))

/**
 * Returns the installation that `RMQCTL_TEST_RABBITMQ` names, or `undefined` if the variable is not set.
 *
 * @throws InstallationNotFound if it is unusable, since the tests must not pass on another broker instead
 */
export function findChosenInstallation(machine = detectMachine()): (Installation & {version: string}) | undefined {
  if (machine.chosenDirectory === undefined) return undefined
  const bin = resolve(machine.chosenDirectory, 'sbin')
  const installation = hasScripts(bin) ? createNativeInstallation(bin, machine.path) : undefined
  if (installation?.version === undefined)
    throw new InstallationNotFound(
      `RMQCTL_TEST_RABBITMQ must name a directory with RabbitMQ's sbin and plugins, but is ${machine.chosenDirectory}.`,
    )
  if (!which('erl', machine) || !which('epmd', machine))
    throw new InstallationNotFound('The broker in RMQCTL_TEST_RABBITMQ needs erl and epmd on the PATH.')
  return {...installation, version: installation.version}
}

function findInstalled(machine: Machine): Installation {
  const server = which('rabbitmq-server', machine)
  const directories = [...(server ? [dirname(realpathSync(server))] : []), ...machine.packageDirectories]
  // Packages put a root-only wrapper on the PATH. Its directory lacks the other scripts.
  const bin = directories.find(hasScripts)
  if (bin === undefined) throw new SourceUnavailable('rabbitmq-server is not installed')
  assertPrograms(machine, 'erl', 'epmd')
  return createNativeInstallation(bin, machine.path)
}

function installFromDocker(version: BrokerVersion, log: Logger, machine: Machine): Installation {
  const image = imageName(version)
  assertPrograms(machine, 'docker')
  if (captureOutput(machine, ['docker', 'version']) === undefined) throw new SourceUnavailable('Docker is not running')
  if (captureOutput(machine, ['docker', 'image', 'inspect', image]) === undefined) {
    log(`Pulling the Docker image ${image} …`)
    runProgram(machine, ['docker', 'pull', image])
  }
  return {...createDockerInstallation(machine.path, homedir(), image), version}
}

const listDefaultSources = (log: Logger, machine: Machine): Source[] => [
  () => findInstalled(machine),
  () => installFromCondaForge(defaultVersion, log, machine),
  () => installFromApt(log, machine),
  () => installFromDocker(defaultVersion, log, machine),
]

function listSourcesForVersion(version: BrokerVersion, log: Logger, machine: Machine): Source[] {
  const sources = [() => findInstalled(machine)]
  const suite = debianSuites[version]
  if (condaVersions.includes(version)) sources.push(() => installFromCondaForge(version, log, machine))
  if (suite && suite === findCodename(machine)) sources.push(() => installFromApt(log, machine))
  if (suite) sources.push(() => findInDebianChroot(suite, machine))
  return [...sources, () => installFromDocker(version, log, machine)]
}

/** @throws SourceUnavailable if the installation's version is unknown, unsupported or not the required one */
function assertVersion({version}: Installation, requiredVersion?: BrokerVersion) {
  if (version === undefined) throw new SourceUnavailable('found a RabbitMQ of unknown version')
  if (requiredVersion ? matchesVersion(requiredVersion, version) : meetsMinVersion(minSupportedVersion, version)) return
  throw new SourceUnavailable(`found RabbitMQ ${version}`)
}

/** Whether an error is caused by the environment, such as a read-only cache, rather than by a bug in the harness. */
const isEnvironmentError = (error: unknown): error is Error =>
  error instanceof SourceUnavailable || (error instanceof Error && 'syscall' in error)

const defaultAdvice = `Install micromamba, Docker, or RabbitMQ ${minSupportedVersion} or later, check your network, and try again.
The tests that need no broker run with: npm run test:unit`

/**
 * Finds a RabbitMQ installation, or downloads one to the user's cache. It changes nothing else on the machine.
 *
 * @param version default: any supported version
 * @throws InstallationNotFound if no source provides the version
 */
export function locateInstallation(log: Logger, version?: BrokerVersion, machine = detectMachine()): Installation {
  const chosen = findChosenInstallation(machine)
  if (chosen && (version === undefined || matchesVersion(version, chosen.version))) return chosen
  const reasons = new Set<string>()
  for (const source of version ? listSourcesForVersion(version, log, machine) : listDefaultSources(log, machine)) {
    try {
      const installation = source()
      assertVersion(installation, version)
      return installation
    } catch (error) {
      if (!isEnvironmentError(error)) throw error
      reasons.add(error.message)
    }
  }
  const advice = version ? `Install it with: npm run test:setup -- ${version}` : defaultAdvice
  throw new InstallationNotFound(
    `Cannot start RabbitMQ${version ? ` ${version}` : ''}: ${[...reasons].join('; ')}.\n${advice}`,
  )
}

/** Like `locateInstallation`, for scripts: if there is no installation, it prints the advice and exits with 1. */
export function locateInstallationOrExit(version?: BrokerVersion): Installation {
  try {
    return locateInstallation(console.error, version)
  } catch (error) {
    if (!(error instanceof InstallationNotFound)) throw error
    console.error(`\n${error.message}`)
    return process.exit(1)
  }
}
