import {afterAll, afterEach} from 'vitest'

import {describeLastRun} from './last_run.js'
import {closeProcesses} from './tools.js'

afterEach(({task}) => {
  const [error] = task.result?.errors ?? []
  const lastRun = describeLastRun(task)
  if (error && lastRun) error.message += `\n\n${lastRun}`
})
afterAll(closeProcesses)
