import * as fc from 'fast-check'

/**
 * These fragments are special in paths, queries, shells, patterns, tables or terminals, or are confusable with others.
 */
const specialFragments = [
  ...[
    '"',
    "'",
    '`',
    '/',
    '//',
    '\\',
    '\\\\',
    '%',
    '%2F',
    '%2f',
    '%252F',
    '%00',
    '%0A',
    '%2E%2E',
    '%zz',
    '..',
    '.',
    '../',
  ],
  ...[
    '-',
    '--',
    '-p',
    '=',
    '#',
    '?',
    '+',
    '*',
    '&',
    ';',
    ':',
    '|',
    '<',
    '>',
    '&lt;',
    '<b>',
    '!',
    '~',
    '^',
    '(',
    '[',
    '{',
    '}',
  ],
  ...['$', '$(x)', ',', '@', '{host}', ' ', '  ', '\t', '\n', '\r\n', '\r', '\u{1}', '\u{7}', '\b', '\v', '\f'],
  ...[
    '\u{1b}[31m',
    '\u{1b}]0;x\u{7}',
    '\u{7f}',
    '\u{85}',
    '\u{9b}',
    '\u{a0}',
    '\u{ad}',
    '\u{200b}',
    '\u{200d}',
    '\u{200f}',
  ],
  ...['\u{2028}', '\u{2029}', '\u{202e}', '\u{2066}', '\u{feff}', '\u{fffd}', '\u{ffff}', '\u{e000}', '\u{10ffff}'],
  ...[
    '🐰',
    '👩‍👩‍👧',
    '🇨🇭',
    'é',
    'e\u{301}',
    'Å',
    'Å',
    'ﬀ',
    'ß',
    'ẞ',
    'İ',
    'ı',
    'a',
    'A',
    'ä',
    'ключ',
    '兔',
    '๏',
    'x\u{335}\u{336}',
  ],
  ...['null', 'true', 'undefined', '0', '-0', '1e3', '__proto__', 'constructor', 'toString', 'amq.x', 'name'],
]

const maxNameBytes = 255

const arbitraryFragment = fc.oneof(
  {weight: 5, arbitrary: fc.constantFrom(...specialFragments)},
  {weight: 1, arbitrary: fc.string({unit: 'grapheme', minLength: 1, maxLength: 5})},
  {weight: 2, arbitrary: fc.string({unit: 'binary', minLength: 1, maxLength: 5})},
)
/** A name of any length that contains special characters. */
export const arbitraryName = fc
  .array(arbitraryFragment, {minLength: 1, maxLength: 6})
  .map((fragments) => fragments.join(''))
const arbitraryLongName = fc
  .tuple(arbitraryName, arbitraryFragment)
  .map(([start, filler]) => start + filler.repeat(maxNameBytes))

/** Each function returns what incorrect or missing escaping would turn a name into. */
const mutations: ((name: string) => string)[] = [
  (name) => encodeURIComponent(name),
  (name) => decodeURIComponent(name),
  (name) => name.normalize('NFC'),
  (name) => name.normalize('NFD'),
  (name) => name.toUpperCase(),
  (name) => name.toLowerCase(),
  (name) => name.trim(),
  (name) => ` ${name} `,
  (name) => name.replace(/[\r\n]/g, ''),
  (name) => name.replace(/[\p{Cc}\p{Cf}]/gu, ''),
  (name) => name.replace(/[/?#].*$/su, ''),
  (name) => name.replaceAll('+', ' '),
  (name) => `${name}*`,
]

const arbitraryNamePair = fc
  .tuple(
    fc.oneof({weight: 9, arbitrary: arbitraryName}, {weight: 1, arbitrary: arbitraryLongName}),
    fc.constantFrom(...mutations),
  )
  .map(([name, mutate]) => [name, tryMutate(mutate, name)].map(truncate))

function tryMutate(mutate: (name: string) => string, name: string): string {
  try {
    return mutate(name)
  } catch {
    return name
  }
}

/** Truncates a name to the maximum length without splitting a character. */
function truncate(name: string): string {
  let [bytes, end] = [0, 0]
  for (const character of name) {
    bytes += Buffer.byteLength(character)
    if (bytes > maxNameBytes) break
    end += character.length
  }
  return name.slice(0, end)
}

/**
 * Generates distinct names from all of Unicode. Most contain special characters, and many come with a similar name that
 * incorrect escaping would confuse them with. The same seed gives the same names.
 */
export async function generateAdversarialNames(
  count: number,
  seed: number,
  isAllowed: (name: string) => boolean,
): Promise<string[]> {
  const samples = (await fc.sample(arbitraryNamePair, {seed, numRuns: 2 * count})).flat()
  return [...new Set(samples)].filter(isAllowed).slice(0, count)
}
