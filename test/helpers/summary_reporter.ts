import {
  DefaultReporter,
  type SerializedError,
  type TestModule,
  type TestProject,
  type TestRunEndReason,
  type TestSpecification,
} from 'vitest/node'

export const listTests = (modules: readonly TestModule[]) =>
  modules.flatMap((module) => [...module.children.allTests()])

const listSuites = (modules: readonly TestModule[]) =>
  modules.flatMap((module) => [module, ...module.children.allSuites()])

const maxReasonLength = 300

const formatFailure = (location: string, {message}: SerializedError) =>
  `Failed: ${location}: ${String(message).replaceAll(/\s+/g, ' ').slice(0, maxReasonLength)}`

/** Returns a line for each failed test, hook or import of a file. The full errors can fill thousands of lines. */
function formatFailures(module: TestModule): string[] {
  return [...listSuites([module]), ...listTests([module])].flatMap((entity) => {
    const error = entity.type === 'test' ? entity.result().errors?.[0] : entity.errors()[0]
    const names = [module.project.name, module.relativeModuleId, entity.type !== 'module' && entity.fullName]
    return error ? formatFailure(names.filter(Boolean).join(' > '), error) : []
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

/**
 * vitest's default reporter without the files that pass. It prints a line when a project ends, and finally one for each
 * failure and the line `N passed, N failed`, which .ci/run reads. vitest's `minimal` would show no progress.
 */
export default class SummaryReporter extends DefaultReporter {
  #files: readonly TestSpecification[] = []
  #ended: TestModule[] = []
  #lastProgressAt = 0
  readonly #progressIntervalMs

  constructor({progressIntervalMs = 60_000} = {}) {
    super()
    this.#progressIntervalMs = progressIntervalMs
  }

  override onTestRunStart(files: readonly TestSpecification[]) {
    super.onTestRunStart(files)
    this.#files = files
    this.#ended = []
    this.#lastProgressAt = Date.now()
  }

  override onTestModuleEnd(module: TestModule) {
    super.onTestModuleEnd(module)
    this.#ended.push(module)
    // A terminal has vitest's live summary.
    if (!this.isTTY) this.#printProgress()
    this.#printIfEnded(module.project)
  }

  override onTestRunEnd(modules: readonly TestModule[], errors: readonly SerializedError[], reason: TestRunEndReason) {
    super.onTestRunEnd(modules, errors, reason)
    for (const line of modules.flatMap(formatFailures).sort()) this.log(line)
    for (const error of errors) this.log(formatFailure('unhandled error', error))
    if (reason === 'interrupted') return this.log('The run was interrupted.')
    const scannedCount = listTests(modules).reduce((sum, test) => sum + (test.meta().searched ?? 0), 0)
    const seconds = Math.round((this.end - this.start) / 1000)
    this.log(`Finished in ${seconds} s. ${scannedCount} outputs were searched for secrets.`)
    this.log(formatCounts(modules, errors.length))
  }

  protected override printTestModule(module: TestModule) {
    if (module.state() === 'failed') super.printTestModule(module)
  }

  /** `onTestRunEnd` prints the totals instead. */
  override reportTestSummary() {}

  #printProgress() {
    if (Date.now() - this.#lastProgressAt < this.#progressIntervalMs) return
    this.#lastProgressAt = Date.now()
    this.log(`${this.#ended.length} of ${this.#files.length} files, ${formatCounts(this.#ended)}`)
  }

  #printIfEnded(project: TestProject) {
    const modules = this.#ended.filter((module) => module.project === project)
    if (modules.length === this.#files.filter((file) => file.project === project).length)
      this.log(`${project.name}: ${formatCounts(modules)} (${sumSeconds(modules)} s)`)
  }
}
