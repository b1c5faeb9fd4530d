/**
 * Builds the release assets: the npm tarball, and a tarball and a Debian package with Node.js for each architecture.
 * They contain the version of Node.js that runs this script, which oclif downloads and checks against its checksum.
 *
 * Usage: npm run package [-- --local] [-- --output DIRECTORY]
 *
 * With `--local`, it packages the running binary instead, for this architecture only.
 */
import {spawnSync} from 'node:child_process'
import {createHash, randomUUID} from 'node:crypto'
import * as fs from 'node:fs'
import {tmpdir} from 'node:os'
import {basename, dirname, join, resolve} from 'node:path'
import {parseArgs} from 'node:util'

import {completionScripts} from '../src/cli/completion/scripts.ts'
import {inRoot, root} from './setup.js'

const debianArchitectures: Record<string, string> = {x64: 'amd64', arm64: 'arm64'}
const completionFiles = {
  bash: 'bash-completion/completions/rmqctl',
  zsh: 'zsh/vendor-completions/_rmqctl',
  fish: 'fish/vendor_completions.d/rmqctl.fish',
  powershell: 'rmqctl/completion.ps1',
} satisfies Record<keyof typeof completionScripts, string>

/** Ends the script with one sentence. */
function fail(sentence: string): never {
  console.error(`Error: ${sentence}`)
  process.exit(1)
}

function parseOptions() {
  try {
    return parseArgs({options: {local: {type: 'boolean'}, output: {type: 'string'}}}).values
  } catch {
    fail('the only options are --local and --output DIRECTORY.')
  }
}

const options = parseOptions()
const output = resolve(options.output ?? inRoot('release'))
const architectures = options.local ? [process.arch] : Object.keys(debianArchitectures)
const {devDependencies: _, ...pjson} = JSON.parse(fs.readFileSync(inRoot('package.json'), 'utf8'))
const {version} = pjson

/** The codes with which npm and oclif report a failed download. */
const networkErrorPattern =
  /\b(ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|ENETUNREACH|EHOSTUNREACH|ETIMEDOUT|ENOTCACHED|HTTPError|RequestError)\b/

