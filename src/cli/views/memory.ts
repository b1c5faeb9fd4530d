import type {MemoryBreakdown} from '../../client/api/nodes.js'
import {compareBytes} from '../../lib/byte_order.js'
import {formatNumberTerm} from '../../lib/erlang/print.js'
import {atom, atomMap, atomPairs, Float, type Row, type Term, TermMap, Tuple, termMap} from '../../lib/erlang/term.js'
import {convertBytes, formatBytes} from './units.js'

const percent = (part: number, whole: number) => new Float(Number(((part / whole) * 100).toFixed(2)))

const formatSize = (bytes: number, unit: string) => formatNumberTerm(convertBytes(bytes, unit))

/** The output of memory_breakdown. The largest category comes first. Percentages are of the largest total. */
export class MemoryReport {
  readonly #parts: {name: string; bytes: number; percentage: Float}[]

  constructor({total, strategy: _, ...categories}: MemoryBreakdown) {
    const all = Math.max(...Object.values(total))
    this.#parts = Object.entries(categories as Record<string, number>)
      .map(([name, bytes]) => ({name, bytes, percentage: percent(bytes, all)}))
      .sort((one, other) => other.bytes - one.bytes)
  }

  lines(unit: string): string {
    return this.#parts
      .map(
        ({name, bytes, percentage}) =>
          `${name}: ${formatSize(bytes, unit)} ${unit.toLowerCase()} (${formatNumberTerm(percentage)}%)\n`,
      )
      .join('')
  }

  get object(): Term {
    return new TermMap(this.#parts.map(({name, ...part}) => [name, share(part)]))
  }

  get term(): Term {
    return this.#parts.map(({name, ...part}) => new Tuple([atom(name), share(part)]))
  }

  /** Sorted by column name, in reverse. */
  get row(): Row {
    return this.#parts
      .flatMap(({name, bytes, percentage}): [string, Term][] => [
        [`${name}.bytes`, bytes],
        [`${name}.percentage`, percentage],
      ])
      .sort(([one], [other]) => compareBytes(other, one))
  }
}

/** Sorted by name. */
const categories = (memory: MemoryBreakdown): [string, number][] =>
  Object.entries(memory)
    .flatMap(([name, value]): [string, number][] => (typeof value === 'number' ? [[name, value]] : []))
    .sort(([one], [other]) => compareBytes(one, other))

/** For `status`. The largest category comes first. */
export function memoryLines(memory: MemoryBreakdown, unit: string): string[] {
  const all = Math.max(...Object.values(memory.total))
  return categories(memory)
    .sort(([, one], [, other]) => other - one)
    .map(([name, bytes]) => `${name}: ${formatBytes(bytes, unit)} (${formatNumberTerm(percent(bytes, all))} %)`)
}

/** For JSON and YAML. */
export const memoryMap = (memory: MemoryBreakdown): Term =>
  termMap({
    ...Object.fromEntries(categories(memory)),
    strategy: memory.strategy,
    total: new TermMap(Object.entries(memory.total)),
  })

/** For `erlang`, in the order of the API. */
export const memoryList = (memory: MemoryBreakdown): Term =>
  atomPairs(
    Object.entries(memory).map(([name, value]): [string, Term] => {
      if (typeof value === 'object') return [name, atomPairs(Object.entries(value))]
      return [name, typeof value === 'string' ? atom(value) : value]
    }),
  )

const share = ({bytes, percentage}: {bytes: number; percentage: Float}) =>
  atomMap([
    ['bytes', bytes],
    ['percentage', percentage],
  ])
