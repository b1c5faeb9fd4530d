import {afterAll, afterEach} from 'vitest'

import {describeLastRun} from './last_run.ts'
import {closeProcesses} from './tools.ts'

afterEach(({task}) => {
  const [error] = task.result?.errors ?? []
  const lastRun = describeLastRun(task)
  if (error && lastRun) error.message += `\n\n${lastRun}`
})
afterAll(closeProcesses)
