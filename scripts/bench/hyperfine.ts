import {spawnSync} from 'node:child_process'
import {mkdtempSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {requireProgram} from '../../test/helpers/programs.ts'

export interface Timing {
  /** Wall-clock time in seconds. */
  median: number
}

export interface TimingOptions {
  runs: number
  env: NodeJS.ProcessEnv
  /** The command line to run before each run of a command, by its name. */
  prepare?: Record<string, string[]>
}

/** @throws Error if hyperfine is not installed */
export function getHyperfineVersion(): string {
  return spawnSync(requireProgram('hyperfine'), ['--version'], {encoding: 'utf8'}).stdout.trim()
}

/** hyperfine splits its commands as a shell would. */
const shellQuote = (arg: string) => `'${arg.replaceAll("'", `'\\''`)}'`

/** The commands are interleaved over this many rounds, so that background load affects all of them. */
const roundCount = 5

/** Times command lines with hyperfine. Each must exit with 0. */
export function timeCommands<Name extends string>(
  commands: Record<Name, string[]>,
  {runs, env, prepare}: TimingOptions,
): Record<Name, Timing> {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-bench-'))
  try {
    const reportFile = join(directory, 'report.json')
    const names = Object.keys(commands) as Name[]
    const commandArgs = names.flatMap((name) => ['--command-name', name, commands[name].map(shellQuote).join(' ')])
    const flags = [
      '--shell=none',
      `--runs=${Math.max(2, Math.ceil(runs / roundCount))}`,
      '--style=none',
      `--export-json=${reportFile}`,
    ]
    if (prepare)
      for (const name of names) flags.push('--prepare', (prepare[name] ?? ['true']).map(shellQuote).join(' '))
    const roundResults = Array.from({length: roundCount}, (_, round) => {
      const warmup = `--warmup=${round === 0 ? 2 : 0}`
      const {status} = spawnSync('hyperfine', [...flags, warmup, ...commandArgs], {
        env,
        stdio: ['ignore', 'ignore', 'inherit'],
      })
      if (status !== 0) throw new Error(`hyperfine exited with ${status}.`)
      return (JSON.parse(readFileSync(reportFile, 'utf8')) as {results: HyperfineResult[]}).results
    })
    const timings = names.map((name, index) => {
      const commandResults = roundResults.map((results) => results[index] as HyperfineResult)
      return [name, {median: median(commandResults.flatMap(({times}) => times))}]
    })
    return Object.fromEntries(timings) as Record<Name, Timing>
  } finally {
    rmSync(directory, {recursive: true})
  }
}

interface HyperfineResult {
  times: number[]
}

const median = (numbers: number[]) => numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)] as number
