import {Float} from './float.js'

/** Makes a number of what the JSON of the broker has, where fractions are objects. */
export const numberOf = (value: unknown): number => (value instanceof Float ? value.value : Number(value))

/** V8 creates the formatter on first use, which takes 15 ms, and then reuses it. */
const withSeparators = (value: number | bigint): string => value.toLocaleString('en-US')

/** Such as `12,408`; empty if the broker does not say. */
export const count = (value: number | bigint | undefined): string => (value === undefined ? '' : withSeparators(value))

/** Such as `1 message` or `12,408 messages`. */
export const amount = (value: number, noun: string): string => `${count(value)} ${noun}${value === 1 ? '' : 's'}`

/** With at most three decimals, such as `0.875`. */
export const number = (value: number | bigint | Float): string => withSeparators(numberOf(value))

/** A rate per second, such as `12.4`. */
export function rate(value: number | bigint | Float | undefined): string {
  if (value === undefined) return ''
  const number = numberOf(value)
  return number >= 1000 ? count(Math.round(number)) : number.toFixed(1)
}

/** Such as `62 GB`. */
export function size(value: number | bigint | Float | undefined): string {
  if (value === undefined) return ''
  const bytes = numberOf(value)
  const units = ['B', 'kB', 'MB', 'GB', 'TB']
  const power = bytes < 1000 ? 0 : Math.min(units.length - 1, Math.floor(Math.log10(bytes) / 3))
  const scaled = bytes / 1000 ** power
  return `${scaled < 10 && power > 0 ? scaled.toFixed(1) : Math.round(scaled)} ${units[power]}`
}

/** Such as `2026-12-24 18:04:05`, where the user is. */
export const dateAndTime = (date: Date): string => date.toLocaleString('sv')

export const time = (date: Date): string => date.toTimeString().slice(0, 8)

const durations = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1000],
] as const

/** A time in milliseconds in the largest unit that gives a whole number: `90 seconds`, `2 hours`. */
export function duration(ms: number): string {
  const [unit, length] = durations.find(([, length]) => ms >= length && ms % length === 0) ?? ['ms', 1]
  const number = ms / length
  return unit === 'ms' || number === 1 ? `${number} ${unit}` : `${number} ${unit}s`
}

/** A time in milliseconds that need not be exact, such as `14 minutes`. */
export function roughly(ms: number): string {
  const [, length] = durations.find(([, length]) => ms >= 2 * length) ?? ['second', 1000]
  return duration(Math.max(1, Math.floor(ms / length)) * length)
}

/** The largest of any number of values, or -Infinity for none. A spread into `Math.max` overflows the stack at about 120,000. */
export const maxOf = (values: readonly number[]): number =>
  values.reduce((max, value) => Math.max(max, value), Number.NEGATIVE_INFINITY)
