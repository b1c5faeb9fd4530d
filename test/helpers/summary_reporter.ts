import {mkdirSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'

import type {Reporter, TestModule, TestProject, Vitest} from 'vitest/node'

/**
 * The results file of a project, relative to the root. `npm run docs` generates docs/internals/parity.md and docs/internals/faults.md from
 * these files.
 */
export const resultsFile = (project: string) => join('test-results', `${project.replace(' ', '-')}.json`)

const listTests = (modules: readonly TestModule[]) => modules.flatMap((module) => [...module.children.allTests()])

const listSuites = (modules: readonly TestModule[]) =>
  modules.flatMap((module) => [module, ...module.children.allSuites()])

const maxReasonLength = 300

/** Returns a line for each failed test, hook or import of a file. The full errors can fill thousands of lines. */
function formatFailures(module: TestModule): string[] {
  const failures = [
    ...listSuites([module]).map((suite) => ({name: suite.type === 'suite' && suite.name, error: suite.errors()[0]})),
    ...listTests([module]).map((test) => ({name: test.name, error: test.result().errors?.[0]})),
  ]
  return failures.flatMap(({name, error}) => {
    if (!error) return []
    const location = [module.project.name, module.relativeModuleId, name].filter(Boolean).join(' > ')
    return `Failed: ${location}: ${error.message.replaceAll(/\s+/g, ' ').slice(0, maxReasonLength)}`
  })
}

/**
 * Returns text such as `12 passed, 0 failed, 1 skipped`. An error in a hook or at the top level of a file counts as a
 * failed test.
 */
function formatCounts(modules: readonly TestModule[], otherErrorCount = 0) {
  const states = listTests(modules).map((test) => test.result().state)
  const countStates = (...matchingStates: string[]) => states.filter((state) => matchingStates.includes(state)).length
  const failedSuiteCount = listSuites(modules).filter((suite) => suite.errors().length > 0).length
  const [failed, skipped] = [
    countStates('failed', 'pending') + failedSuiteCount + otherErrorCount,
    countStates('skipped'),
  ]
  return `${countStates('passed')} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`
}

/** The sum of the durations of all files. Files run in parallel, so the wall-clock time is shorter. */
function sumSeconds(modules: readonly TestModule[]) {
  const diagnostics = modules.map((module) => module.diagnostic())
  return Math.round(
    diagnostics.reduce((sum, {collectDuration, duration}) => sum + collectDuration + duration, 0) / 1000,
  )
}

/** Prints a line for each project and each failure, and then the line `N passed, N failed` that .ci/run reads. */
export default class SummaryReporter implements Reporter {
  #isFiltered = false

  onInit({config}: Vitest) {
    this.#isFiltered = config.testNamePattern !== undefined
  }

  async onTestRunEnd(modules: readonly TestModule[], errors: readonly unknown[], reason: string) {
    if (reason === 'interrupted') return console.log('The run was interrupted.')
    for (const project of new Set(modules.map((module) => module.project))) {
      const projectModules = modules.filter((module) => module.project === project)
      console.log(`${project.name}: ${formatCounts(projectModules)} (${sumSeconds(projectModules)} s)`)
      await this.#save(project, projectModules)
    }
    for (const line of modules.flatMap(formatFailures).sort()) console.log(line)
    const scannedCount = listTests(modules).reduce((sum, test) => sum + (test.meta().searched ?? 0), 0)
    console.log(`${scannedCount} outputs were searched for secrets.\n${formatCounts(modules, errors.length)}`)
  }

  /** Saves the comparisons and faults of a project, if all its tests have run. */
  async #save(project: TestProject, modules: readonly TestModule[]) {
    const {testFiles} = await project.globTestFiles()
    if (this.#isFiltered || modules.length < testFiles.length) return
    const results = listTests(modules).map((test) => ({status: test.result().state, meta: test.meta()}))
    const file = join(project.config.root, resultsFile(project.name))
    mkdirSync(dirname(file), {recursive: true})
    writeFileSync(file, JSON.stringify(results.filter(({meta}) => meta.compared)))
  }
}
