import {spawnSync} from 'node:child_process'
import {mkdtempSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {requireProgram} from '../../test/helpers/programs.js'

export interface Timing {
  /** seconds */
  median: number
  /** processor time in seconds; it depends less on other work of the machine */
  cpu: number
}

export interface Run {
  runs: number
  env: NodeJS.ProcessEnv
  /** A folder to remove before each run. */
  without?: string
}

/**
 * @returns the version of hyperfine
 * @throws Error if it is not installed
 */
export function readyHyperfine(): string {
  return spawnSync(requireProgram('hyperfine'), ['--version'], {encoding: 'utf8'}).stdout.trim()
}

/** Quotes a word, because hyperfine splits its commands as a shell would. */
const quoted = (word: string) => `'${word.replaceAll("'", `'\\''`)}'`

/** The commands take turns in so many rounds, so that other work on the machine slows all of them. */
const rounds = 5

/** Times command lines with hyperfine. Each must exit with 0. */
export function time<Name extends string>(
  commands: Record<Name, string[]>,
  {runs, env, without}: Run,
): Record<Name, Timing> {
  const folder = mkdtempSync(join(tmpdir(), 'rmqctl-bench-'))
  try {
    const report = join(folder, 'report.json')
    const names = Object.keys(commands) as Name[]
    const lines = names.flatMap((name) => ['--command-name', name, commands[name].map(quoted).join(' ')])
    // The second warm-up call fills the compile cache.
    const options = [
      '--shell=none',
      '--warmup=2',
      `--runs=${Math.max(2, Math.ceil(runs / rounds))}`,
      '--style=none',
      `--export-json=${report}`,
    ]
    if (without) options.push('--prepare', `rm -rf ${quoted(without)}`)
    const all = Array.from({length: rounds}, () => {
      const {status} = spawnSync('hyperfine', [...options, ...lines], {env, stdio: ['ignore', 'ignore', 'inherit']})
      if (status !== 0) throw new Error(`hyperfine ended with ${status}.`)
      return (JSON.parse(readFileSync(report, 'utf8')) as {results: Result[]}).results
    })
    const timings = names.map((name, at) => {
      const own = all.map((results) => results[at] as Result)
      return [
        name,
        {median: median(own.flatMap(({times}) => times)), cpu: median(own.map(({user, system}) => user + system))},
      ]
    })
    return Object.fromEntries(timings) as Record<Name, Timing>
  } finally {
    rmSync(folder, {recursive: true})
  }
}

interface Result {
  times: number[]
  user: number
  system: number
}

const median = (numbers: number[]) =>
  numbers.toSorted((one, other) => one - other)[Math.floor(numbers.length / 2)] as number
