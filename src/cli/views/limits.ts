import type {Limits} from '../../client/api/limits.js'
import {stringify} from '../../lib/json.js'

/** The limits are printed as a JSON text, also inside a JSON document. */
export type Printable<T> = Omit<T, 'limits'> & {limits: string}

export const toPrintable = <T extends {limits: Limits}>(all: T[]): Promise<Printable<T>[]> =>
  Promise.all(all.map(async (each) => ({...each, limits: await stringify(each.limits)})))
