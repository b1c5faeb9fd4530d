import {expect, it} from 'vitest'

import {describeLastRun, recordRun} from '../../helpers/live/last_run.ts'

it('describes the last run of a test, without secrets', ({task}) => {
  expect(describeLastRun(task)).toBeUndefined()
  recordRun(['list_users'], 0, 'guest\n')
  recordRun(['add_user', 'app', 's3cret'], 70, 'Error: user exists\n')
  expect(describeLastRun(task)).toBe('The last run exited with 70:\n(redacted)\nError: user exists')
})
