import {spawnSync} from 'node:child_process'
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

type Argv = readonly [nodePath: string, ...args: string[]]

export interface Usage {
  /** Wall-clock time. */
  seconds: number
  /** The maximum resident set size. */
  memoryMb: number
  /** The number of HTTP requests that undici has sent. */
  requestCount: number
}

/** Runs a Node.js program once. @throws Error unless it exits with 0 */
export function measureUsage([nodePath, ...args]: Argv, env: NodeJS.ProcessEnv): Usage {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-bench-'))
  try {
    const hook = join(directory, 'hook.cjs')
    const resultFile = join(directory, 'usage.json')
    writeFileSync(
      hook,
      `let requestCount = 0
require('node:diagnostics_channel').subscribe('undici:request:create', () => requestCount++)
process.on('exit', () => {
  const usage = {memoryMb: process.resourceUsage().maxRSS / 1024, requestCount}
  require('node:fs').writeFileSync(${JSON.stringify(resultFile)}, JSON.stringify(usage))
})
`,
    )
    const start = performance.now()
    const {status} = spawnSync(nodePath, ['--require', hook, ...args], {env, stdio: ['ignore', 'ignore', 'inherit']})
    const seconds = (performance.now() - start) / 1000
    if (status !== 0) throw new Error(`${args.join(' ')} exited with ${status}.`)
    return {seconds, ...JSON.parse(readFileSync(resultFile, 'utf8'))}
  } finally {
    rmSync(directory, {recursive: true})
  }
}

/** Runs a Node.js program and returns its maximum resident set size. */
export const measurePeakMemoryMb = (argv: Argv, env: NodeJS.ProcessEnv): number => measureUsage(argv, env).memoryMb
