import type {
  Reporter,
  SerializedError,
  TestCase,
  TestModule,
  TestProject,
  TestSpecification,
  TestSuite,
  Vitest,
} from 'vitest/node'

import {
  isFullRun,
  type ProjectResult,
  type Revision,
  readResult,
  readWorkTree,
  removeResult,
  type WorkTree,
  writeResult,
} from '../../scripts/test_results.ts'
import {listTests} from './summary_reporter.ts'

interface ProjectRun {
  project: TestProject
  revision: Revision | undefined
  files: TestSpecification[]
  /** Whether nothing restricts the project to some of its tests. */
  isWhole: boolean
  ended: TestModule[]
  hasStarted?: boolean
  hasFailed?: boolean
  endedAtMs?: number
}

/** The variables that can reduce the cases of a property test. */
const caseVariables = ['RMQCTL_TEST_CASES', 'RMQCTL_TEST_RUNS', 'RMQCTL_TEST_STEPS']

async function selectsAllTests(project: TestProject, files: TestSpecification[]) {
  const {testNamePattern, tagsFilter, cliExclude} = project.vitest.config
  // A reporter cannot tell the tests that `.only` omits from skipped ones.
  if (project.config.allowOnly || testNamePattern || tagsFilter?.length || cliExclude?.length) return false
  if (files.some((file) => file.testLines?.length) || caseVariables.some((name) => process.env[name])) return false
  return files.length === (await project.globTestFiles()).testFiles.length
}

/** Stores a project's failure at once, and its pass when its last file ends, because a run may be killed at any time. */
export default class ResultsReporter implements Reporter {
  #vitest!: Vitest
  #tree: WorkTree | undefined
  #runs = new Map<TestProject, ProjectRun>()
  #isCancelled = false
  #checkedErrorCount = 0
  #errorsCheckedAtMs = 0

  onInit(vitest: Vitest) {
    this.#vitest = vitest
    this.#tree = readWorkTree(vitest.config.root)
  }

  async onTestRunStart(allFiles: readonly TestSpecification[]) {
    for (const project of new Set(allFiles.map((file) => file.project))) {
      const files = allFiles.filter((file) => file.project === project)
      const revision = this.#tree?.revisionOf(project.config)
      this.#runs.set(project, {project, revision, files, isWhole: await selectsAllTests(project, files), ended: []})
    }
  }

  onTestModuleQueued({project}: TestModule) {
    this.#runOf(project).hasStarted = true
    // vitest removes these listeners after `onTestRunStart`.
    this.#vitest.onCancel(() => {
      this.#isCancelled = true
    })
  }

  onTestCaseResult(test: TestCase) {
    // With `--retry`, vitest passes a test that has failed before.
    if (test.diagnostic()?.flaky) this.#fail(this.#runOf(test.project))
    this.#checkForFailure(test)
  }

  onTestSuiteResult(suite: TestSuite) {
    this.#checkForFailure(suite)
  }

  onTestModuleEnd(module: TestModule) {
    this.#checkForFailure(module)
    const run = this.#runOf(module.project)
    run.ended.push(module)
    if (run.ended.length < run.files.length) return
    run.endedAtMs = performance.now()
    if (run.isWhole && !run.hasFailed && !this.#isCancelled) this.#store(run, 'passed')
  }

  onTestRunEnd() {
    // A worker that failed to start has queued no file.
    if (!this.#isCancelled) for (const run of this.#runs.values()) run.hasStarted = true
    this.#checkUnhandledErrors()
  }

  #runOf(project: TestProject) {
    return this.#runs.get(project) as ProjectRun
  }

  #checkForFailure(entity: TestCase | TestSuite | TestModule) {
    if (!entity.ok()) this.#fail(this.#runOf(entity.project))
    this.#checkUnhandledErrors()
  }

  /** An unhandled error names at most a file, so it fails each project that has the file and may have had a worker. */
  #checkUnhandledErrors() {
    const errors = this.#vitest.state.getUnhandledErrors() as SerializedError[]
    const sinceMs = this.#errorsCheckedAtMs - this.#vitest.config.teardownTimeout
    for (const {VITEST_TEST_PATH: path} of errors.slice(this.#checkedErrorCount)) {
      for (const run of this.#runs.values()) {
        const wasActive = run.hasStarted && (run.endedAtMs ?? Infinity) >= sinceMs
        if (wasActive && (!path || run.files.some((file) => file.moduleId === path))) this.#fail(run)
      }
    }
    this.#checkedErrorCount = errors.length
    this.#errorsCheckedAtMs = performance.now()
  }

  #fail(run: ProjectRun) {
    if (!run.hasFailed) this.#store(run, 'failed')
    run.hasFailed = true
  }

  #store({project, revision, ended}: ProjectRun, status: ProjectResult['status']) {
    const {root} = this.#vitest.config
    if (!revision) return
    if (readWorkTree(root)?.revisionOf(project.config).hash !== revision.hash) {
      this.#vitest.logger.log(`The result of ${project.name} is not stored, because the tested files have changed.`)
      if (status === 'failed' && readResult(root, project.name, revision)) removeResult(root, project.name)
      return
    }
    const tests = listTests(ended).map((test) => ({status: test.result().state, meta: test.meta()}))
    const comparisons = tests.filter(({meta}) => meta.compared)
    writeResult(root, project.name, {...revision, status, isFull: isFullRun(), comparisons})
  }
}
