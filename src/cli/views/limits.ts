import type {Limits} from '../../client/api/limits.js'
import {stringify} from '../../lib/json.js'

/** Limits are printed as a JSON string, even inside a JSON document. */
export type WithStringifiedLimits<T> = Omit<T, 'limits'> & {limits: string}

export const stringifyLimits = <T extends {limits: Limits}>(items: T[]): Promise<WithStringifiedLimits<T>[]> =>
  Promise.all(items.map(async (item) => ({...item, limits: await stringify(item.limits)})))
