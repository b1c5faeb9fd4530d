import {execFileSync} from 'node:child_process'
import {
  cpSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {pathToFileURL} from 'node:url'

import {describe, expect, it, onTestFinished} from 'vitest'

import {root} from '../../helpers/paths.ts'

const run = (cwd: string, program: string, ...args: string[]) =>
  execFileSync(program, args, {cwd, encoding: 'utf8', stdio: 'pipe'})

it.skipIf(process.platform === 'win32')('the npm tarball lists every manual page, and runs', {timeout: 60_000}, () => {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-package-'))
  onTestFinished(() => rmSync(directory, {recursive: true}))
  // Packing the clone itself could rebuild `dist` while other tests use it.
  const packageJson = readFileSync(join(root, 'package.json'), 'utf8')
  for (const file of ['package.json', ...JSON.parse(packageJson).files])
    cpSync(join(root, file), join(directory, file), {recursive: true})
  run(directory, 'tar', '-xzf', run(directory, 'npm', 'pack', '--silent').trim())

  expect(readFileSync(join(directory, 'package.json'), 'utf8')).toBe(packageJson)

  const unpacked = join(directory, 'package')
  run(unpacked, 'npm', 'run', 'prepare')
  const man = readdirSync(join(root, 'dist/man'))
    .map((page) => `dist/man/${page}`)
    .sort()
  expect(JSON.parse(readFileSync(join(unpacked, 'package.json'), 'utf8'))).toEqual({...JSON.parse(packageJson), man})
  expect(run(unpacked, process.execPath, 'bin/run.cjs', 'list_users', '--help')).toContain('list_users')
})

/** Stands in for scripts/setup.js, which needs a registry and a minute. Its build copies the existing one. */
const setupScript = `import {cpSync} from 'node:fs'
import {fileURLToPath} from 'node:url'
export const root = fileURLToPath(new URL('..', import.meta.url))
export const install = () => {}
export const build = () => cpSync(${JSON.stringify(join(root, 'dist'))}, root + 'dist', {recursive: true})
`

/** Creates a repository of rmqctl without dependencies, and an npm that has its own prefix and cache. */
function createRepository() {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'rmqctl-package-')))
  onTestFinished(() => rmSync(directory, {recursive: true}))
  const [clone, prefix] = [join(directory, 'clone'), join(directory, 'prefix')]
  for (const file of ['bin/run.cjs', 'oclif.manifest.json', 'scripts/man_list.js', 'scripts/prepare.js'])
    cpSync(join(root, file), join(clone, file))
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  writeFileSync(join(clone, 'package.json'), JSON.stringify({...manifest, dependencies: {}, devDependencies: {}}))
  writeFileSync(join(clone, 'scripts/setup.js'), setupScript)
  mkdirSync(join(clone, 'src'))
  writeFileSync(join(clone, 'src/main.ts'), '')
  run(clone, 'git', 'init')
  const commit = (changelog: string) => {
    writeFileSync(join(clone, 'CHANGELOG.md'), changelog)
    run(clone, 'git', 'add', '--all')
    run(clone, 'git', '-c', 'user.name=Test', '-c', 'user.email=test@example.com', 'commit', '--message=test')
  }
  commit('first')
  const userConfig = join(directory, 'npmrc')
  writeFileSync(userConfig, `prefix=${prefix}\ncache=${join(directory, 'cache')}\noffline=true\n`)
  return {
    directory,
    clone,
    prefix,
    commit,
    url: `git+${pathToFileURL(clone)}`,
    npm: (cwd: string, ...args: string[]) => run(cwd, 'npm', '--userconfig', userConfig, ...args),
  }
}

describe.skipIf(process.platform === 'win32')('a global installation', {timeout: 120_000}, () => {
  const locatePackage = (prefix: string) => join(prefix, 'lib/node_modules/rmqctl')

  function expectInstalled(prefix: string, changelog: string) {
    expect(run(prefix, join(prefix, 'bin/rmqctl'), 'list_users', '--help')).toContain('Usage: rmqctl list_users')
    expect(readFileSync(join(locatePackage(prefix), 'CHANGELOG.md'), 'utf8')).toBe(changelog)
    expect(readdirSync(join(prefix, 'lib/node_modules'))).toEqual(['rmqctl'])
  }

  it('from git runs, and a second one updates it', () => {
    const {directory, prefix, url, commit, npm} = createRepository()
    npm(directory, 'install', '-g', url)
    expectInstalled(prefix, 'first')
    expect(lstatSync(locatePackage(prefix)).isDirectory()).toBe(true)

    commit('second')
    npm(directory, 'install', '-g', url)
    expectInstalled(prefix, 'second')
  })

  it('from a clone stays a link, also beside one from git with --prefix', () => {
    const {directory, clone, prefix, url, npm} = createRepository()
    npm(clone, 'install', '-g', '.')
    npm(clone, 'run', 'prepare')
    npm(directory, 'install', '-g', '--prefix', 'other', url)
    expectInstalled(join(directory, 'other'), 'first')
    expectInstalled(prefix, 'first')
    expect(realpathSync(locatePackage(prefix))).toBe(clone)
  })
})
