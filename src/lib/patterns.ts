/** Matches untrusted regular expressions in bounded time. Every pattern from a broker or a file is matched here. */

import {createContext, Script} from 'node:vm'
import {ToolError} from './errors.ts'

/** The processor time that a group of patterns may use: one second, plus a millisecond for each distinct name. */
export class MatchBudget {
  readonly #names = new Set<string>()
  #remainingMs = 1000

  get isExhausted(): boolean {
    return this.#remainingMs <= 0
  }

  /**
   * Runs `task`, which matches `name`, and deducts its processor time. Returns that time in milliseconds.
   *
   * The thread of a timeout is free of charge: on a busy machine, its start alone takes the millisecond of a name.
   */
  charge(name: string, task: () => void, {needsTimeout}: {needsTimeout: boolean}): number {
    if (!this.#names.has(name)) this.#remainingMs++
    this.#names.add(name)
    let start = process.threadCpuUsage()
    let usage: NodeJS.CpuUsage | undefined
    if (!needsTimeout) task()
    else
      runWithTimeout(() => {
        start = process.threadCpuUsage()
        task()
        usage = process.threadCpuUsage(start)
      })
    const {user, system} = usage ?? process.threadCpuUsage(start)
    const usedMs = (user + system) / 1000
    this.#remainingMs -= usedMs
    return usedMs
  }
}

const matchTimeoutMs = 100
/** A timeout starts a thread, which is not worthwhile for a match that takes a fraction of a second at worst. */
const maxStepsWithoutTimeout = 2e8
/** Up to this many steps, measuring the processor time would take longer than the match. */
const maxStepsWithoutBudget = 1e6

/** PatternSet stores each result as its index here. `undefined` means that the pattern was invalid or too slow. */
const outcomes = [undefined, false, true] as const

/** Patterns that are matched against the same names, such as the policies of a virtual host. */
export class PatternSet {
  readonly #patterns: (RegExp | undefined)[]
  readonly #results = new Map<string, Uint8Array>()
  readonly #stepsByLength = new Map<number, number>()
  readonly #budget

  /** @param patterns `undefined` stands for a pattern that could not be compiled */
  constructor(patterns: readonly (RegExp | undefined)[], budget = new MatchBudget()) {
    this.#budget = budget
    this.#patterns = patterns.map((pattern) => (pattern && isSafeToCompile(pattern) ? pattern : undefined))
  }

  /** Returns the results for `name` by pattern index: `undefined` if a pattern is invalid, or time has run out. */
  match(name: string): (index: number) => boolean | undefined {
    const results = this.#results.getOrInsertComputed(name, () => this.#evaluate(name))
    return (index) => outcomes[results[index] ?? 0]
  }

  #evaluate(name: string): Uint8Array {
    const patterns = this.#patterns
    const results = new Uint8Array(patterns.length)
    let index = 0
    let stalledMs = 0
    const resume = () => {
      for (; index < patterns.length; index++) results[index] = outcomes.indexOf(tryTest(patterns[index], name))
    }
    while (index < patterns.length && !this.#budget.isExhausted) {
      const start = index
      const usedMs = this.#budget.charge(name, resume, {needsTimeout: this.#needsTimeout(name)})
      // On a busy machine, the timeout can expire although the pattern has hardly run, so its attempts add up.
      stalledMs = index > start ? 0 : stalledMs + usedMs
      if (stalledMs < matchTimeoutMs / 5) continue
      patterns[index] = undefined
      this.#stepsByLength.clear()
    }
    return results
  }

  #needsTimeout(name: string): boolean {
    const length = Math.ceil(name.length / 16) * 16
    const sumSteps = () => this.#patterns.reduce((sum, pattern) => sum + (pattern ? countSteps(pattern, length) : 0), 0)
    return this.#stepsByLength.getOrInsertComputed(length, sumSteps) > maxStepsWithoutTimeout
  }
}

/**
 * Returns a function that matches names against an untrusted pattern in bounded time. That function throws ToolError (65)
 * if the pattern is too complex to evaluate.
 *
 * @param subject names the pattern in that error
 */
export function createMatcher(pattern: RegExp, subject: string, budget?: MatchBudget): (name: string) => boolean {
  const patterns = new PatternSet([pattern], budget)
  const typicalLength = 64
  const isTrivial = countSteps(pattern, typicalLength) <= maxStepsWithoutBudget
  return (name) => {
    const isMatch = isTrivial && name.length <= typicalLength ? tryTest(pattern, name) : patterns.match(name)(0)
    if (isMatch === undefined) throw new ToolError(`${subject} is too complex to evaluate.`, 'dataError')
    return isMatch
  }
}

/** V8 compiles a pattern on first use, and throws then if it is too large. */
function tryTest(pattern: RegExp | undefined, name: string): boolean | undefined {
  try {
    return pattern?.test(name)
  } catch {
    return undefined
  }
}

/** These are created on first use, because few commands need them. */
const sandboxCache: {script?: Script; context?: {task?: () => void}} = {}

