import {isIPv4, isIPv6} from 'node:net'

import {type Term, Tuple} from './term.js'

/** Returns undefined if the elements are not those of an IP address, such as `{127,0,0,1}`. */
export function addressText(elements: readonly Term[]): string | undefined {
  if (elements.length === 4 && areUpTo(elements, 255)) return elements.join('.')
  return elements.length === 8 && areUpTo(elements, 65_535) ? formatIpv6(elements) : undefined
}

/** Converts `127.0.0.1` to `{127,0,0,1}`. Other text stays as it is. */
export function addressTerm(text: string): Term {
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

const areUpTo = (elements: readonly Term[], most: number): elements is readonly number[] =>
  elements.every((item) => typeof item === 'number' && item >= 0 && item <= most)

function formatIpv6(groups: readonly number[]): string {
  const start = groups.findIndex((group) => group !== 0)
  const [high = 0, low = 0] = groups.slice(6)
  const ipv4 = [high >> 8, high & 255, low >> 8, low & 255].join('.')
  if (start === 5 && groups[5] === 0xffff) return ipv4
  return start === 6 || (start === 7 && low > 1) ? `::${ipv4}` : shortenIpv6(groups)
}

/** Replaces the first of the longest runs of zeros by `::`. */
function shortenIpv6(groups: readonly number[]): string {
  const hex = groups.map((group) => group.toString(16))
  let [from, to, start] = [0, 0, 0]
  groups.forEach((group, index) => {
    if (group !== 0) start = index + 1
    else if (index + 1 - start > to - from) [from, to] = [start, index + 1]
  })
  return to - from < 2 ? hex.join(':') : `${hex.slice(0, from).join(':')}::${hex.slice(to).join(':')}`
}

export const fromAddress = (value: unknown): Term => (typeof value === 'string' ? addressTerm(value) : null)
