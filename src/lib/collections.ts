/** Groups items by key, preserving their order. Unlike `Map.groupBy`, its type says that no group is empty. */
export const groupBy = <T, K>(items: Iterable<T>, keyOf: (item: T) => K) =>
  Map.groupBy(items, (item) => keyOf(item)) as Map<K, [T, ...T[]]>

export const groupValues = <T>(items: Iterable<T>, keyOf: (item: T) => unknown): [T, ...T[]][] => [
  ...groupBy(items, keyOf).values(),
]

export const countBy = <T, K>(items: Iterable<T>, keyOf: (item: T) => K): Map<K, number> =>
  new Map([...groupBy(items, keyOf)].map(([key, group]) => [key, group.length]))

export const mapValues = <T, U>(record: Record<string, T>, map: (value: T, key: string) => U): Record<string, U> =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]))
