import {formatNumberTerm} from '../../lib/erlang/print.js'
import {Float} from '../../lib/float.js'

const toPowers = (base: number, names: readonly string[]) =>
  names.map((name, index): [string, number] => [name, base ** (index + 1)])

const letters = ['k', 'm', 'g', 't', 'p']

/** The keys are in lower case. */
const bytesByUnit = new Map<string, number>([
  ['bytes', 1],
  ...toPowers(1000, letters),
  ...toPowers(
    1000,
    letters.map((letter) => `${letter}b`),
  ),
  ...toPowers(
    1000,
    ['kilo', 'mega', 'giga', 'tera', 'peta'].map((prefix) => `${prefix}bytes`),
  ),
  ...toPowers(
    1024,
    letters.map((letter) => `${letter}i`),
  ),
  ...toPowers(
    1024,
    letters.map((letter) => `${letter}ib`),
  ),
  // rabbitmqctl treats `gi` like `g`.
  ['gi', 1000 ** 3],
  ['gib', 1000 ** 3],
])

/** Returns the number of bytes in a unit, or `undefined` for an unknown unit. */
export const getUnitBytes = (name: string): number | undefined => bytesByUnit.get(name.toLowerCase())

export const isUnit = (name: string) => getUnitBytes(name) !== undefined

/** Rounds to four decimals. */
export function convertBytes(bytes: number, unit: string): number | Float {
  const unitBytes = getUnitBytes(unit) ?? 1
  return unitBytes === 1 ? bytes : new Float(Number((bytes / unitBytes).toFixed(4)))
}

/** Appends the unit as the user wrote it. The API returns a string instead of a number when the size is unknown. */
export const formatBytes = (bytes: number | string | undefined, unit: string) =>
  typeof bytes === 'number' ? `${formatNumberTerm(convertBytes(bytes, unit))} ${unit}` : '(not available)'
