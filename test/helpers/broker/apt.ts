import {existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {delimiter, join} from 'node:path'

import {installOnce} from './cache.ts'
import {assertPrograms, captureOutput, type Logger, type Machine, runProgram, SourceUnavailable} from './machine.ts'
import {createNativeInstallation, readDebianLayout} from './native.ts'
import type {Argv, Installation} from './plan.ts'

/** Returns the codename of this Linux distribution, such as `bookworm`, or `undefined` if it has none. */
export const findCodename = ({osRelease}: Machine) => /^VERSION_CODENAME="?(\w+)/m.exec(osRelease)?.[1]

/** Lists the packages to download: RabbitMQ, all of Erlang (even the installed parts), and missing shared libraries. */
function listPackages(machine: Machine, aptGet: Argv): string[] {
  const simulation = ['-o', 'Dir::State::status=/dev/null', '--simulate', '--no-install-recommends']
  const simulatedInstall = captureOutput(machine, [...aptGet, ...simulation, 'install', 'rabbitmq-server'])
  if (simulatedInstall === undefined) throw new SourceUnavailable('apt-get did not find the package rabbitmq-server')
  const status = captureOutput(machine, ['dpkg-query', '--show', '--showformat', '${db:Status-Status} ${Package}\n'])
  const installedPackages = new Set(status?.match(/(?<=^installed )\S+/gm))
  const requiredPackages = simulatedInstall.match(/(?<=^Inst )\S+/gm) ?? []
  return requiredPackages.filter(
    (name) => /^(rabbitmq|erlang)-/.test(name) || (name.startsWith('lib') && !installedPackages.has(name)),
  )
}

/** Downloads the packages and unpacks them in a directory. It uses private package lists, so it does not need root. */
function unpack(machine: Machine, directory: string) {
  const workDirectory = join(directory, 'apt')
  const downloads = join(workDirectory, 'downloads')
  for (const path of [join(workDirectory, 'lists/partial'), downloads]) mkdirSync(path, {recursive: true})
  const settings = [`Dir::State::Lists=${workDirectory}/lists`, `Dir::Cache=${workDirectory}`, 'Debug::NoLocking=1']
  const aptGet: Argv = ['apt-get', '-q', ...settings.flatMap((setting) => ['-o', setting])]
  runProgram(machine, [...aptGet, 'update'])
  runProgram(machine, [...aptGet, 'download', ...listPackages(machine, aptGet)], {cwd: downloads})
  for (const file of readdirSync(downloads))
    runProgram(machine, ['dpkg', '--extract', join(downloads, file), directory])
  rmSync(workDirectory, {recursive: true})
  // Debian's script ignores ERL_ROOTDIR.
  const erl = join(directory, 'usr/lib/erlang/bin/erl')
  const script = readFileSync(erl, 'utf8').replaceAll('ROOTDIR=/usr', () => `ROOTDIR="${directory}"/usr`)
  writeFileSync(erl, script)
}

/** Returns the multiarch library directories below `root`, such as `usr/lib/x86_64-linux-gnu`, as a search path. */
const findLibraryPath = (root: string) =>
  ['lib', 'usr/lib']
    .map((name) => join(root, name))
    .filter((parent) => existsSync(parent))
    .flatMap((parent) => readdirSync(parent).map((name) => join(parent, name)))
    .filter((directory) => /-linux-gnu\w*$/.test(directory))
    .join(delimiter)

/**
 * Unpacks the RabbitMQ package of this Debian or Ubuntu system in the user's cache, unless it is already there.
 *
 * @throws SourceUnavailable if apt-get or dpkg is missing or fails
 */
export function installFromApt(log: Logger, machine: Machine): Installation {
  const entry = join(machine.cacheDirectory, `apt-rabbitmq-${findCodename(machine) ?? 'unstable'}`)
  installOnce(entry, (directory) => {
    assertPrograms(machine, 'apt-get', 'dpkg')
    log(`Downloading the package rabbitmq-server with apt-get, and unpacking it in ${entry} …`)
    unpack(machine, directory)
  })
  const {version, bin, env} = readDebianLayout(entry)
  const libraries = findLibraryPath(entry)
  const path = [join(entry, 'usr/bin'), machine.path].join(delimiter)
  const extraEnv = {
    RABBITMQ_PLUGINS_DIR: join(entry, env.RABBITMQ_PLUGINS_DIR),
    ...(libraries && {LD_LIBRARY_PATH: libraries}),
  }
  return {...createNativeInstallation(join(entry, bin), path, undefined, extraEnv), version}
}
