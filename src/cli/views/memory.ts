import type {MemoryBreakdown} from '../../client/api/nodes/index.ts'
import {compareBytes, sortEntries} from '../../lib/byte_order.ts'
import {formatNumberTerm} from '../../lib/erlang/print.ts'
import {atom, atomMap, atomPairs, Float, type Row, type Term, TermMap, termMap} from '../../lib/erlang/term.ts'
import {formatBytes} from './units.ts'

const toPercentage = (part: number, whole: number) => new Float(Number(((part / whole) * 100).toFixed(2)))

/** The output of `memory_breakdown`. Percentages are relative to the largest of the node's totals. */
export function toMemoryReport({total, strategy: _, ...bytesByCategory}: MemoryBreakdown, unit: string) {
  const largestTotal = Math.max(...Object.values(total))
  const categories = Object.entries(bytesByCategory as Record<string, number>)
    .map(([name, bytes]) => ({name, bytes, percentage: toPercentage(bytes, largestTotal)}))
    .sort((a, b) => b.bytes - a.bytes)
  const lines = categories.map(
    ({name, bytes, percentage}) =>
      `${name}: ${formatBytes(bytes, unit.toLowerCase())} (${formatNumberTerm(percentage)}%)\n`,
  )
  const cells = categories.flatMap(
    ({name, bytes, percentage}): Row => [
      [`${name}.bytes`, bytes],
      [`${name}.percentage`, percentage],
    ],
  )
  const usages = categories.map(({name, ...usage}) => [name, atomMap(Object.entries(usage))] as const)
  return {
    text: lines.join(''),
    object: new TermMap(usages),
    term: atomPairs(usages),
    row: cells.sort(([a], [b]) => compareBytes(b, a)),
  }
}

const listCategories = (memory: MemoryBreakdown): [string, number][] =>
  sortEntries(memory).flatMap(([name, value]): [string, number][] => (typeof value === 'number' ? [[name, value]] : []))

/** Formats the memory breakdown for `status`. The largest category comes first. */
export function formatMemoryLines(memory: MemoryBreakdown, unit: string): string[] {
  const largestTotal = Math.max(...Object.values(memory.total))
  return listCategories(memory)
    .sort(([, a], [, b]) => b - a)
    .map(
      ([name, bytes]) =>
        `${name}: ${formatBytes(bytes, unit)} (${formatNumberTerm(toPercentage(bytes, largestTotal))} %)`,
    )
}

/** Converts the memory breakdown for JSON and YAML. */
export const toMemoryMap = (memory: MemoryBreakdown): Term =>
  termMap({
    ...Object.fromEntries(listCategories(memory)),
    strategy: memory.strategy,
    total: new TermMap(Object.entries(memory.total)),
  })

/** Converts the memory breakdown for the `erlang` formatter, in the order of the API response. */
export const toMemoryProplist = (memory: MemoryBreakdown): Term =>
  atomPairs(
    Object.entries(memory).map(([name, value]): [string, Term] => {
      if (typeof value === 'object') return [name, atomPairs(Object.entries(value))]
      return [name, typeof value === 'string' ? atom(value) : value]
    }),
  )
