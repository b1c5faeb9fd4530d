import {spawnSync} from 'node:child_process'
import {lstatSync, readdirSync, readFileSync, statSync} from 'node:fs'
import {join} from 'node:path'
import {fileURLToPath} from 'node:url'

export const root = fileURLToPath(new URL('..', import.meta.url))

export const inRoot = (...path) => join(root, ...path)

/** Reads folders and versions from a lock file, without optional packages, which depend on the machine. */
function packages(file) {
  const all = Object.entries(JSON.parse(readFileSync(file, 'utf8')).packages)
  return new Map(
    all.filter(([folder, {optional}]) => folder && !optional).map(([folder, {version}]) => [folder, version]),
  )
}

function isInstalled() {
  try {
    if (lstatSync(inRoot('node_modules')).isSymbolicLink()) return true
    const present = packages(inRoot('node_modules/.package-lock.json'))
    return [...packages(inRoot('package-lock.json'))].every(([folder, version]) => present.get(folder) === version)
  } catch {
    return false
  }
}

/** Sends the program's output to stderr, because stdout may belong to a command of `npm start`. */
function run(command, ...args) {
  const {status, error} = spawnSync(command, args, {cwd: root, stdio: ['ignore', 2, 2]})
  if (status === 0) return
  console.error(`${command} ${args.join(' ')} failed${error ? `: ${error.message}` : ''}`)
  process.exit(1)
}

/** Installs the packages of package-lock.json if node_modules is missing or differs. */
export function install() {
  if (isInstalled()) return
  console.error('Installing dependencies …')
  // Within `npm install --global`, npm would install these packages globally too.
  // On Windows, `npm` is a batch file, which only a shell can start.
  const npm = process.env.npm_execpath?.endsWith('npm-cli.js') ? [process.execPath, process.env.npm_execpath] : ['npm']
  run(...npm, 'ci', '--no-global', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund')
}

const newest = (folder) =>
  Math.max(
    ...readdirSync(folder, {withFileTypes: true, recursive: true}).map(
      (entry) => statSync(join(entry.parentPath, entry.name)).mtimeMs,
    ),
  )

/** Builds if a source is newer than the last build. */
export function build() {
  const built = statSync(inRoot('dist/main.cjs'), {throwIfNoEntry: false})?.mtimeMs ?? 0
  const files = [
    'scripts/build.ts',
    'scripts/licenses.js',
    'scripts/man_pages.js',
    'scripts/manifest.ts',
    'rolldown.config.js',
    'package-lock.json',
  ]
  const sources = Math.max(newest(inRoot('src')), ...files.map((file) => statSync(inRoot(file)).mtimeMs))
  if (built > sources) return
  console.error('Building …')
  run(process.execPath, '--import', 'tsx', 'scripts/build.ts')
}
