/**
 * Builds one executable that needs no Node.js. It is a single executable application of Node.js 26, which is installed from its
 * npm package.
 *
 * Usage: node scripts/standalone.js [directory] [processor] (default: `standalone`, and the processor of this machine)
 *
 * On Linux for x64, the processor can be `arm64`. That needs Debian's packages qemu-user, libc6-arm64-cross,
 * libstdc++6-arm64-cross and libatomic1-arm64-cross.
 */
import {spawnSync} from 'node:child_process'
import {mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import Module from 'node:module'
import {tmpdir} from 'node:os'
import {join, resolve} from 'node:path'

import {separator} from './licenses.js'
import {build, install, root} from './setup.js'

install()
build()
const {build: bundle} = await import('rolldown')
const {default: options} = await import('../rolldown.config.js')
const {tsImport} = await import('tsx/esm/api')
const {portableNodeOf} = await tsImport('../test/helpers/nodejs.ts', import.meta.url)
const [target = join(root, 'standalone'), processor = process.arch] = process.argv.slice(2)
const builder = portableNodeOf(26)
const node = portableNodeOf(26, processor)
const emulator = processor === process.arch ? [] : ['/usr/bin/qemu-aarch64', '-L', '/usr/aarch64-linux-gnu']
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
  const licenses = [join(root, 'dist/THIRD_PARTY_LICENSES.txt'), join(node, '../../LICENSE')]
  const texts = licenses.map((file) => readFileSync(file, 'utf8'))
  writeFileSync(join(target, 'THIRD_PARTY_LICENSES.txt'), texts.join(separator))
  console.log(output)
} finally {
  rmSync(folder, {recursive: true})
}

/** Removes the names of functions, a fifth of the file, if the machine has `strip`. */
function stripped(node) {
  const copy = join(folder, 'node')
  const {status} = process.platform === 'linux' ? spawnSync('strip', ['-o', copy, node]) : {status: 1}
  return status === 0 ? copy : node
}

function run(command, args, options) {
  const {status, error} = spawnSync(command, args, {stdio: ['ignore', 2, 2], ...options})
  if (status !== 0) throw new Error(`${command} ${args.join(' ')} ended with ${error?.message ?? status}`)
}