/** Runs a program and returns its stdout. A failure ends the script. */
function run(cwd: string, program: string, ...args: string[]): string {
  const {status, stdout, stderr, error} = spawnSync(program, args, {
    cwd,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  if (status === 0) return stdout
  const name = basename(program)
  if (error) fail(`${name} cannot be run (${(error as NodeJS.ErrnoException).code}): is it installed?`)
  const code = networkErrorPattern.exec(stderr)?.[0]
  if (code && name === 'oclif')
    fail(
      `Node.js cannot be downloaded (${code}): connect to the network, or add --local to package the running binary.`,
    )
  if (code) fail(`the packaging tools cannot be downloaded (${code}): connect to the npm registry, and try again.`)
  console.error(stderr.trimEnd())
  fail(`${name} ${args[0]} failed, for the reason above.`)
}

const hash = (file: string) => createHash('sha256').update(fs.readFileSync(file)).digest('hex')
const toJson = (value: object) => `${JSON.stringify(value, undefined, 2)}\n`

function write(file: string, content: string | Buffer) {
  fs.mkdirSync(dirname(file), {recursive: true})
  fs.writeFileSync(file, content)
}

/** oclif takes only the binary from the download, so the licence comes from this installation of the same version. */
function findNodejsLicense(): string {
  const candidates = ['LICENSE', 'share/doc/nodejs/LICENSE'].map((file) => join(process.execPath, '../..', file))
  const license = candidates.find((file) => fs.existsSync(file))
  if (!license)
    fail(`this Node.js has no licence file (${candidates[0]}): run the script with a build from nodejs.org.`)
  return license
}

/** `npm sbom --omit=dev` drops dependencies that development tools also use, such as yaml, so this prunes a copy. */
function createSbom(directory: string) {
  write(join(directory, 'package.json'), toJson(pjson))
  fs.copyFileSync(inRoot('package-lock.json'), join(directory, 'package-lock.json'))
  run(directory, 'npm', 'prune', '--package-lock-only', '--ignore-scripts', '--no-audit')
  const format = ['--sbom-format=cyclonedx', '--sbom-type=application']
  return JSON.parse(run(directory, 'npm', 'sbom', '--package-lock-only', ...format))
}

function addNodejs(sbom: ReturnType<typeof createSbom>, binary: string) {
  const {node} = process.versions
  const copy = {...structuredClone(sbom), serialNumber: `urn:uuid:${randomUUID()}`}
  copy.components.push({
    'bom-ref': `node@${node}`,
    type: 'platform',
    name: 'node',
    version: node,
    purl: `pkg:generic/node@${node}`,
    cpe: `cpe:2.3:a:nodejs:node.js:${node}:*:*:*:*:*:*:*`,
    licenses: [{license: {id: 'MIT'}}],
    hashes: [{alg: 'SHA-256', content: hash(binary)}],
  })
  copy.dependencies.find(({ref}: {ref: string}) => ref === `rmqctl@${version}`).dependsOn.push(`node@${node}`)
  return copy
}

/** Turns the unpacked npm tarball into the project that oclif packs. */
function stageProject(project: string) {
  for (const file of ['launcher.sh', 'launch.cjs'])
    fs.copyFileSync(inRoot('packaging', file), join(project, 'bin', file))
  fs.copyFileSync(nodejsLicense, join(project, 'LICENSE.nodejs'))
  for (const [shell, file] of Object.entries(completionFiles))
    write(join(project, 'share', file), completionScripts[shell as keyof typeof completionFiles]('rmqctl'))
  for (const page of fs.readdirSync(join(project, 'dist/man')))
    fs.cpSync(join(project, 'dist/man', page), join(project, `share/man/man${page.at(-1)}`, page))
  run(project, 'rm', '-r', 'dist/man', 'scripts', 'bin/run.js')
  // The dependencies are bundled in `dist`.
  const {dependencies, files, man, ...rest} = pjson
  // oclif's launchers lose the name of a link, print passwords with DEBUG=*, and run programs from the user's data directory.
  const scripts = {pretarball: 'mv bin/launcher.sh bin/rmqctl && rm bin/rmqctl.cmd'}
  const tarFlags = {linux: '--owner=root:0 --group=root:0 --mode=go=rX'}
  const staged = {
    ...rest,
    files: [...files, 'bin', 'share', 'LICENSE.nodejs'],
    scripts,
    oclif: {...rest.oclif, tarFlags},
  }
  write(join(project, 'package.json'), toJson(staged))
  write(join(project, 'package-lock.json'), '{}')
}

/**
 * Builds a Debian package from oclif's tarball. `oclif pack deb` has the same layout, but calls sudo, and offers no way to
 * change its launcher, declare dependencies or install manual pages.
 */
function buildDeb(tarball: string, architecture: string, tree: string, deb: string) {
  const [lib, doc] = ['usr/lib/rmqctl', 'usr/share/doc/rmqctl']
  for (const directory of ['DEBIAN', 'usr/bin', lib]) fs.mkdirSync(join(tree, directory), {recursive: true})
  run(tree, 'tar', '-xzf', tarball, '--strip-components=1', '-C', lib)
  run(tree, 'mv', `${lib}/share`, 'usr')
  run(tree, 'gzip', '-9nr', 'usr/share/man')
  run(tree, 'ln', '-s', '../lib/rmqctl/bin/rmqctl', 'usr/bin')
  // The launcher loads this file with the included Node.js. As a script, it would depend on the Node.js of the system.
  run(tree, 'sed', '-i', '1{/^#!/d}', `${lib}/bin/run.cjs`)
  run(tree, 'chmod', '-x', `${lib}/bin/run.cjs`)
  const licenses = ['LICENSE', 'dist/THIRD_PARTY_LICENSES.txt', 'LICENSE.nodejs'].map((file) => `${lib}/${file}`)
  write(join(tree, doc, 'copyright'), licenses.map((file) => fs.readFileSync(join(tree, file), 'utf8')).join('\n\n'))
  const pages = ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md', 'LICENSE', 'docs']
  run(tree, 'ln', '-sr', ...pages.map((page) => `${lib}/${page}`), doc)
  write(join(tree, doc, 'changelog'), fs.readFileSync(inRoot('CHANGELOG.md')))
  run(tree, 'gzip', '-9n', `${doc}/changelog`)
  write(join(tree, 'usr/share/lintian/overrides/rmqctl'), fs.readFileSync(inRoot('packaging/lintian-overrides')))
  write(join(tree, 'DEBIAN/md5sums'), run(tree, 'find', 'usr', '-type', 'f', '-exec', 'md5sum', '{}', '+'))
  const fields = [
    // A tilde sorts a release candidate before the release.
    `Version: ${version.replace('-', '~')}`,
    `Architecture: ${architecture}`,
    `Installed-Size: ${Number.parseInt(run(tree, 'du', '-sk', '--apparent-size', 'usr'), 10)}`,
  ]
  write(join(tree, 'DEBIAN/control'), `${fs.readFileSync(inRoot('packaging/control'))}${fields.join('\n')}\n`)
  run(tree, 'dpkg-deb', '--root-owner-group', '-Zgzip', '--build', '.', deb)
}

if (process.platform !== 'linux') fail('the packages can be built only on Linux.')
const nodejsLicense = findNodejsLicense()
process.umask(0o022)
const work = fs.mkdtempSync(join(tmpdir(), 'rmqctl-package-'))
process.on('exit', () => fs.rmSync(work, {recursive: true}))
process.on('SIGINT', () => process.exit(130))
const [assets, tools, project] = [join(work, 'assets'), join(work, 'tools'), join(work, 'package')]

console.error('Installing the packaging tools …')
fs.cpSync(inRoot('packaging'), tools, {recursive: true})
run(tools, 'npm', 'ci', '--ignore-scripts', '--no-audit', '--loglevel=error')

console.error('Packing the npm tarball …')
fs.mkdirSync(assets)
run(root, 'npm', 'pack', '--loglevel=warn', '--pack-destination', assets)
const sbom = createSbom(join(work, 'rmqctl'))
write(join(assets, `rmqctl-${version}.cdx.json`), toJson(sbom))

console.error(`Packing the tarballs with Node.js ${process.versions.node} …`)
run(work, 'tar', '-xzf', join(assets, `rmqctl-${version}.tgz`))
stageProject(project)
const cachedNodejs = (arch: string) => join(project, `tmp/cache/node-${process.version}-linux-${arch}/node`)
if (options.local) fs.cpSync(process.execPath, cachedNodejs(process.arch))
const targets = architectures.map((arch) => `linux-${arch}`).join(',')
const oclif = join(tools, 'node_modules/.bin/oclif')
// Otherwise oclif asks the registry for its latest version, in a process that outlives this script.
process.env.OCLIF_SKIP_NEW_VERSION_CHECK = 'true'
run(project, oclif, 'pack', 'tarballs', '--targets', targets, '--sha=0', '--no-xz', '--prune-lockfiles')

for (const arch of architectures) {
  const architecture = debianArchitectures[arch] ?? arch
  console.error(`Building the Debian package for ${architecture} …`)
  const name = join(assets, `rmqctl-${version}-linux-${arch}`)
  fs.renameSync(join(project, `dist/rmqctl-v${version}-0-linux-${arch}.tar.gz`), `${name}.tar.gz`)
  write(`${name}.cdx.json`, toJson(addNodejs(sbom, cachedNodejs(arch))))
  buildDeb(`${name}.tar.gz`, architecture, join(work, arch), join(assets, `rmqctl_${version}_${architecture}.deb`))
}

write(join(assets, 'SHA256SUMS'), run(assets, 'sha256sum', ...fs.readdirSync(assets)))
fs.cpSync(assets, output, {recursive: true})
for (const file of fs.readdirSync(assets)) console.log(join(output, file))
