/** Compares by UTF-8 bytes, which is the order of code points. JavaScript's own order is that of UTF-16 units. */
export function byBytes(a: string, b: string): number {
  const end = Math.min(a.length, b.length)
  for (let index = 0; index < end; index++) {
    const one = a.charCodeAt(index)
    const other = b.charCodeAt(index)
    if (one === other) continue
    if (isSurrogate(one) === isSurrogate(other)) return one - other
    return isSurrogate(one) ? 1 : -1
  }
  return a.length - b.length
}

/** Returns JavaScript's own comparison if it gives the same order for these texts, because it is faster. */
export const byBytesOf = (texts: readonly string[]) =>
  texts.some((text) => hasSurrogate.test(text)) ? byBytes : byUnits

const hasSurrogate = /[\ud800-\udfff]/

const byUnits = (a: string, b: string) => (a < b ? -1 : Number(a > b))

/** Whether this is half of a character beyond U+FFFF. */
const isSurrogate = (unit: number) => unit >= 0xd800 && unit <= 0xdfff

/** Returns a sort key that compares numbers by value: port 5672 comes before port 15672. */
export const byNumbers = (text: string): string => text.replace(/\d+/g, (digits) => digits.padStart(10, '0'))
