import jaro from 'talisman/metrics/jaro'

/** The threshold that Elixir uses for "did you mean". */
const defaultThreshold = 0.77

/**
 * Returns the candidate most similar to the input by Jaro similarity, as rabbitmqctl does, or `undefined` if none is
 * close enough.
 *
 * @param threshold the minimum similarity, from 0 to 1
 */
export function findClosestMatch(
  input: string,
  candidates: Iterable<string>,
  threshold = defaultThreshold,
): string | undefined {
  const ranked = [...candidates].sort().map((name) => ({name, score: jaro(name, input)}))
  const best = ranked.reduce((a, b) => (b.score > a.score ? b : a), {name: '', score: 0})
  return best.score >= threshold ? best.name : undefined
}
