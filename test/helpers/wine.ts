import {execFile, spawnSync} from 'node:child_process'
import {copyFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {promisify} from 'node:util'

import {installCondaPackages} from './broker/conda.ts'
import {detectMachine, runProgram} from './broker/machine.ts'
import {root} from './paths.ts'
import {requireProgram} from './programs.ts'

const machine = detectMachine()

/**
 * Installs conda-forge's Node.js 22 for Windows in the cache, unless it is there.
 *
 * @returns the directory of node.exe
 * @throws SourceUnavailable
 */
export function installWindowsNodejs(): string {
  return installCondaPackages('nodes/conda-forge-win-64-22', '--platform=win-64', 'nodejs=22')
}

const toWindowsPath = (path: string) => `Z:${path.replaceAll('/', '\\')}`

/** A new Wine prefix, with Node.js and npm in its PATH. */
export class Wine {
  /** The directory that is `C:\`. */
  readonly drive: string
  readonly #env: Record<string, string>

  /** @param prefix an empty directory */
  constructor(prefix: string) {
    this.drive = join(prefix, 'drive_c')
    this.#env = {
      PATH: machine.path,
      HOME: prefix,
      LANG: 'C.UTF-8',
      WINEPREFIX: prefix,
      WINEDEBUG: 'fixme-all',
      WINEDLLOVERRIDES: 'mscoree,mshtml=',
      WINEPATH: toWindowsPath(installWindowsNodejs()),
    }
    spawnSync(requireProgram('wineserver'), ['--persistent=60'], {env: this.#env, stdio: 'ignore'})
    spawnSync(requireProgram('wine'), ['winecfg', '-v', 'win10'], {env: this.#env, stdio: 'ignore'})
    copyFileSync(join(root, 'test/helpers/wine_launcher.cjs'), join(this.drive, 'launcher.cjs'))
    this.#addProcessPrng()
  }

  /** Wine 8 lacks `ProcessPrng`, which rolldown imports. This links a DLL that forwards it to its predecessor. */
  #addProcessPrng(): void {
    const cwd = join(this.drive, 'windows/system32')
    writeFileSync(join(cwd, 'prng.def'), 'EXPORTS\nProcessPrng = advapi32.SystemFunction036\n')
    const flags = ['-m', 'i386pep', '--shared', '--entry=0', '-o', 'bcryptprimitives.dll']
    runProgram(machine, [requireProgram('ld'), ...flags, 'prng.def'], {cwd})
  }

  /** Runs a command line with cmd, in a directory of this machine. */
  async cmd(
    line: string,
    cwd: string,
    env: NodeJS.ProcessEnv = {},
  ): Promise<{exitCode: number; stdout: string; stderr: string}> {
    const options = {cwd, env: {...this.#env, ...env}}
    const {stdout} = await promisify(execFile)('wine', ['node', 'C:\\launcher.cjs', line], options)
    return JSON.parse(stdout)
  }

  /** Ends the processes of this prefix. */
  stop(): void {
    for (const flag of ['--kill', '--wait']) spawnSync(requireProgram('wineserver'), [flag], {env: this.#env})
  }
}
