/** Compares strings by UTF-8 bytes, which is code point order. JavaScript's operators use UTF-16 code units. */
export function compareBytes(a: string, b: string): number {
  const commonLength = Math.min(a.length, b.length)
  for (let index = 0; index < commonLength; index++) {
    const unitA = a.charCodeAt(index)
    const unitB = b.charCodeAt(index)
    if (unitA === unitB) continue
    if (isSurrogate(unitA) === isSurrogate(unitB)) return unitA - unitB
    return isSurrogate(unitA) ? 1 : -1
  }
  return a.length - b.length
}

/** Returns the entries of an object in the byte order of their keys, like a small map in Erlang. */
export const sortEntries = <T>(object: Readonly<Record<string, T>>): [string, T][] =>
  Object.entries(object).sort(([a], [b]) => compareBytes(a, b))

/** Returns a comparator that sorts `texts` by UTF-8 bytes, and is faster if none has a surrogate pair. */
export const selectByteComparator = (texts: readonly string[]) =>
  texts.some((text) => surrogatePattern.test(text)) ? compareBytes : compareCodeUnits

const surrogatePattern = /[\ud800-\udfff]/

const compareCodeUnits = (a: string, b: string) => (a < b ? -1 : Number(a > b))

const isSurrogate = (unit: number) => unit >= 0xd800 && unit <= 0xdfff

/** Returns a sort key that orders embedded numbers by value, so that port 5672 precedes port 15672. */
export const toNaturalSortKey = (text: string): string => text.replace(/\d+/g, (digits) => digits.padStart(10, '0'))
