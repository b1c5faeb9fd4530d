import {sortEntries} from '../../lib/byte_order.ts'
import {Float} from '../../lib/float.ts'
import {isObject, type Json} from '../../lib/json.ts'

/** Formats a value as Python's `str` does: `True`, `None`, `0.0`, `1e-05`. */
export function pythonStr(value: Json): string {
  if (typeof value === 'string') return value
  if (value === null) return 'None'
  if (typeof value === 'boolean') return value ? 'True' : 'False'
  return dumps(value)
}

/** Formats a float as Python does. Non-zero magnitudes below 1e-4, or from 1e16 on, get an exponent, as in `1e-05`. */
function formatFloat(value: number): string {
  const [, digits = '', sign = '', exponent = ''] = /^(.*)e([+-])(\d+)$/.exec(value.toExponential()) ?? []
  const usesExponent = sign === '-' ? Number(exponent) > 4 : Number(exponent) >= 16
  if (usesExponent) return `${digits}e${sign}${exponent.padStart(2, '0')}`
  const text = Object.is(value, -0) ? '-0' : String(value)
  return text.includes('.') ? text : `${text}.0`
}

/** Serializes JSON on one line, in ASCII, as Python's `json.dumps` does. */
export const dumps = (value: Json): string => serialize(value, (text) => escapeNonAscii(JSON.stringify(text)))

/** Serialises JSON as Python's `json.dumps` does with indentation, sorted keys and unescaped non-ASCII characters. */
export const dumpsPretty = (value: Json): string => serialize(value, JSON.stringify, '\n')

const escapeNonAscii = (text: string) =>
  text.replace(/[^ -~]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`)

/** @param newline a newline followed by the current indentation; empty for output on one line */
function serialize(value: Json, quote: (text: string) => string, newline = ''): string {
  if (typeof value === 'string') return quote(value)
  if (value instanceof Float) return formatFloat(value.value)
  if (typeof value === 'number' && !Number.isInteger(value)) return formatFloat(value)
  const innerNewline = newline && `${newline}  `
  const serializeItem = (item: Json) => serialize(item, quote, innerNewline)
  const enclose = (open: string, items: string[], close: string) =>
    items.length === 0
      ? open + close
      : open + innerNewline + items.join(innerNewline ? `,${innerNewline}` : ', ') + newline + close
  if (Array.isArray(value)) return enclose('[', value.map(serializeItem), ']')
  if (!isObject(value)) return String(value)
  const fields = innerNewline ? sortEntries(value) : Object.entries(value)
  const members = fields.map(([name, item]) => `${quote(name)}: ${serializeItem(item)}`)
  return enclose('{', members, '}')
}
