import {mkdirSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'

import type {Reporter, TestModule, TestProject, Vitest} from 'vitest/node'

/** Where the results of a project are saved, below the root. `npm run docs` makes docs/parity.md and faults.md from them. */
export const resultsFile = (project: string) => join('test-results', `${project.replace(' ', '-')}.json`)

const testsOf = (modules: readonly TestModule[]) => modules.flatMap((module) => [...module.children.allTests()])

/** Such as `12 passed, 0 failed, 1 skipped`. An error in a hook or at the top of a file counts as a failed test. */
function count(modules: readonly TestModule[], otherErrors = 0) {
  const states = testsOf(modules).map((test) => test.result().state)
  const having = (...wanted: string[]) => states.filter((state) => wanted.includes(state)).length
  const suites = modules.flatMap((module) => [module, ...module.children.allSuites()])
  const broken = suites.filter((suite) => suite.errors().length > 0).length
  const [failed, skipped] = [having('failed', 'pending') + broken + otherErrors, having('skipped')]
  return `${having('passed')} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`
}

/** The time of all files together. Files run in parallel, so a run takes less. */
function secondsOf(modules: readonly TestModule[]) {
  const times = modules.map((module) => module.diagnostic())
  return Math.round(times.reduce((sum, {collectDuration, duration}) => sum + collectDuration + duration, 0) / 1000)
}

/** Prints a line for each project and, last, the line `N passed, N failed` that .ci/run reads. */
export default class SummaryReporter implements Reporter {
  #isFiltered = false

  onInit({config}: Vitest) {
    this.#isFiltered = config.testNamePattern !== undefined
  }

  async onTestRunEnd(modules: readonly TestModule[], errors: readonly unknown[], reason: string) {
    if (reason === 'interrupted') return console.log('The run was interrupted.')
    for (const project of new Set(modules.map((module) => module.project))) {
      const own = modules.filter((module) => module.project === project)
      console.log(`${project.name}: ${count(own)} (${secondsOf(own)} s)`)
      await this.#save(project, own)
    }
    const searched = testsOf(modules).reduce((sum, test) => sum + (test.meta().searched ?? 0), 0)
    console.log(`${searched} outputs were searched for secrets.\n${count(modules, errors.length)}`)
  }

  /** Saves the comparisons and faults of a project, if all its tests have run. */
  async #save(project: TestProject, modules: readonly TestModule[]) {
    const {testFiles} = await project.globTestFiles()
    if (this.#isFiltered || modules.length < testFiles.length) return
    const results = testsOf(modules).map((test) => ({status: test.result().state, meta: test.meta()}))
    const file = join(project.config.root, resultsFile(project.name))
    mkdirSync(dirname(file), {recursive: true})
    writeFileSync(file, JSON.stringify(results.filter(({meta}) => meta.compared || meta.fault)))
  }
}
