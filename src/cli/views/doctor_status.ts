import {pluralize} from '../../lib/text.ts'
import type {ConnectivityResult} from '../../operations/diagnostics/connectivity/check_results.ts'
import {type Finding, isError} from '../../operations/diagnostics/finding.ts'
import {formatFindingSentence} from '../../operations/diagnostics/text.ts'
import type {PluginResult} from '../../output/nagios.ts'

/**
 * Summarises the results of `doctor` for `--formatter nagios`.
 *
 * @param report the findings, and the resources that the user may not list; `undefined` if no URL was usable
 * @param ignoredCount the number of findings that --ignore has suppressed; `undefined` without --ignore
 */
export function toDoctorStatus(
  checks: readonly ConnectivityResult[],
  report: {findings: readonly Finding[]; hidden: readonly string[]} | undefined,
  ignoredCount?: number,
): PluginResult {
  const describeChecks = (status: ConnectivityResult['status']) =>
    checks.filter((each) => each.status === status).map(({check, detail}) => `${check}: ${detail}`)
  const failures = describeChecks('failed')
  if (!report) return {status: 'UNKNOWN', summary: failures.join('\n')}
  const {findings, hidden} = report
  const errors = [...findings.filter(isError).map(formatFindingSentence), ...failures]
  if (errors.length === 0 && hidden.includes('nodes'))
    return {status: 'UNKNOWN', summary: 'the nodes were not checked: the user needs the monitoring tag.'}
  const warnings = [
    ...findings.filter((each) => !isError(each)).map(formatFindingSentence),
    ...describeChecks('warning'),
  ]
  const problems = [...errors, ...warnings]
  const counts = `${pluralize(errors.length, 'error')}, ${pluralize(warnings.length, 'warning')}:`
  const lines = problems.length > 0 ? [counts, ...problems] : ['No problems found.']
  // The end of a long message is truncated.
  if (ignoredCount) lines.unshift(describeIgnored(ignoredCount))
  if (hidden.length > 0) lines.push(`Not visible to this user: ${hidden.join(', ')}.`)
  return {
    status: errors.length > 0 ? 'CRITICAL' : warnings.length > 0 ? 'WARNING' : 'OK',
    summary: lines.join('\n'),
    metrics: [
      {label: 'errors', value: errors.length},
      {label: 'warnings', value: warnings.length},
      ...(ignoredCount === undefined ? [] : [{label: 'ignored', value: ignoredCount}]),
    ],
  }
}

export const describeIgnored = (count: number): string => `${pluralize(count, 'finding')} ignored.`
