// This file and the scripts that call `install` run before `npm ci`, so they load no package until then. They are JavaScript
// without recent features, so that an old Node.js gets as far as the version check.
import {spawnSync} from 'node:child_process'
import {lstatSync, readdirSync, readFileSync, statSync} from 'node:fs'
import {join} from 'node:path'
import {fileURLToPath} from 'node:url'

export const root = fileURLToPath(new URL('..', import.meta.url))

/** @param {string[]} path */
export const inRoot = (...path) => join(root, ...path)

/**
 * Reads the versions by directory from a lock file, without optional packages, which depend on the machine.
 *
 * @param {string} file
 */
function readLockedVersions(file) {
  const entries = Object.entries(JSON.parse(readFileSync(file, 'utf8')).packages)
  return new Map(
    entries
      .filter(([directory, {optional}]) => directory && !optional)
      .map(([directory, {version}]) => [directory, version]),
  )
}

function isInstalled() {
  try {
    if (lstatSync(inRoot('node_modules')).isSymbolicLink()) return true
    const installed = readLockedVersions(inRoot('node_modules/.package-lock.json'))
    return [...readLockedVersions(inRoot('package-lock.json'))].every(
      ([directory, version]) => installed.get(directory) === version,
    )
  } catch {
    return false
  }
}

/**
 * Sends the program's output to stderr, because stdout may belong to a command of `npm start`.
 *
 * @param {string} command
 * @param {string[]} args
 */
function run(command, ...args) {
  const {status, error} = spawnSync(command, args, {cwd: root, stdio: ['ignore', 2, 2]})
  if (status === 0) return
  console.error(`${command} ${args.join(' ')} failed${error ? `: ${error.message}` : ''}`)
  process.exit(1)
}

/** Installs the packages of package-lock.json if node_modules is missing or differs. */
export function install() {
  if (Number.parseInt(process.versions.node, 10) < 26) {
    console.error(`rmqctl needs Node.js 26 or later, but this is ${process.version}.`)
    process.exit(1)
  }
  if (isInstalled()) return
  console.error('Installing dependencies …')
  // Within `npm install --global`, npm would install these packages globally too.
  // On Windows, `npm` is a batch file, which only a shell can start.
  /** @type {[string, ...string[]]} */
  const npm = process.env.npm_execpath?.endsWith('npm-cli.js') ? [process.execPath, process.env.npm_execpath] : ['npm']
  run(...npm, 'ci', '--no-global', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund')
}

/** @param {string} directory */
const findLatestChangeMs = (directory) =>
  Math.max(
    ...readdirSync(directory, {withFileTypes: true, recursive: true}).map(
      (entry) => statSync(join(entry.parentPath, entry.name)).mtimeMs,
    ),
  )

/** Builds if a source is newer than the last build. */
export function build() {
  const builtMs = statSync(inRoot('dist/main.cjs'), {throwIfNoEntry: false})?.mtimeMs ?? 0
  const files = [
    'scripts/build.ts',
    'scripts/licenses.ts',
    'scripts/man_pages.ts',
    'scripts/manifest.ts',
    'rolldown.config.ts',
    'package-lock.json',
  ]
  const changedMs = Math.max(findLatestChangeMs(inRoot('src')), ...files.map((file) => statSync(inRoot(file)).mtimeMs))
  if (builtMs > changedMs) return
  console.error('Building …')
  run(process.execPath, 'scripts/build.ts')
}
