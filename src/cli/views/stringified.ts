import type {Limits} from '../../client/api/limits.js'
import {stringify} from '../../lib/json.js'

/** An item whose field `K` is printed as a JSON string, even inside a JSON document. */
export type Stringified<T, K extends keyof T> = Omit<T, K> & Record<K, string>

export const stringifyLimits = <T extends {limits: Limits}>(items: T[]): Promise<Stringified<T, 'limits'>[]> =>
  Promise.all(items.map(async (item) => ({...item, limits: await stringify(item.limits)})))

export const stringifyValues = <T extends {value: unknown}>(items: T[]): Promise<Stringified<T, 'value'>[]> =>
  Promise.all(items.map(async (item) => ({...item, value: await stringify(item.value)})))
