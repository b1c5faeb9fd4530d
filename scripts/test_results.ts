import type {TaskMeta} from 'vitest'

/** The result of a test, as `test/helpers/summary_reporter.ts` saves it. */
export interface TestResult {
  status: string
  meta: TaskMeta
}
