import {realpathSync} from 'node:fs'
import {homedir} from 'node:os'
import {dirname, join} from 'node:path'

import {codenameOf, distributionPackage} from './apt.js'
import {debianTree} from './chroot.js'
import {condaForge} from './conda.js'
import {docker, imageOf} from './docker.js'
import {
  assertPrograms,
  isExecutable,
  type Machine,
  outputOf,
  run,
  type Say,
  SourceUnavailable,
  thisMachine,
  which,
} from './machine.js'
import {native} from './native.js'
import type {Installation} from './plan.js'
import {condaReleases, debianSuites, defaultRelease, isOf, isSince, oldestRelease, type Release} from './releases.js'

/** No source has a RabbitMQ for this machine. The message has the reasons and advice. */
export class NoInstallation extends Error {}

/** @throws SourceUnavailable */
type Source = () => Installation

function installed(machine: Machine): Installation {
  const server = which('rabbitmq-server', machine)
  const directories = [...(server ? [dirname(realpathSync(server))] : []), ...machine.packaged]
  // A package puts a wrapper on the PATH that only root may run. Its directory has no other tool.
  const bin = directories.find((directory) =>
    ['rabbitmq-server', 'rabbitmq-env'].every((script) => isExecutable(join(directory, script))),
  )
  if (bin === undefined) throw new SourceUnavailable('rabbitmq-server is not installed')
  assertPrograms(machine, 'erl', 'epmd')
  return native(bin, machine.path)
}

function inDocker(release: Release, say: Say, machine: Machine): Installation {
  const image = imageOf(release)
  assertPrograms(machine, 'docker')
  if (outputOf(machine, ['docker', 'version']) === undefined) throw new SourceUnavailable('Docker is not running')
  if (outputOf(machine, ['docker', 'image', 'inspect', image]) === undefined) {
    say(`Pulling the Docker image ${image} …`)
    run(machine, ['docker', 'pull', image])
  }
  return {...docker(machine.path, homedir(), image), version: release}
}

const sourcesOfAny = (say: Say, machine: Machine): Source[] => [
  () => installed(machine),
  () => condaForge(defaultRelease, say, machine),
  () => distributionPackage(say, machine),
  () => inDocker(defaultRelease, say, machine),
]

function sourcesOf(release: Release, say: Say, machine: Machine): Source[] {
  const sources = [() => installed(machine)]
  const suite = debianSuites[release]
  if (condaReleases.includes(release)) sources.push(() => condaForge(release, say, machine))
  if (suite && suite === codenameOf(machine)) sources.push(() => distributionPackage(say, machine))
  if (suite) sources.push(() => debianTree(suite, machine))
  return [...sources, () => inDocker(release, say, machine)]
}

/** @throws SourceUnavailable if the installation has another version, or one that rmqctl does not support */
function assertVersion({version}: Installation, release?: Release) {
  if (version === undefined) throw new SourceUnavailable('found a RabbitMQ of unknown version')
  if (release ? isOf(release, version) : isSince(oldestRelease, version)) return
  throw new SourceUnavailable(`found RabbitMQ ${version}`)
}

/** Whether an error is about this machine, such as a cache that is read-only, and not a defect of the harness. */
const isAboutMachine = (error: unknown): error is Error =>
  error instanceof SourceUnavailable || (error instanceof Error && 'syscall' in error)

const adviceForAny = `Install micromamba, Docker, or RabbitMQ ${oldestRelease} or later, check your network, and try again.
The tests that need no broker run with: npm run test:unit`

/**
 * Finds a RabbitMQ, or downloads one to the user's cache. It changes nothing else on the machine.
 *
 * @param release default: any supported version
 * @throws NoInstallation
 */
export function locate(say: Say, release?: Release, machine = thisMachine()): Installation {
  const reasons = new Set<string>()
  for (const source of release ? sourcesOf(release, say, machine) : sourcesOfAny(say, machine)) {
    try {
      const installation = source()
      assertVersion(installation, release)
      return installation
    } catch (error) {
      if (!isAboutMachine(error)) throw error
      reasons.add(error.message)
    }
  }
  const advice = release ? `Install it with: npm run test:setup -- ${release}` : adviceForAny
  throw new NoInstallation(
    `Cannot start RabbitMQ${release ? ` ${release}` : ''}: ${[...reasons].join('; ')}.\n${advice}`,
  )
}

/** Like `locate`, for the start of a script: if there is no RabbitMQ, it prints the advice and ends the process with 1. */
export function locateOrExit(release?: Release): Installation {
  try {
    return locate(console.error, release)
  } catch (error) {
    if (!(error instanceof NoInstallation)) throw error
    console.error(`\n${error.message}`)
    return process.exit(1)
  }
}
