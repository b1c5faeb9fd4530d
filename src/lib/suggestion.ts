import jaro from 'talisman/metrics/jaro'

/** Elixir's own limit for "did you mean". */
const usual = 0.77

/**
 * Finds the name most like the typed one, by Jaro distance as in rabbitmqctl.
 * @param threshold how much alike they must be, up to 1
 */
export function suggestion(typed: string, names: Iterable<string>, threshold = usual): string | undefined {
  const ranked = [...names].sort().map((name) => ({name, score: jaro(name, typed)}))
  const best = ranked.reduce((a, b) => (b.score > a.score ? b : a), {name: '', score: 0})
  return best.score >= threshold ? best.name : undefined
}
