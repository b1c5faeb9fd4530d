import {stringify} from '../../lib/json.js'

/** An item whose field `K` is printed as a JSON string, even inside a JSON document. */
export type Stringified<T, K extends keyof T> = Omit<T, K> & Record<K, string>

export const stringifyField = <T, K extends keyof T>(items: T[], field: K): Promise<Stringified<T, K>[]> =>
  Promise.all(items.map(async (item) => ({...item, [field]: await stringify(item[field])}) as Stringified<T, K>))
