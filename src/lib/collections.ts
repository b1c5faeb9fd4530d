/** Groups items by key, preserving their order. */
export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T) => K): Map<K, [T, ...T[]]> {
  const groups = new Map<K, [T, ...T[]]>()
  for (const item of items) {
    const key = keyOf(item)
    const group = groups.get(key)
    if (group) group.push(item)
    else groups.set(key, [item])
  }
  return groups
}

export const groupValues = <T>(items: Iterable<T>, keyOf: (item: T) => unknown): [T, ...T[]][] => [
  ...groupBy(items, keyOf).values(),
]

export const countBy = <T, K>(items: Iterable<T>, keyOf: (item: T) => K): Map<K, number> =>
  new Map([...groupBy(items, keyOf)].map(([key, group]) => [key, group.length]))

export const mapValues = <T, U>(record: Record<string, T>, map: (value: T, key: string) => U): Record<string, U> =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]))

/** A `Map` or a `WeakMap`. */
type Cache<K, V> = Pick<Map<K, V>, 'has' | 'get'> & {set(key: K, value: V): unknown}

/** Returns the value of a key, after computing and storing it if the map has none. */
export function getOrCompute<K, V>(map: Cache<K, V>, key: K, compute: () => NoInfer<V>): V {
  if (!map.has(key)) map.set(key, compute())
  return map.get(key) as V
}
