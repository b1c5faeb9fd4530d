import {existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {delimiter, join} from 'node:path'

import {installOnce} from './cache.js'
import {assertPrograms, type Machine, outputOf, run, type Say, SourceUnavailable} from './machine.js'
import {debianLayout, native} from './native.js'
import type {Installation, Words} from './plan.js'

/** The name of this version of the distribution, such as `bookworm`. */
export const codenameOf = ({osRelease}: Machine) => /^VERSION_CODENAME="?(\w+)/m.exec(osRelease)?.[1]

/** Lists the packages to download: RabbitMQ, all of Erlang even if a part is installed, and missing shared libraries. */
function listPackages(machine: Machine, aptGet: Words): string[] {
  const simulation = ['-o', 'Dir::State::status=/dev/null', '--simulate', '--no-install-recommends']
  const plan = outputOf(machine, [...aptGet, ...simulation, 'install', 'rabbitmq-server'])
  if (plan === undefined) throw new SourceUnavailable('apt-get did not find the package rabbitmq-server')
  const status = outputOf(machine, ['dpkg-query', '--show', '--showformat', '${db:Status-Status} ${Package}\n'])
  const installed = new Set(status?.match(/(?<=^installed )\S+/gm))
  const needed = plan.match(/(?<=^Inst )\S+/gm) ?? []
  return needed.filter((name) => /^(rabbitmq|erlang)-/.test(name) || (name.startsWith('lib') && !installed.has(name)))
}

/** Downloads the packages with package lists of its own, which needs no root, and unpacks them in a directory. */
function unpack(machine: Machine, directory: string) {
  const work = join(directory, 'apt')
  const downloads = join(work, 'downloads')
  for (const each of [join(work, 'lists/partial'), downloads]) mkdirSync(each, {recursive: true})
  const settings = [`Dir::State::Lists=${work}/lists`, `Dir::Cache=${work}`, 'Debug::NoLocking=1']
  const aptGet: Words = ['apt-get', '-q', ...settings.flatMap((setting) => ['-o', setting])]
  run(machine, [...aptGet, 'update'])
  run(machine, [...aptGet, 'download', ...listPackages(machine, aptGet)], {cwd: downloads})
  for (const file of readdirSync(downloads)) run(machine, ['dpkg', '--extract', join(downloads, file), directory])
  rmSync(work, {recursive: true})
  // Debian's script ignores ERL_ROOTDIR.
  const erl = join(directory, 'usr/lib/erlang/bin/erl')
  const script = readFileSync(erl, 'utf8').replaceAll('ROOTDIR=/usr', () => `ROOTDIR="${directory}"/usr`)
  writeFileSync(erl, script)
}

/** Finds directories such as `usr/lib/x86_64-linux-gnu`. */
const libraryPath = (root: string) =>
  ['lib', 'usr/lib']
    .map((name) => join(root, name))
    .filter((parent) => existsSync(parent))
    .flatMap((parent) => readdirSync(parent).map((name) => join(parent, name)))
    .filter((directory) => /-linux-gnu\w*$/.test(directory))
    .join(delimiter)

/**
 * Unpacks the package of this Debian or Ubuntu in the user's cache, if it is missing there.
 *
 * @throws SourceUnavailable
 */
export function distributionPackage(say: Say, machine: Machine): Installation {
  const entry = join(machine.cache, `apt-rabbitmq-${codenameOf(machine) ?? 'unstable'}`)
  installOnce(entry, (directory) => {
    assertPrograms(machine, 'apt-get', 'dpkg')
    say(`Downloading the package rabbitmq-server with apt-get, and unpacking it in ${entry} …`)
    unpack(machine, directory)
  })
  const {version, bin, env} = debianLayout(entry)
  const libraries = libraryPath(entry)
  const path = [join(entry, 'usr/bin'), machine.path].join(delimiter)
  const more = {
    RABBITMQ_PLUGINS_DIR: join(entry, env.RABBITMQ_PLUGINS_DIR),
    ...(libraries && {LD_LIBRARY_PATH: libraries}),
  }
  return {...native(join(entry, bin), path, undefined, more), version}
}
