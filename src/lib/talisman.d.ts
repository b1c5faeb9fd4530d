declare module 'talisman/metrics/jaro' {
  export default function jaro(a: string, b: string): number
}

declare module 'talisman/metrics/damerau-levenshtein' {
  /** How many letters have to be changed, added, removed or swapped to make one word of the other. */
  export default function distance(one: string, other: string): number
}
