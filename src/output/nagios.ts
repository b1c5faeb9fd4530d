import {AlreadyReported, nagiosExitCodes} from '../lib/errors.ts'
import {redactSecrets} from '../lib/redact.ts'
import type {Io} from './io.ts'
import {escapeLineForTerminal} from './terminal.ts'

/** The inclusive bounds of a Nagios threshold. A value outside them raises an alert. */
export interface Range {
  min: number
  max: number
}

/** One item of Nagios performance data, such as `errors=0`. */
export interface Metric {
  label: string
  value: number | 'unknown'
  unit?: 's' | 'B' | undefined
  warning?: Range | undefined
  critical?: Range | undefined
}

export interface PluginResult {
  status: keyof typeof nagiosExitCodes
  /** What the health check has found, in one or more lines. */
  summary: string
  metrics?: readonly Metric[]
}

/** The limit in bytes for the summary. NRPE 2 passes on only 1,024 bytes, and the performance data comes last. */
const maxMessageSize = 700

/**
 * Prints the one line of a monitoring plugin, such as `RABBITMQ OK - No problems found. | errors=0`.
 *
 * @returns the exit code, from 0 to 3
 * @see https://www.monitoring-plugins.org/doc/guidelines.html#PLUGOUTPUT
 */
export function printPluginResult(io: Io, {status, summary, metrics = []}: PluginResult): number {
  // A secret that is truncated first would not be recognised.
  const text = truncate(escapeLineForTerminal(toSingleLine(io.redactor.text(redactSecrets(summary)))))
  const performanceData = metrics.length > 0 ? ` | ${metrics.map(formatMetric).join(' ')}` : ''
  io.writeRedacted(io.stdout, `RABBITMQ ${status} - ${text}${performanceData}\n`)
  return nagiosExitCodes[status]
}

/**
 * Prints the result of a check for Nagios, with the run time of the process as the metric `time`.
 *
 * @throws AlreadyReported unless the status is OK
 */
export function finishCheck(io: Io, {metrics = [], ...result}: PluginResult): void {
  const time: Metric = {label: 'time', value: Number(process.uptime().toFixed(3)), unit: 's'}
  const exitCode = printPluginResult(io, {...result, metrics: [...metrics, time]})
  if (result.status !== 'OK') throw new AlreadyReported(exitCode)
}

/** Joins the lines of a summary, and escapes `|`, which would start the performance data. */
const toSingleLine = (summary: string) =>
  summary
    .trim()
    .replaceAll(/([.:?]?)\s*\n\s*/g, (_, punctuation) => `${punctuation || ','} `)
    .replaceAll(/\p{Cc}/gu, ' ')
    .replaceAll('|', '%7C')

function truncate(text: string): string {
  const {read} = new TextEncoder().encodeInto(text, new Uint8Array(maxMessageSize))
  return read < text.length ? `${text.slice(0, read)}...` : text
}

function formatMetric({label, value, unit, warning, critical}: Metric): string {
  const quantity = value === 'unknown' ? 'U' : `${value}${unit ?? ''}`
  // The key of a table may have any character.
  const name = label.replaceAll(/[^\w.-]/g, '_')
  return `${name}=${quantity};${formatRange(warning, value)};${formatRange(critical, value)}`.replace(/;+$/, '')
}

/** Formats a threshold in the range syntax of Nagios. `10` is from 0 to 10, `~:10` at most 10, and `2:` at least 2. */
function formatRange(range: Range | undefined, value: Metric['value']): string {
  if (!range) return ''
  const max = Number.isFinite(range.max) ? `${range.max}` : ''
  if (Number.isFinite(range.min)) return `${range.min}:${max}`
  return max !== '' && (Number(value) < 0 || range.max < 0) ? `~:${max}` : max
}
