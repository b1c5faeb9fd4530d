import {spawnSync} from 'node:child_process'
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

/** Runs a Node.js program and returns its maximum resident set size. */
export function measurePeakMemoryMb(
  [nodePath, ...args]: readonly [string, ...string[]],
  env: NodeJS.ProcessEnv,
): number {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-bench-'))
  try {
    const hook = join(directory, 'hook.cjs')
    const resultFile = join(directory, 'peak')
    const writeStatement = `require('fs').writeFileSync(${JSON.stringify(resultFile)}, String(process.resourceUsage().maxRSS))`
    writeFileSync(hook, `process.on('exit', () => ${writeStatement})`)
    const {status} = spawnSync(nodePath, ['--require', hook, ...args], {env, stdio: ['ignore', 'ignore', 'inherit']})
    if (status !== 0) throw new Error(`${args.join(' ')} ended with ${status}.`)
    return Number(readFileSync(resultFile, 'utf8')) / 1024
  } finally {
    rmSync(directory, {recursive: true})
  }
}
