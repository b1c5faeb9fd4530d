import {UsageError} from '../../lib/errors.js'

/** Options for the number of partitions. Binding keys are called routing keys up to 3.x. */
export interface PartitionOptions {
  partitions?: number | undefined
  'binding-keys'?: string | undefined
  'routing-keys'?: string | undefined
}

/** @throws UsageError with the text of the original */
export function checkPartitions(options: PartitionOptions): void {
  const {partitions, 'binding-keys': binding, 'routing-keys': routing} = options
  if (binding !== undefined && routing !== undefined) throw new UsageError('Specify --binding-keys only.')
  if (partitions === undefined) return
  if ((binding ?? routing) !== undefined) throw new UsageError('Specify --partitions or --binding-keys, not both.')
  if (partitions < 1) throw new UsageError('The partition number must be greater than 0')
}

/** Returns the given keys, or `0`, `1`, `2` … without any. */
export function getBindingKeys(options: PartitionOptions): string[] {
  const {partitions = 3, 'binding-keys': binding, 'routing-keys': routing} = options
  const words = (binding ?? routing)?.split(',').filter((word) => word !== '')
  return words?.map((word) => word.trim()) ?? Array.from({length: partitions}, (_, i) => String(i))
}

/** Options that apply to each partition. */
export interface StreamOptions {
  'max-length-bytes'?: string | undefined
  'max-age'?: string | undefined
  'stream-max-segment-size-bytes'?: string | undefined
  'leader-locator'?: string | undefined
  'initial-cluster-size'?: number | undefined
}

/** @throws UsageError with the text of the original */
export function checkOptions(options: StreamOptions): void {
  for (const name of ['max-length-bytes', 'stream-max-segment-size-bytes'] as const) {
    const text = options[name]
    if (text !== undefined && parseSize(text, true) === undefined)
      throw new UsageError(`Invalid value for --${name}, valid example values: 100gb, 50mb`)
  }
  // The original has the missing "be" and the double "e.g." too.
  if (options['max-age'] !== undefined && parseDuration(options['max-age']) === undefined)
    throw new UsageError(
      'Invalid value for --max-age, the value must a ISO 8601 duration, e.g. e.g. PT10M30S for 10 minutes 30 seconds, P5DT8H for 5 days 8 hours.',
    )
  const {'leader-locator': locator, 'initial-cluster-size': size} = options
  if (locator !== undefined && !['client-local', 'balanced', 'random', 'least-leaders'].includes(locator))
    throw new UsageError('Invalid value for --leader-locator, valid values are client-local, balanced.')
  if (size !== undefined && size < 1)
    throw new UsageError('Invalid value for --initial-cluster-size, the value must be positive.')
}

/** How the result depends on the release. */
export interface Habits {
  /** Whether `k`, `M` and `G` are powers of 1000, as from 3.13 on. */
  isDecimal: boolean
  /** Whether leaders are balanced by default, as from 3.12 on. */
  isBalanced: boolean
}

/** Returns the queue arguments of each partition. */
export function streamArguments(
  options: StreamOptions,
  {isDecimal, isBalanced}: Habits,
): Record<string, string | number> {
  const {'max-length-bytes': length, 'max-age': age, 'stream-max-segment-size-bytes': segment} = options
  const {'leader-locator': locator = isBalanced ? 'balanced' : undefined, 'initial-cluster-size': size} = options
  return {
    'x-queue-type': 'stream',
    ...(length !== undefined && {'x-max-length-bytes': parseSize(length, isDecimal) ?? 0}),
    ...(age !== undefined && {'x-max-age': `${parseDuration(age)}s`}),
    ...(segment !== undefined && {'x-stream-max-segment-size-bytes': parseSize(segment, isDecimal) ?? 0}),
    ...(locator !== undefined && {'x-queue-leader-locator': locator}),
    ...(size !== undefined && {'x-initial-cluster-size': size}),
  }
}

const powers = {k: 1, m: 2, g: 3, t: 4, p: 5}

function parseSize(text: string, isDecimal: boolean): number | undefined {
  const [, count, unit = '', ending = ''] = /^(\d+)(?:([kmgtp])(i?b?)?)?$/i.exec(text) ?? []
  if (count === undefined) return undefined
  const power = powers[unit.toLowerCase() as keyof typeof powers] ?? 0
  const isBinary = /i/i.test(ending) || (ending === '' && !isDecimal)
  return Number(count) * (isBinary ? 1024 : 1000) ** power
}

const perUnit = [365 * 86400, 30 * 86400, 86400, 3600, 60, 1]

/** Converts an ISO 8601 duration. Like the original, counts 365 days for a year and 30 for a month. */
function parseDuration(text: string): number | undefined {
  const pattern = /^[-+]?P(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)(?:\.\d+)?S)?)?$/
  const [, ...parts] = pattern.exec(text) ?? []
  if (parts.length === 0) return undefined
  return parts.reduce((sum, part, i) => sum + Number(part ?? 0) * (perUnit[i] ?? 0), 0)
}

const unitSeconds = {Y: 365 * 86400, M: 30 * 86400, D: 86400, h: 3600, m: 60, s: 1}

/** Converts an age such as `7D`. Like the broker, ignores everything after a line feed. */
export function parseMaxAgeMs(age: string): bigint | undefined {
  const [, count = '', unit = ''] = /^(\d*)([^\n]*)/.exec(age) ?? []
  if (!/[1-9]/.test(count) || !Object.hasOwn(unitSeconds, unit)) return undefined
  return BigInt(count) * BigInt(unitSeconds[unit as keyof typeof unitSeconds]) * 1000n
}
