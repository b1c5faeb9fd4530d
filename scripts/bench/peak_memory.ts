import {spawnSync} from 'node:child_process'
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

type Argv = readonly [nodePath: string, ...args: string[]]

export interface Usage {
  /** Wall-clock time. */
  seconds: number
  /** User and system time of all threads. */
  cpuSeconds: number
  /** The maximum resident set size. */
  memoryMb: number
  /** The number of HTTP requests that undici has sent. */
  requestCount: number
  /** How many of those requests have declared a shovel. */
  shovelCount: number
}

/** Runs a Node.js program once. @throws Error unless it exits with 0 */
export function measureUsage([nodePath, ...args]: Argv, env: NodeJS.ProcessEnv): Usage {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-bench-'))
  try {
    const hook = join(directory, 'hook.cjs')
    const resultFile = join(directory, 'usage.json')
    writeFileSync(
      hook,
      `let [requestCount, shovelCount] = [0, 0]
require('node:diagnostics_channel').subscribe('undici:request:create', ({request}) => {
  requestCount++
  if (request.method === 'PUT' && request.path.startsWith('/api/parameters/shovel/')) shovelCount++
})
process.on('exit', () => {
  const {maxRSS, userCPUTime, systemCPUTime} = process.resourceUsage()
  const usage = {cpuSeconds: (userCPUTime + systemCPUTime) / 1e6, memoryMb: maxRSS / 1024, requestCount, shovelCount}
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
