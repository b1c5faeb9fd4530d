import {formatNumberTerm} from '../../lib/erlang/print.ts'
import {Float} from '../../lib/float.ts'

const prefixes = ['kilo', 'mega', 'giga', 'tera', 'peta']
const letters = ['k', 'm', 'g', 't', 'p']

const toPowers = (base: number, names: readonly string[], suffixes: readonly string[]) =>
  names.flatMap((name, index) => suffixes.map((suffix): [string, number] => [name + suffix, base ** (index + 1)]))

/** The size of each unit in bytes, by its name in lower case. */
const bytesByUnit = new Map<string, number>([
  ['bytes', 1],
  ...toPowers(1000, letters, ['', 'b']),
  ...toPowers(1000, prefixes, ['bytes']),
  ...toPowers(1024, letters, ['i', 'ib']),
])

export const getUnitBytes = (name: string): number | undefined => bytesByUnit.get(name.toLowerCase())

export const isUnit = (name: string) => getUnitBytes(name) !== undefined

/** Converts a size for `--unit` as rabbitmqctl does, which rounds to four decimals and treats `gib` like `gb`. */
export function convertBytes(bytes: number, unit: string): number | Float {
  const unitBytes = getUnitBytes(unit.replace(/^gib?$/i, 'gb')) ?? 1
  return unitBytes === 1 ? bytes : new Float(Number((bytes / unitBytes).toFixed(4)))
}

/** Formats a size in the unit of --unit, spelt as the user wrote it. The API reports an unknown size as a string. */
export const formatBytes = (bytes: number | string | undefined, unit: string) =>
  typeof bytes === 'number' ? `${formatNumberTerm(convertBytes(bytes, unit))} ${unit}` : '(not available)'
