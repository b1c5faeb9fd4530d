import type {MemoryBreakdown} from '../../client/api/nodes.js'
import {compareBytes, sortEntries} from '../../lib/byte_order.js'
import {formatNumberTerm} from '../../lib/erlang/print.js'
import {atom, atomMap, atomPairs, Float, type Row, type Term, TermMap, Tuple, termMap} from '../../lib/erlang/term.js'
import {convertBytes, formatBytes} from './units.js'

const toPercentage = (part: number, whole: number) => new Float(Number(((part / whole) * 100).toFixed(2)))

const formatSize = (bytes: number, unit: string) => formatNumberTerm(convertBytes(bytes, unit))

/** The output of `memory_breakdown`, largest category first. Percentages are relative to the largest total. */
export class MemoryReport {
  readonly #categories: {name: string; bytes: number; percentage: Float}[]

  constructor({total, strategy: _, ...bytesByCategory}: MemoryBreakdown) {
    const largestTotal = Math.max(...Object.values(total))
    this.#categories = Object.entries(bytesByCategory as Record<string, number>)
      .map(([name, bytes]) => ({name, bytes, percentage: toPercentage(bytes, largestTotal)}))
      .sort((a, b) => b.bytes - a.bytes)
  }

  formatLines(unit: string): string {
    return this.#categories
      .map(
        ({name, bytes, percentage}) =>
          `${name}: ${formatSize(bytes, unit)} ${unit.toLowerCase()} (${formatNumberTerm(percentage)}%)\n`,
      )
      .join('')
  }

  get object(): Term {
    return new TermMap(this.#categories.map(({name, ...usage}) => [name, toUsageMap(usage)]))
  }

  get term(): Term {
    return this.#categories.map(({name, ...usage}) => new Tuple([atom(name), toUsageMap(usage)]))
  }

  /** Sorted by column name, in descending order. */
  get row(): Row {
    return this.#categories
      .flatMap(({name, bytes, percentage}): [string, Term][] => [
        [`${name}.bytes`, bytes],
        [`${name}.percentage`, percentage],
      ])
      .sort(([a], [b]) => compareBytes(b, a))
  }
}

/** Sorted by name. */
const listCategories = (memory: MemoryBreakdown): [string, number][] =>
  sortEntries(memory).flatMap(([name, value]): [string, number][] => (typeof value === 'number' ? [[name, value]] : []))

/** For `status`. The largest category comes first. */
export function formatMemoryLines(memory: MemoryBreakdown, unit: string): string[] {
  const largestTotal = Math.max(...Object.values(memory.total))
  return listCategories(memory)
    .sort(([, a], [, b]) => b - a)
    .map(
      ([name, bytes]) =>
        `${name}: ${formatBytes(bytes, unit)} (${formatNumberTerm(toPercentage(bytes, largestTotal))} %)`,
    )
}

/** For JSON and YAML. */
export const toMemoryMap = (memory: MemoryBreakdown): Term =>
  termMap({
    ...Object.fromEntries(listCategories(memory)),
    strategy: memory.strategy,
    total: new TermMap(Object.entries(memory.total)),
  })

/** For the `erlang` formatter, in the order of the API response. */
export const toMemoryProplist = (memory: MemoryBreakdown): Term =>
  atomPairs(
    Object.entries(memory).map(([name, value]): [string, Term] => {
      if (typeof value === 'object') return [name, atomPairs(Object.entries(value))]
      return [name, typeof value === 'string' ? atom(value) : value]
    }),
  )

const toUsageMap = (usage: {bytes: number; percentage: Float}) => atomMap(Object.entries(usage))
