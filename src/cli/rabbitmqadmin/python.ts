import {compareBytes} from '../../lib/byte_order.js'
import {Float} from '../../lib/float.js'
import {isObject, type Json} from '../../lib/json.js'

/** Prints a value as Python's `str` does: `True`, `None`, `0.0`, `1e-05`. */
export function str(value: Json): string {
  if (typeof value === 'string') return value
  if (value === null) return 'None'
  if (typeof value === 'boolean') return value ? 'True' : 'False'
  return isNumber(value) ? printNumber(value) : dumps(value)
}

const isNumber = (value: Json): value is number | bigint | Float =>
  typeof value === 'number' || typeof value === 'bigint' || value instanceof Float

function printNumber(value: number | bigint | Float): string {
  if (typeof value === 'bigint') return String(value)
  if (typeof value === 'number') return Number.isInteger(value) ? String(value) : printFloat(value)
  return printFloat(value.value)
}

/** Python uses an exponent, of two digits at least, below 1e-4 and from 1e16 on. */
function printFloat(value: number): string {
  const [, digits = '', sign = '', exponent = ''] = /^(.*)e([+-])(\d+)$/.exec(value.toExponential()) ?? []
  const isLong = sign === '-' ? Number(exponent) > 4 : Number(exponent) >= 16
  if (isLong) return `${digits}e${sign}${exponent.padStart(2, '0')}`
  const text = Object.is(value, -0) ? '-0' : String(value)
  return text.includes('.') ? text : `${text}.0`
}

/** Prints JSON on one line, in ASCII, as Python's `json.dumps` does. */
export const dumps = (value: Json): string => print(value, (text) => escapeNonAscii(JSON.stringify(text)))

/** The same with indentation, sorted members and all characters. */
export const dumpsPretty = (value: Json): string => print(value, JSON.stringify, '\n')

const escapeNonAscii = (text: string) =>
  text.replace(/[^ -~]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`)

/** @param lineFeed starts a new line with its indentation. Without it, everything is on one line. */
function print(value: Json, quote: (text: string) => string, lineFeed = ''): string {
  if (typeof value === 'string') return quote(value)
  if (isNumber(value)) return printNumber(value)
  const inner = lineFeed && `${lineFeed}  `
  const enclose = ([open, close]: readonly [string, string], items: string[]) =>
    items.length === 0 ? open + close : open + inner + items.join(inner ? `,${inner}` : ', ') + lineFeed + close
  if (Array.isArray(value))
    return enclose(
      ['[', ']'],
      value.map((item) => print(item, quote, inner)),
    )
  if (!isObject(value)) return String(value)
  const members = Object.entries(value)
  if (inner) members.sort(([one], [other]) => compareBytes(one, other))
  return enclose(
    ['{', '}'],
    members.map(([name, item]) => `${quote(name)}: ${print(item, quote, inner)}`),
  )
}
