import {existsSync, rmSync} from 'node:fs'
import {homedir} from 'node:os'
import {delimiter, join} from 'node:path'

import {installOnce} from './cache.ts'
import {assertPrograms, detectMachine, type Logger, type Machine, runProgram} from './machine.ts'
import {createNativeInstallation} from './native.ts'
import type {Installation} from './plan.ts'
import {type BrokerVersion, matchesVersion} from './versions.ts'

/**
 * Installs a conda-forge package, such as `nodejs=24`, in the subdirectory `env` of a directory.
 *
 * @throws SourceUnavailable if micromamba fails
 */
function createCondaEnvironment(machine: Machine, directory: string, ...specs: string[]) {
  const root = join(directory, 'root')
  const prefixArgs = ['--root-prefix', root, '--prefix', join(directory, 'env')]
  // micromamba writes to ~/.conda and ~/.mamba, so it gets a different HOME. It still reads the user's settings, such
  // as a proxy.
  const configFiles = {CONDARC: join(homedir(), '.condarc'), MAMBARC: join(homedir(), '.mambarc')}
  const configVariables = Object.entries(configFiles).filter(([name, file]) => !process.env[name] && existsSync(file))
  const env = {HOME: root, ...Object.fromEntries(configVariables)}
  runProgram(
    machine,
    ['micromamba', 'create', '--yes', ...prefixArgs, '--override-channels', '-c', 'conda-forge', ...specs, '--quiet'],
    {env},
  )
  rmSync(root, {recursive: true, force: true})
}

/**
 * Installs conda-forge packages in the user's cache, unless they are already there.
 *
 * @param name of the cache entry
 * @returns the directory of the environment
 * @throws SourceUnavailable if micromamba is missing or fails
 */
export function installCondaPackages(name: string, ...specs: string[]): string {
  const machine = detectMachine()
  const entry = join(machine.cacheDirectory, name)
  installOnce(entry, (directory) => {
    assertPrograms(machine, 'micromamba')
    createCondaEnvironment(machine, directory, ...specs)
  })
  return join(entry, 'env')
}

/**
 * Installs conda-forge's build of a RabbitMQ version in the user's cache, unless it is already there.
 *
 * @throws SourceUnavailable if micromamba is missing or fails
 */
export function installFromCondaForge(version: BrokerVersion, log: Logger, machine: Machine): Installation {
  const entry = join(machine.cacheDirectory, `conda-forge-rabbitmq-${version}`)
  installOnce(entry, (directory) => {
    assertPrograms(machine, 'micromamba')
    log(`Downloading RabbitMQ ${version} from conda-forge to ${entry} …`)
    // The package of 3.6 does not limit the Erlang version, although it cannot run on 21.
    const erlang = matchesVersion('3.6', version) ? 'erlang<21' : 'erlang'
    createCondaEnvironment(machine, directory, `rabbitmq-server=${version}`, erlang)
  })
  return createNativeInstallation(
    join(entry, 'env/lib/rabbitmq/sbin'),
    [join(entry, 'env/bin'), machine.path].join(delimiter),
  )
}
