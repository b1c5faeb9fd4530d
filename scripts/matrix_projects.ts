import {relative} from 'node:path'

import {sortVersions} from '../src/model/capabilities.ts'
import type {ProjectStatus, Revision} from './test_results.ts'

const versionPattern = /^\d+(\.\d+)+$/

/** Matches as vitest's `--project` does: `*` is a wildcard, and a leading `!` negates. */
function matchesPattern(name: string, pattern: string): boolean {
  if (pattern.startsWith('!')) return !matchesPattern(name, pattern.slice(1))
  return new RegExp(`^${pattern.replaceAll(/[^\w *]/g, '\\$&').replaceAll('*', '.*')}$`, 'i').test(name)
}

/**
 * Takes `--resume`, versions and `--project` from a command line, and leaves the other arguments to vitest.
 *
 * @throws Error for a version or pattern that selects no project
 */
export function parseMatrixArgs(args: string[], allProjects: string[]) {
  const versions = sortVersions(new Set(allProjects.map((name) => splitName(name).version))).filter((version) =>
    versionPattern.test(version),
  )
  const patterns: string[] = []
  const vitestArgs: string[] = []
  for (const [index, arg] of args.entries()) {
    if (args[index - 1] === '--project') patterns.push(arg)
    else if (arg.startsWith('--project=')) patterns.push(arg.slice('--project='.length))
    else if (versions.includes(arg)) patterns.push(`${arg} *`)
    else if (versionPattern.test(arg))
      throw new Error(`RabbitMQ ${arg} is not in the matrix. Available versions: ${versions.join(', ')}.`)
    else if (arg !== '--project' && arg !== '--resume') vitestArgs.push(arg)
  }
  const unmatched = patterns.find((pattern) => !allProjects.some((name) => matchesPattern(name, pattern)))
  if (unmatched !== undefined)
    throw new Error(`No project of the matrix matches "${unmatched}". Use a name such as "4.2.5 slow", or "* slow".`)
  const isSelected = (name: string) => patterns.length === 0 || patterns.some((it) => matchesPattern(name, it))
  return {projects: allProjects.filter(isSelected), isResumed: args.includes('--resume'), vitestArgs}
}

/**
 * vitest ignores a filter that matches no file, as long as another one does.
 *
 * @param filesByProject the paths of the test files of every project, relative to the working directory
 * @throws Error for a filter that matches no file of the selected projects
 */
export function checkFileFilters(filters: string[], selected: string[], filesByProject: Map<string, string[]>): void {
  for (const filter of filters) {
    const part = relative('.', filter.replace(/:\d+$/, '')).toLowerCase()
    const owners = [...filesByProject]
      .filter(([, files]) => files.some((file) => file.toLowerCase().includes(part)))
      .map(([project]) => project)
    if (owners.length === 0) throw new Error(`No test file of the matrix matches "${filter}".`)
    if (!owners.some((project) => selected.includes(project)))
      throw new Error(`"${filter}" runs only in these projects: ${owners.join(', ')}.`)
  }
}

const statuses = ['passed', 'failed', 'missing'] as const

function splitName(project: string) {
  const [first = '', ...rest] = project.split(' ')
  return versionPattern.test(first) ? {version: first, suite: rest.join(' ')} : {version: 'other', suite: project}
}

/** Returns a row for each version and status, such as `4.2.5    failed   safety, parity`. */
export function formatRows(projects: string[], readStatus: (project: string) => ProjectStatus): string[] {
  const entries = projects.map((project) => ({...splitName(project), status: readStatus(project)}))
  const versions = [...new Set(entries.map(({version}) => version))]
  versions.sort((a, b) => a.localeCompare(b, 'en', {numeric: true}))
  return versions.flatMap((version) =>
    statuses.flatMap((status) => {
      const suites = entries.filter((it) => it.version === version && it.status === status).map(({suite}) => suite)
      return suites.length > 0 ? `${version.padEnd(9)}${status.padEnd(9)}${suites.join(', ')}` : []
    }),
  )
}

/** The line must not start with a number, or .ci/run would take it for the counts of tests. */
export function formatTotals(allStatuses: ProjectStatus[], {commit, isDirty}: Omit<Revision, 'hash'>): string {
  const counts = statuses.map((status) => `${allStatuses.filter((it) => it === status).length} ${status}`)
  return `All projects at commit ${commit}${isDirty ? ' with uncommitted changes' : ''}: ${counts.join(', ')}`
}
