import {isAtLeast, seriesOf, sortVersions} from '../../../model/capabilities.ts'

interface SeriesRequirements {
  /** The minimum version of each series from which a direct in-place upgrade is supported. */
  from: readonly string[]
  /** The minimum Erlang version of the first release. */
  erlang: string
  /** The last release that runs on Erlang 26. Later ones require 27. */
  lastOnErlang26?: string
}

/** The oldest release series that has a known upgrade path. */
export const oldestSeries = '3.10'

/**
 * The release series that a cluster can be upgraded to, in ascending order. Sources:
 * https://www.rabbitmq.com/docs/upgrade, https://www.rabbitmq.com/docs/which-erlang and the release notes.
 */
const requirementsBySeries: Readonly<Record<string, SeriesRequirements>> = {
  '3.11': {from: [oldestSeries], erlang: '25.0'},
  '3.12': {from: ['3.11.18'], erlang: '25.0'},
  '3.13': {from: ['3.12'], erlang: '26.0'},
  '4.0': {from: ['3.13'], erlang: '26.2'},
  '4.1': {from: ['3.13', '4.0'], erlang: '26.2'},
  '4.2': {from: ['3.13', '4.0', '4.1'], erlang: '26.2', lastOnErlang26: '4.2.8'},
  '4.3': {from: ['4.2'], erlang: '26.2', lastOnErlang26: '4.3.2'},
  '4.4': {from: ['4.2', '4.3'], erlang: '27.0'},
}

export const knownSeries: readonly string[] = Object.keys(requirementsBySeries)

/** Returns whether a string has the form `4.3` or `4.3.6` and belongs to one of the `knownSeries`. */
export const isKnownVersion = (version: string): boolean =>
  /^\d+\.\d+(\.\d+)?$/.test(version) && seriesOf(version) in requirementsBySeries

/** Converts a series such as `4.2` to a version that stands for its newest patch release. A full version is unchanged. */
export const toNewestPatch = (version: string): string => (version === seriesOf(version) ? `${version}.999` : version)

/** Returns the minimum Erlang version for a release of one of the `knownSeries`, or for the newest of such a series. */
export function minErlangVersion(version: string): string {
  const {erlang, lastOnErlang26} = requirementsBySeries[seriesOf(version)] ?? {}
  return lastOnErlang26 && !isAtLeast(lastOnErlang26, toNewestPatch(version)) ? '27.0' : String(erlang)
}

/**
 * Returns the release to install before Erlang 27, if `to` requires that and `from` does not support it, as no release
 * before 4.0.4 does.
 */
export const findErlangStopover = (from: string, to: string): string | undefined =>
  minErlangVersion(to) === '27.0' && !isAtLeast(toNewestPatch(from), '4.0.4')
    ? requirementsBySeries[seriesOf(to)]?.lastOnErlang26
    : undefined

/**
 * Finds the shortest upgrade path between two versions.
 *
 * @returns the versions to install, in order; an empty array if `from` is at least `to` in the same series; `undefined`
 *   if there is no path, as for a downgrade to an older series
 * @see https://www.rabbitmq.com/docs/upgrade
 */
export function findUpgradePath(from: string, to: string): string[] | undefined {
  if (seriesOf(from) === seriesOf(to)) return isAtLeast(from, to) ? [] : [to]
  for (const predecessor of requirementsBySeries[seriesOf(to)]?.from ?? []) {
    const path = findUpgradePath(from, seriesOf(from) === seriesOf(predecessor) ? predecessor : seriesOf(predecessor))
    if (path) return [...path, findErlangStopover(path.at(-1) ?? from, to) ?? [], to].flat()
  }
  return undefined
}

/**
 * Returns the next version to install on the way from `from` to the newest of `knownSeries`. Returns the newest series itself
 * if no upgrade path is known, and `undefined` if `from` is already that new.
 */
export function findNextVersion(from: string): string | undefined {
  const newest = String(knownSeries.at(-1))
  return isAtLeast(from, newest) ? undefined : (findUpgradePath(from, newest)?.[0] ?? newest)
}

/** Whether a node's `version` matches `target`, which is an exact version or a series such as `4.2`. */
export const matchesTarget = (version: string, target: string): boolean =>
  version === target || seriesOf(version) === target

/**
 * Explains, as a clause, why one rolling upgrade cannot take nodes from `versions` (at least one) to `target`. Returns
 * `undefined` if one upgrade suffices, or if no upgrade path is known.
 */
export function findSingleStepObstacle(versions: readonly string[], target: string): string | undefined {
  const newer = versions.find((version) => !matchesTarget(version, target) && isAtLeast(version, target))
  if (newer) return `a node runs RabbitMQ ${newer}, and a downgrade to ${target} is not supported`
  const [oldest = ''] = sortVersions(versions)
  const [first, ...others] = findUpgradePath(oldest, target) ?? []
  return others.length > 0
    ? `RabbitMQ ${oldest} cannot be upgraded to ${target} directly: upgrade to ${first} first`
    : undefined
}