function runWithTimeout(task: () => void): void {
  sandboxCache.script ??= new Script('task()')
  sandboxCache.context ??= createContext()
  sandboxCache.context.task = task
  try {
    sandboxCache.script.runInContext(sandboxCache.context, {timeout: matchTimeoutMs})
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error
  }
}

/** No timeout interrupts V8's compiler, which may follow every path of a pattern such as `(|)(|)(|)…`. */
function isSafeToCompile({source}: RegExp): boolean {
  const paths = countPaths(source, 1)
  return paths <= 1e5 && paths * source.length <= 1e8
}

/** Estimates the worst case. A counted group, such as `(a?){9}`, can repeat without consuming the name. */
const countSteps = ({source}: RegExp, length: number): number =>
  source.includes('){') ? Number.POSITIVE_INFINITY : (length + 1) * countPaths(source, length + 1) * source.length

const tokenPattern = /\\.|\[(?:\\.|[^\]\\])*\]|\(\??|(?:([*+?])|\{(\d+)(,\d*)?\})\??|./gs

/** Returns an upper bound for the backtracking paths, if each quantifier has `maxRepeats` optional repetitions. */
function countPaths(source: string, maxRepeats: number): number {
  let group = new GroupPaths()
  const parents: GroupPaths[] = []
  for (const [token, symbol, min, range] of source.matchAll(tokenPattern)) {
    if (symbol || min) {
      group.repeatLastAtom(countRounds({symbol, min, range}, maxRepeats))
    } else if (token === '|') {
      group = new GroupPaths(group.count)
    } else if (token.startsWith('(')) {
      parents.push(group)
      group = new GroupPaths()
    } else if (token === ')') {
      const {count} = group
      group = parents.pop() ?? group
      group.addAtom(count)
    } else {
      group.addAtom(1)
    }
  }
  return group.count
}

/** The repetitions that `countPaths` assumes for a quantifier: `+` has 1 required and `maxRepeats` optional ones. */
interface Rounds {
  required: number
  optional: number
}

/** The parts of a quantifier: either a `symbol` such as `+`, or the `2` and the `,5` of `{2,5}`. */
type Quantifier = Record<'symbol' | 'min' | 'range', string | undefined>

function countRounds({symbol, min, range}: Quantifier, maxRepeats: number): Rounds {
  if (symbol === '?') return {required: 0, optional: 1}
  if (symbol === '*') return {required: 0, optional: maxRepeats}
  if (symbol === '+') return {required: 1, optional: maxRepeats}
  // V8 unrolls up to three optional rounds.
  return {required: Math.min(Number(min), 1000), optional: range ? Math.max(maxRepeats, 3) : 0}
}

/** Counts the backtracking paths through one `(…)` group, as `countPaths` scans it. */
class GroupPaths {
  #beforeLastAtom = 1
  #lastAtom = 1
  readonly earlierAlternatives: number

  /** @param earlierAlternatives the paths through the alternatives before the current one: 2 at `c` in `(a|b|c)` */
  constructor(earlierAlternatives = 0) {
    this.earlierAlternatives = earlierAlternatives
  }

  get count(): number {
    return this.earlierAlternatives + this.#beforeLastAtom * this.#lastAtom
  }

  addAtom(pathCount: number): void {
    this.#beforeLastAtom *= this.#lastAtom
    this.#lastAtom = pathCount
  }

  repeatLastAtom({required, optional}: Rounds): void {
    this.#lastAtom = this.#lastAtom ** (required + optional) * (optional + 1)
  }
}

/**
 * Detects a pattern that matches every name or the empty string, and so may select far more objects than intended. An unset
 * shell variable causes that in patterns such as `^$PREFIX`, `a|$B` or `^$PREFIX[a-z]*$`. The patterns `.*` and `^$` are
 * accepted as deliberate.
 *
 * @param compile returns the predicate for a pattern, in the dialect (PCRE or JavaScript) of the flag that has supplied it
 * @returns the problem and its remedy, to follow the pattern in a sentence. `undefined` if the pattern is acceptable, or
 *   does not compile.
 */
export function findCatchAllProblem(
  pattern: string,
  compile: (pattern: string) => (name: string) => boolean,
): string | undefined {
  if (pattern === '.*' || pattern === '^$') return undefined
  const characters = Array.from({length: 95}, (_, index) => String.fromCharCode(32 + index))
  const sampleNames = [...characters, 'é', characters.join('').padEnd(255)]
  // The samples lack the names that `(?!keep)` excludes, so an empty alternative makes it exclude all. `(?!$)` excludes none.
  const withTotalExclusions = pattern.replaceAll(/\(\?<?!(?!(\(\))?\$\))/g, '$&|')
  try {
    if (sampleNames.every(compile(withTotalExclusions)))
      return 'matches every name: to select everything, use the pattern .*'
    if (compile(pattern)(''))
      return 'matches an empty name, as after an unset variable: require a character, for example with + instead of * or a final .+'
    return undefined
  } catch {
    return undefined
  }
}

/** Compiles a regular expression in JavaScript syntax, and throws SyntaxError if it is invalid. */
export const compileUnicodePattern = (pattern: string): ((name: string) => boolean) =>
  createMatcher(new RegExp(pattern, 'u'), `the pattern ${JSON.stringify(pattern)}`)
