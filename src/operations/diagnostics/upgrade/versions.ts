import {isAtLeast} from '../../../client/api/versions.js'

interface Series {
  /** The oldest releases that a cluster can be upgraded from in place. */
  from: readonly string[]
  /** The oldest Erlang that it starts with. */
  erlang: string
}

/** Where the first way begins. */
export const oldestSeries = '3.10'

/**
 * The series that a cluster can be upgraded to, in their order. From https://www.rabbitmq.com/docs/upgrade,
 * https://www.rabbitmq.com/docs/which-erlang and the release notes.
 */
const series: Readonly<Record<string, Series>> = {
  '3.11': {from: [oldestSeries], erlang: '25.0'},
  '3.12': {from: ['3.11.18'], erlang: '25.0'},
  '3.13': {from: ['3.12'], erlang: '26.0'},
  '4.0': {from: ['3.13'], erlang: '26.2'},
  '4.1': {from: ['3.13', '4.0'], erlang: '26.2'},
  '4.2': {from: ['3.13', '4.0', '4.1'], erlang: '26.2'},
  '4.3': {from: ['4.2'], erlang: '27.0'},
}

export const knownSeries: readonly string[] = Object.keys(series)

/** Such as `4.3` for `4.3.6`. */
export const seriesOf = (release: string): string => release.split('.', 2).join('.')

export const isKnown = (release: string): boolean => /^\d+\.\d+(\.\d+)?$/.test(release) && seriesOf(release) in series

/** The oldest Erlang that a release starts with. */
export const oldestErlang = (release: string): string => String(series[seriesOf(release)]?.erlang)

/**
 * Finds the shortest way from one release to another: the releases to install, one after the other.
 * @returns nothing if there is no way, as to an older release
 */
export function findPath(from: string, to: string): string[] | undefined {
  if (seriesOf(from) === seriesOf(to)) return isAtLeast(from, to) ? [] : [to]
  for (const before of series[seriesOf(to)]?.from ?? []) {
    const way = findPath(from, seriesOf(from) === seriesOf(before) ? before : seriesOf(before))
    if (way) return [...way, to]
  }
  return undefined
}

/** The first release on the way to the newest one. Nothing if the cluster has the newest one, or if there is no way. */
export const findNext = (from: string): string | undefined => findPath(from, String(knownSeries.at(-1)))?.[0]
