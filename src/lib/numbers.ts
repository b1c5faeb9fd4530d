import type {Float} from './float.ts'
import {pluralize, selectPlural} from './text.ts'

/** V8 creates the formatter on first use, which takes 15 ms, and then reuses it. */
const formatWithSeparators = (value: number | bigint): string => value.toLocaleString('en-US')

/** Formats a count such as `12,408`. Returns '' for `undefined`. */
export const formatCount = (value: number | bigint | undefined): string =>
  value === undefined ? '' : formatWithSeparators(value)

/** Formats a count with a noun, such as `1 message`, `12,408 messages` or, if it is unknown, `? messages`. */
export const formatQuantity = (value: number | undefined, noun: string, plural?: string): string =>
  `${formatCount(value) || '?'} ${selectPlural(value ?? 0, noun, plural)}`

/** Formats a number with thousands separators and at most three decimals, such as `1,200.875`. */
export const formatNumber = (value: number | bigint | Float): string => formatWithSeparators(Number(value))

/** Formats a per-second rate such as `12.4`. Returns '' for `undefined`. */
export function formatPerSecond(value: number | bigint | Float | undefined): string {
  if (value === undefined) return ''
  const perSecond = Number(value)
  return perSecond >= 1000 ? formatCount(Math.round(perSecond)) : perSecond.toFixed(1)
}

/** Formats a number of bytes in decimal units, such as `62 GB`. Returns '' for `undefined`. */
export function formatSize(value: number | bigint | Float | undefined): string {
  if (value === undefined) return ''
  const bytes = Number(value)
  const units = ['B', 'kB', 'MB', 'GB', 'TB']
  const power = bytes < 1000 ? 0 : Math.min(units.length - 1, Math.floor(Math.log10(bytes) / 3))
  const scaled = bytes / 1000 ** power
  return `${scaled < 10 && power > 0 ? scaled.toFixed(1) : Math.round(scaled)} ${units[power]}`
}

/** Formats a date in the local time zone, such as `2026-12-24 18:04:05`. */
export const formatDateTime = (date: Date): string => date.toLocaleString('sv')

/** Formats the local time of day, such as `18:04:05`. */
export const formatTime = (date: Date): string => date.toTimeString().slice(0, 8)

const durationUnits = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1000],
] as const

/** Formats a duration in the largest unit that divides it evenly, such as `90 seconds` or `2 hours`. */
export function formatDuration(ms: number): string {
  const [unit, unitMs] = durationUnits.find(([, unitMs]) => ms >= unitMs && ms % unitMs === 0) ?? ['ms', 1]
  const count = ms / unitMs
  return unit === 'ms' ? `${count} ms` : pluralize(count, unit)
}

/** Formats a duration rounded down to a convenient unit, such as `14 minutes`. The minimum is `1 second`. */
export function formatApproximateDuration(ms: number): string {
  const [, unitMs] = durationUnits.find(([, unitMs]) => ms >= 2 * unitMs) ?? ['second', 1000]
  return formatDuration(Math.max(1, Math.floor(ms / unitMs)) * unitMs)
}

/** Returns the largest value, or -Infinity. Spreading into `Math.max` overflows the stack at about 120,000 values. */
export const maxOf = (values: readonly number[]): number =>
  values.reduce((max, value) => Math.max(max, value), Number.NEGATIVE_INFINITY)
