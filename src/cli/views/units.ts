import {formatNumberTerm} from '../../lib/erlang/print.js'
import {Float} from '../../lib/float.js'

const powers = (base: number, names: readonly string[]) =>
  names.map((name, index): [string, number] => [name, base ** (index + 1)])

const letters = ['k', 'm', 'g', 't', 'p']

/** Bytes by unit, with names in lower case. */
const units = new Map<string, number>([
  ['bytes', 1],
  ...powers(1000, letters),
  ...powers(
    1000,
    letters.map((letter) => `${letter}b`),
  ),
  ...powers(
    1000,
    ['kilo', 'mega', 'giga', 'tera', 'peta'].map((prefix) => `${prefix}bytes`),
  ),
  ...powers(
    1024,
    letters.map((letter) => `${letter}i`),
  ),
  ...powers(
    1024,
    letters.map((letter) => `${letter}ib`),
  ),
  // rabbitmqctl treats `gi` like `g`.
  ['gi', 1000 ** 3],
  ['gib', 1000 ** 3],
])

/** How many bytes a unit stands for, if there is such a unit. */
export const bytesIn = (name: string): number | undefined => units.get(name.toLowerCase())

export const isUnit = (name: string) => bytesIn(name) !== undefined

/** Rounds to four decimals. */
export function convertBytes(bytes: number, name: string): number | Float {
  const size = bytesIn(name) ?? 1
  return size === 1 ? bytes : new Float(Number((bytes / size).toFixed(4)))
}

/** Adds the unit as the user wrote it. The API has a text instead of a number when it does not know the size. */
export const formatBytes = (bytes: number | string | undefined, unit: string) =>
  typeof bytes === 'number' ? `${formatNumberTerm(convertBytes(bytes, unit))} ${unit}` : '(not available)'
