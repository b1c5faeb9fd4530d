import {UsageError} from '../../../lib/errors.ts'
import {supports} from '../../../model/capabilities.ts'
import {secondsPerAgeUnit} from '../../../model/retention.ts'

/** The flags that define the partitions of a super stream. Binding keys are called routing keys up to 3.x. */
export interface PartitionOptions {
  partitions?: number | undefined
  'binding-keys'?: string | undefined
  'routing-keys'?: string | undefined
}

/** Validates the flags, and throws a UsageError (64) with the message of rabbitmq-streams. */
export function assertValidPartitionOptions(options: PartitionOptions): void {
  const {partitions, 'binding-keys': bindingKeys, 'routing-keys': routingKeys} = options
  if (bindingKeys !== undefined && routingKeys !== undefined) throw new UsageError('Specify --binding-keys only.')
  if (partitions === undefined) return
  if ((bindingKeys ?? routingKeys) !== undefined)
    throw new UsageError('Specify --partitions or --binding-keys, not both.')
  if (partitions < 1) throw new UsageError('The partition number must be greater than 0')
}

/** Returns the binding keys from the flags, or else one per partition: `0`, `1`, `2` and so on. */
export function getBindingKeys(options: PartitionOptions): string[] {
  const {partitions = 3, 'binding-keys': bindingKeys, 'routing-keys': routingKeys} = options
  const keys = (bindingKeys ?? routingKeys)?.split(',').filter((key) => key !== '')
  return keys?.map((key) => key.trim()) ?? Array.from({length: partitions}, (_, i) => String(i))
}

/** The flags that apply to each partition of a super stream. */
export interface StreamOptions {
  'max-length-bytes'?: string | undefined
  'max-age'?: string | undefined
  'stream-max-segment-size-bytes'?: string | undefined
  'leader-locator'?: string | undefined
  'initial-cluster-size'?: number | undefined
  'stream-initial-offset'?: number | undefined
}

/** Validates the flags, and throws a UsageError (64) with the message of rabbitmq-streams. */
export function assertValidStreamOptions(options: StreamOptions): void {
  for (const name of ['max-length-bytes', 'stream-max-segment-size-bytes'] as const) {
    const text = options[name]
    if (text !== undefined && parseSize(text, true) === undefined)
      throw new UsageError(`Invalid value for --${name}, valid example values: 100gb, 50mb`)
  }
  // The missing "be" and the repeated "e.g." reproduce the message of rabbitmq-streams.
  if (options['max-age'] !== undefined && parseDuration(options['max-age']) === undefined)
    throw new UsageError(
      'Invalid value for --max-age, the value must a ISO 8601 duration, e.g. e.g. PT10M30S for 10 minutes 30 seconds, P5DT8H for 5 days 8 hours.',
    )
  const {'leader-locator': locator, 'initial-cluster-size': clusterSize} = options
  if (locator !== undefined && !['client-local', 'balanced', 'random', 'least-leaders'].includes(locator))
    throw new UsageError('Invalid value for --leader-locator, valid values are client-local, balanced.')
  if (clusterSize !== undefined && clusterSize < 1)
    throw new UsageError('Invalid value for --initial-cluster-size, the value must be positive.')
  const offset = options['stream-initial-offset'] ?? 0
  if (offset < 0 || !Number.isSafeInteger(offset))
    throw new UsageError(
      `Invalid value for --stream-initial-offset, the value must be between 0 and ${Number.MAX_SAFE_INTEGER}.`,
    )
}

/** Returns the queue arguments of each partition of a super stream, with the defaults of a RabbitMQ version. */
export function toStreamArguments(options: StreamOptions, version: string): Record<string, string | number> {
  const isDecimal = supports(version, 'decimalSizeUnits')
  const isBalanced = supports(version, 'balancedStreamLeaders')
  const {'max-length-bytes': maxLength, 'max-age': maxAge, 'stream-max-segment-size-bytes': segmentSize} = options
  const {'leader-locator': locator = isBalanced ? 'balanced' : undefined, 'initial-cluster-size': clusterSize} = options
  const {'stream-initial-offset': offset} = options
  return {
    'x-queue-type': 'stream',
    ...(maxLength !== undefined && {'x-max-length-bytes': parseSize(maxLength, isDecimal) ?? 0}),
    ...(maxAge !== undefined && {'x-max-age': `${parseDuration(maxAge)}s`}),
    ...(segmentSize !== undefined && {'x-stream-max-segment-size-bytes': parseSize(segmentSize, isDecimal) ?? 0}),
    ...(locator !== undefined && {'x-queue-leader-locator': locator}),
    ...(clusterSize !== undefined && {'x-initial-cluster-size': clusterSize}),
    ...(offset !== undefined && {'x-stream-initial-offset': offset}),
  }
}

const unitExponents = {k: 1, m: 2, g: 3, t: 4, p: 5}

function parseSize(text: string, isDecimal: boolean): number | undefined {
  const [, count, unit = '', suffix = ''] = /^(\d+)(?:([kmgtp])(i?b?)?)?$/i.exec(text) ?? []
  if (count === undefined) return undefined
  const exponent = unitExponents[unit.toLowerCase() as keyof typeof unitExponents] ?? 0
  const isBinary = /i/i.test(suffix) || (suffix === '' && !isDecimal)
  return Number(count) * (isBinary ? 1024 : 1000) ** exponent
}

const durationPartSeconds = [365 * 86400, 30 * 86400, 86400, 3600, 60, 1]

/** Converts an ISO 8601 duration to seconds. Like rabbitmq-streams, counts 365 days for a year and 30 for a month. */
function parseDuration(text: string): number | undefined {
  const pattern = /^[-+]?P(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)(?:\.\d+)?S)?)?$/
  const [, ...parts] = pattern.exec(text) ?? []
  if (parts.length === 0) return undefined
  return parts.reduce((sum, part, i) => sum + Number(part ?? 0) * (durationPartSeconds[i] ?? 0), 0)
}

/**
 * Converts a `max-age` value such as `7D` to milliseconds, or returns `undefined` if it is invalid. Like the broker,
 * ignores everything after a newline.
 */
export function parseMaxAgeMs(age: string): bigint | undefined {
  const [, count = '', unit = ''] = /^(\d*)([^\n]*)/.exec(age) ?? []
  if (!/[1-9]/.test(count) || !Object.hasOwn(secondsPerAgeUnit, unit)) return undefined
  return BigInt(count) * BigInt(secondsPerAgeUnit[unit] ?? 0) * 1000n
}
