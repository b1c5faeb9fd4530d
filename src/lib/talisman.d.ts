declare module 'talisman/metrics/jaro' {
  export default function jaro(a: string, b: string): number
}

declare module 'talisman/metrics/damerau-levenshtein' {
  /** The number of substitutions, insertions, deletions and transpositions that turn one string into the other. */
  export default function distance(a: string, b: string): number
}
