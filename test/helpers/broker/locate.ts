import {realpathSync} from 'node:fs'
import {homedir} from 'node:os'
import {dirname, join} from 'node:path'
import {chroot} from './chroot.js'
import {condaForge} from './conda.js'
import {docker, imageOf} from './docker.js'
import {
  installPackage,
  isExecutable,
  type Machine,
  run,
  type Say,
  thisMachine,
  which,
  whyNoPackages,
  withoutService,
} from './machine.js'
import {native} from './native.js'
import type {Installation} from './plan.js'
import {condaReleases, type Release, releases} from './releases.js'

/** The release cannot be installed on this machine. */
export class NoInstallation extends Error {}

function installed(machine: Machine): Installation | undefined {
  if (!which('erl', machine) || !which('epmd', machine)) return undefined
  const server = which('rabbitmq-server', machine)
  const places = [...machine.packaged, ...(server ? [dirname(realpathSync(server))] : [])]
  const bin = places.find((place) =>
    ['rabbitmq-server', 'rabbitmqctl'].every((tool) => isExecutable(join(place, tool))),
  )
  return bin === undefined ? undefined : native(bin, machine.path)
}

/**
 * Finds the RabbitMQ of this machine, or installs Debian's package.
 *
 * @returns the installation, or the reason why there is none
 */
function own(say: Say, machine: Machine): Installation | string {
  const found = installed(machine)
  if (found) return found
  const missing = 'there is no rabbitmq-server with erl and epmd on this machine'
  const reason = whyNoPackages(machine)
  if (reason) return `${missing}; ${reason}`
  say("Installing Debian's package rabbitmq-server, with Erlang, by apt-get; its service stays off.")
  const now =
    withoutService(machine, 'rabbitmq-server', () => installPackage(machine, 'rabbitmq-server')) && installed(machine)
  return now || `${missing}; apt-get could not install the package rabbitmq-server`
}

function inDocker(image: string, say: Say, machine: Machine): Installation | string {
  if (!which('docker', machine)) return 'there is no docker'
  if (!run(machine, 'docker', 'version')) return 'no Docker daemon answers'
  if (!run(machine, 'docker', 'image', 'inspect', '--format', '{{.Id}}', image)) {
    say(`Pulling the Docker image ${image}.`)
    if (!run(machine, 'docker', 'pull', image)) return `docker could not pull ${image}`
  }
  return docker(machine.path, homedir(), image)
}

function withoutDocker(release: Release, say: Say, machine: Machine): Installation | string {
  if (condaReleases.includes(release)) return condaForge(release, say, machine)
  return release === releases[0] ? own(say, machine) : chroot(release, say, machine)
}

/** Finds or installs a RabbitMQ: on this machine, in a Debian tree, from conda-forge, or in Docker. */
export function locate(say: Say, release: Release = releases[0], machine = thisMachine()): Installation {
  const here = withoutDocker(release, say, machine)
  if (typeof here !== 'string') return here
  const there = inDocker(imageOf(release), say, machine)
  if (typeof there !== 'string') return there
  throw new NoInstallation(`No RabbitMQ ${release} to start: ${here}; ${there}.`)
}
