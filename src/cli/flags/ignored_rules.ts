import {UsageError} from '../../lib/errors.ts'
import {findCatchAllProblem} from '../../lib/patterns.ts'
import {findClosestMatch} from '../../lib/suggestion.ts'
import {accessRules} from '../../operations/diagnostics/access.ts'
import type {IgnoreTest} from '../../operations/diagnostics/finding.ts'
import {healthRules} from '../../operations/diagnostics/health/index.ts'
import {interruptionRules} from '../../operations/replace/interrupted.ts'
import {compilePattern} from '../views/conditions.ts'

/** The connectivity checks of `doctor` that `--ignore` accepts: those that can end with a warning. */
const checkNames = ['config', 'tcp', 'tls', 'chain', 'hostname', 'expiry', 'version', 'clock', 'vhost']
const ruleNames = [...healthRules, ...Object.values({...interruptionRules, ...accessRules})].map(({name}) => name)

/** Parses the values of `doctor --ignore RULE[:PATTERN]`. @throws UsageError */
export function parseIgnoredRules(values: readonly string[]): IgnoreTest {
  const entries = values.map(parseIgnoredRule)
  return (rule, name) =>
    entries.some((each) => each.rule === rule && (!each.isMatch || (name !== undefined && each.isMatch(name))))
}

function parseIgnoredRule(value: string): {rule: string; isMatch?: (name: string) => boolean} {
  const [rule = '', pattern] = value.split(/:(.*)/s)
  const names = [...ruleNames, ...checkNames]
  if (!names.includes(rule)) {
    const closest = findClosestMatch(rule, names)
    const advice = closest ? `did you mean '${closest}'?` : 'doctor prints the rule of each finding in brackets'
    throw new UsageError(`--ignore '${rule}' is not a rule or a connection check that doctor can ignore: ${advice}`)
  }
  if (pattern === undefined) return {rule}
  if (checkNames.includes(rule)) throw new UsageError(`--ignore ${rule} takes no pattern, because it has no objects`)
  const isMatch = compilePattern(pattern)
  const problem = findCatchAllProblem(pattern, compilePattern)
  if (problem) throw new UsageError(`--ignore '${value}' ${problem}`)
  return {rule, isMatch}
}
