import {setTimeout as sleep} from 'node:timers/promises'

import {describe, expect, it} from 'vitest'

import {runDoctor} from '../helpers/live/doctor.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {Application, eventually} from './application.ts'
import {celeryQuorum, frameworks} from './frameworks.ts'

async function expectNoErrors({broker, vhost}: Application) {
  const {exitCode, findings} = await runDoctor(broker, vhost)
  expect(findings.filter(({severity}) => severity === 'error').map(({message}) => message)).toEqual([])
  expect(exitCode).toBe(0)
}

/** Waits until the statistics of the queues count every task. */
const waitForCounts = ({broker, vhost, sent}: Application) =>
  eventually(async () => {
    const queues: {messages?: number}[] = await sendRequest(broker, 'GET', `/queues/${vhost}?columns=name,messages`)
    expect(queues.reduce((sum, {messages = 0}) => sum + messages, 0)).toBeGreaterThanOrEqual(sent.length)
  })

describe.concurrent.each(frameworks)('doctor with $name', (framework) => {
  it('finds no error before, while and after tasks run', async (context) => {
    const application = await Application.start(context, framework, {delaySeconds: 6, retrySeconds: 6})
    await expectNoErrors(application)
    // Tasks keep arriving until a delayed one has completed, which takes several statistics intervals.
    while (!application.done.some((id) => id.startsWith('delay'))) {
      await application.send()
      await expectNoErrors(application)
    }
    await application.expectAllTasksToFinish()
    await expectNoErrors(application)
  })

  it('finds no error while retries, delayed tasks and dead letters are waiting', async (context) => {
    const application = await Application.start(context, framework, {delaySeconds: 600, retrySeconds: 600})
    await application.send(['retry', 'delay', 'fail'])
    await waitForCounts(application)
    await expectNoErrors(application)
    // doctor needs 30 seconds of the broker's history to regard a consumer as stuck.
    await sleep(35_000)
    await expectNoErrors(application)
  })
})

it.concurrent('doctor finds no error in the delay queues that Celery leaves unused with a direct exchange', async (context) => {
  const application = await Application.start(context, celeryQuorum, {config: {task_default_queue_type: 'quorum'}})
  await application.expectAllTasksToFinish()
  await expectNoErrors(application)
})
