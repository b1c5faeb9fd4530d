/**
 * Builds a single executable application that embeds the Node.js running this script, which must be an official build of
 * Node.js 26 or later.
 *
 * Usage: node scripts/standalone.js [DIRECTORY] [ARM64_NODE] (default directory: `standalone`)
 *
 * To cross-build on Linux x64, pass `bin/node` from the arm64 archive of the same Node.js version. This requires the Debian
 * packages qemu-user, libc6-arm64-cross, libstdc++6-arm64-cross and libatomic1-arm64-cross.
 */
import {spawnSync} from 'node:child_process'
import {copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import Module from 'node:module'
import {tmpdir} from 'node:os'
import {join, resolve} from 'node:path'

import {separator} from './licenses.js'
import {build, install, root} from './setup.js'

const builder = process.execPath
const [target = join(root, 'standalone'), node = builder] = process.argv.slice(2)
const nodeLicense = join(node, process.platform === 'win32' ? '../LICENSE' : '../../LICENSE')
const blocker = findBlocker()
if (blocker) {
  console.error(`Cannot build the standalone executable: ${blocker}.`)
  console.error('Run this script with Node.js 26 or later, unpacked from an archive from nodejs.org.')
  process.exit(1)
}

install()
build()
const {build: bundle} = await import('rolldown')
const {default: options} = await import('../rolldown.config.js')
const emulator = node === builder ? [] : ['/usr/bin/qemu-aarch64', '-L', '/usr/aarch64-linux-gnu']
const output = resolve(target, process.platform === 'win32' ? 'rmqctl.exe' : 'rmqctl')
const folder = mkdtempSync(join(tmpdir(), 'rmqctl-standalone-'))
try {
  const [program, compiled, config] = ['program', 'compiled', 'config.json'].map((name) => join(folder, name))
  await bundle({...options, output: {...options.output, dir: folder, codeSplitting: false}})
  writeFileSync(program, Module.wrap(readFileSync(join(folder, 'main.cjs'), 'utf8')))
  // The empty environment keeps the builder's own settings out.
  const alone = {env: {PATH: '', HOME: folder}, stdio: ['ignore', 'ignore', 2]}
  const compile = [join(import.meta.dirname, 'standalone/compile.cjs'), program, compiled, join(root, 'dist')]
  const [command, ...words] = [...emulator, node, ...compile]
  run(command, words, alone)
  writeFileSync(
    config,
    JSON.stringify({
      main: join(import.meta.dirname, 'standalone/main.cjs'),
      output,
      executable: stripped(node),
      disableExperimentalSEAWarning: true,
      assets: {
        program,
        compiled,
        'names.json': join(root, 'dist/names.json'),
        '../oclif.manifest.json': join(root, 'oclif.manifest.json'),
      },
    }),
  )
  mkdirSync(target, {recursive: true})
  run(builder, ['--build-sea', config])
  if (process.platform === 'darwin') run('codesign', ['--sign', '-', output])
  const licenses = [join(root, 'dist/THIRD_PARTY_LICENSES.txt'), nodeLicense]
  const texts = licenses.map((file) => readFileSync(file, 'utf8'))
  writeFileSync(join(target, 'THIRD_PARTY_LICENSES.txt'), texts.join(separator))
  copyFileSync(join(root, 'LICENSE'), join(target, 'LICENSE'))
  console.log(output)
} finally {
  rmSync(folder, {recursive: true})
}

function findBlocker() {
  if (Number.parseInt(process.versions.node, 10) < 26) return `Node.js ${process.versions.node} is too old`
  const {node_shared: isShared, node_shared_openssl: hasSharedOpenssl} = process.config.variables
  if (isShared || hasSharedOpenssl) return 'this Node.js build depends on shared libraries'
  if (!existsSync(nodeLicense)) return `the Node.js licence is missing (${nodeLicense})`
}

/** Removes the symbol table, a fifth of the file, if the machine has `strip`. */
function stripped(node) {
  const copy = join(folder, 'node')
  const {status} = process.platform === 'linux' ? spawnSync('strip', ['-o', copy, node]) : {status: 1}
  return status === 0 ? copy : node
}

function run(command, args, options) {
  const {status, error} = spawnSync(command, args, {stdio: ['ignore', 2, 2], ...options})
  if (status !== 0) throw new Error(`${command} ${args.join(' ')} failed with ${error?.message ?? status}`)
}
