/** The lowest Jaro similarity at which a name is suggested, as in Elixir's "did you mean". */
const defaultThreshold = 0.77

/** Returns the most similar candidate, as rabbitmqctl does, or `undefined` if none is close enough. */
export function findClosestMatch(
  input: string,
  candidates: Iterable<string>,
  threshold = defaultThreshold,
): string | undefined {
  const ranked = [...candidates].sort().map((name) => ({name, score: jaroSimilarity(name, input)}))
  const best = ranked.reduce((a, b) => (b.score > a.score ? b : a), {name: '', score: 0})
  return best.score >= threshold ? best.name : undefined
}

/**
 * Returns the Jaro similarity of two strings, from 0 for nothing in common to 1 for equal strings.
 *
 * @see https://en.wikipedia.org/wiki/Jaro–Winkler_distance
 */
function jaroSimilarity(a: string, b: string): number {
  const [shorter, longer] = a.length > b.length ? [b, a] : [a, b]
  const window = Math.max(Math.floor(longer.length / 2) - 1, 0)
  const matchedIndexes: number[] = []
  for (let position = 0; position < shorter.length; position++) {
    const isMatch = (character: string, index: number) =>
      character === shorter[position] && Math.abs(index - position) <= window && !matchedIndexes.includes(index)
    const index = longer.split('').findIndex(isMatch)
    if (index !== -1) matchedIndexes.push(index)
  }
  const matches = matchedIndexes.length
  if (matches === 0) return 0
  const sortedIndexes = matchedIndexes.toSorted((x, y) => x - y)
  const misplaced = matchedIndexes.filter((index, rank) => longer[index] !== longer[sortedIndexes[rank] ?? 0])
  return (matches / a.length + matches / b.length + (matches - Math.floor(misplaced.length / 2)) / matches) / 3
}
