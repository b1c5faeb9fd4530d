import {termToString} from '../lib/erlang/parse.ts'
import {atomName, Float, type Term, Tuple} from '../lib/erlang/term.ts'

/** The memory high watermark, as a fraction of the node's memory or in bytes. */
export type MemoryWatermark = {relative: Float} | {absolute: number}

/** The values from which a node derives its memory limit (https://www.rabbitmq.com/docs/memory#threshold). */
interface MemorySettings {
  /** `vm_memory_high_watermark` in the application environment. */
  watermark: Term | undefined
  /** `total_memory_available_override_value` in the application environment. */
  totalOverride: Term | undefined
}

const pageBytes = 4096

/**
 * Returns a node's configured watermark, or `undefined` if it cannot be shown to yield the reported limit.
 * `set_vm_memory_high_watermark` changes the limit, but not the application environment (3.13.7 to 4.3.6).
 *
 * @param limitBytes `mem_limit` of `GET /api/nodes/{name}`
 * @param localBytes the memory of this machine, on which the node may run
 */
export function findCurrentWatermark(
  settings: MemorySettings,
  limitBytes: number,
  localBytes: number,
): MemoryWatermark | undefined {
  const {watermark, totalOverride} = settings
  const [kind, value] = watermark instanceof Tuple ? watermark.elements : [undefined, watermark]
  if (kind !== undefined && atomName(kind) === 'absolute')
    return parseBytes(value).includes(limitBytes) ? {absolute: limitBytes} : undefined
  const fraction = value instanceof Float ? value.value : value
  if (typeof fraction !== 'number') return undefined
  const overrides = parseBytes(totalOverride)
  const totals = overrides.length > 0 ? overrides : inferTotalBytes(fraction, limitBytes, localBytes)
  return totals.some((total) => Math.trunc(fraction * total) === limitBytes)
    ? {relative: new Float(fraction)}
    : undefined
}

/**
 * The API does not report a node's total memory. A limit that is a round fraction of `localBytes` suggests this
 * machine, and a whole number of MB or MiB was probably set as an absolute size.
 */
function inferTotalBytes(fraction: number, limitBytes: number, localBytes: number): number[] {
  const localFraction = Number((limitBytes / localBytes).toFixed(3))
  if (localFraction <= 1 && Math.trunc(localFraction * localBytes) === limitBytes) return [localBytes]
  if (limitBytes % 1e6 === 0 || limitBytes % 2 ** 20 === 0) return []
  return [Math.round(limitBytes / fraction / pageBytes) * pageBytes]
}

/** Returns a size such as `"2G"` in powers of both 1000 and 1024, because RabbitMQ versions differ. */
function parseBytes(term: Term | undefined): number[] {
  if (typeof term === 'number') return [term]
  const [, digits, prefix = ''] = /^(\d+)([kmgtp]?)i?b?$/.exec(termToString(term)?.toLowerCase() ?? '') ?? []
  if (digits === undefined) return []
  const exponent = ['', 'k', 'm', 'g', 't', 'p'].indexOf(prefix)
  return [1000, 1024].map((base) => Number(digits) * base ** exponent)
}
