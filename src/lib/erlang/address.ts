import {isIPv4, isIPv6} from 'node:net'

import {type Term, Tuple} from './term.ts'

/** Formats the elements of an IP address tuple, such as `{127,0,0,1}`. Returns `undefined` for any other tuple. */
export function formatAddressTuple(elements: readonly Term[]): string | undefined {
  if (elements.length === 4 && areInRange(elements, 255)) return elements.join('.')
  return elements.length === 8 && areInRange(elements, 65_535) ? formatIpv6(elements) : undefined
}

/** Converts an IP address to a tuple such as `{127,0,0,1}`. Any other string is returned unchanged. */
export function parseAddress(text: string): Term {
  if (isIPv4(text)) return new Tuple(text.split('.').map(Number))
  return isIPv6(text) ? new Tuple(parseGroups(text)) : text
}

function parseGroups(text: string): number[] {
  const hex = text.replace(/(\d+)\.(\d+)\.(\d+)\.(\d+)$/, (_, ...bytes: string[]) => {
    const [a = 0, b = 0, c = 0, d = 0] = bytes.slice(0, 4).map(Number)
    return `${((a << 8) | b).toString(16)}:${((c << 8) | d).toString(16)}`
  })
  const [before = [], after = []] = hex.split('::').map((half) => half.split(':').filter(Boolean))
  const zeros = Array.from({length: 8 - before.length - after.length}, () => '0')
  return [...before, ...zeros, ...after].map((group) => Number.parseInt(group, 16))
}

const areInRange = (elements: readonly Term[], max: number): elements is readonly number[] =>
  elements.every((item) => typeof item === 'number' && item >= 0 && item <= max)

function formatIpv6(groups: readonly number[]): string {
  const firstNonZero = groups.findIndex((group) => group !== 0)
  const [high = 0, low = 0] = groups.slice(6)
  const ipv4 = [high >> 8, high & 255, low >> 8, low & 255].join('.')
  if (firstNonZero === 5 && groups[5] === 0xffff) return ipv4
  return firstNonZero === 6 || (firstNonZero === 7 && low > 1) ? `::${ipv4}` : compressIpv6(groups)
}

/** Formats an IPv6 address in its short form, such as `fe80::1`, by passing it through the URL parser. */
function compressIpv6(groups: readonly number[]): string {
  const address = groups.map((group) => group.toString(16)).join(':')
  return new URL(`http://[${address}]`).hostname.slice(1, -1)
}

/** Converts a value in a response as `parseAddress` does, or returns `null` if it is not a string. */
export const toAddressTerm = (value: unknown): Term => (typeof value === 'string' ? parseAddress(value) : null)
