import {mkdtempSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, describe, expect, it, type TestContext} from 'vitest'

import {Application, deadLetterQueue} from './application.ts'
import {celeryClassic, celeryQuorum, type Framework, frameworks} from './frameworks.ts'

const directory = mkdtempSync(join(tmpdir(), 'backups-'))
afterAll(() => rmSync(directory, {recursive: true}))

/** Returns an application whose worker is stopped, and whose queue holds tasks of every kind. */
async function startWithBacklog(context: TestContext, framework: Framework) {
  const application = await Application.start(context, framework)
  await application.stopWorker()
  await application.send()
  await application.waitForMessages(framework.queue, application.sent.length)
  return application
}

async function expectEachTaskToFinishOnce(application: Application) {
  await application.expectAllTasksToFinish()
  expect(application.done).toEqual([...new Set(application.done)])
}

describe.concurrent.each([celeryClassic, celeryQuorum])('$name', (framework) => {
  it('retries tasks that were shovelled to its exchange', async (context) => {
    const application = await startWithBacklog(context, framework)
    await application.rmqctl('declare_queue', 'parked')
    await application.rmqctl('move_messages', framework.queue, 'parked')
    const ends = ['--src-queue', 'parked', '--dest-exchange', 'celery']
    await application.rmqctl('declare_shovel', 'replay', ...ends, '--allow-data-loss')
    await application.rmqctl('await', 'check_queue', 'parked', 'messages=0')
    await application.rmqctl('delete_shovel', 'replay')
    await application.startWorker()
    await expectEachTaskToFinishOnce(application)
  })
})

describe.concurrent.each(frameworks)('$name', (framework) => {
  const {queue} = framework

  it('finishes tasks that were moved to another queue and back', async (context) => {
    const application = await startWithBacklog(context, framework)
    await application.rmqctl('declare_queue', 'parked')
    await application.rmqctl('move_messages', queue, 'parked')
    await application.waitForMessages('parked', application.sent.length)
    await application.rmqctl('move_messages', 'parked', queue)
    await application.startWorker()
    await expectEachTaskToFinishOnce(application)
  })

  it('completes dead-lettered tasks that are requeued to a running worker', async (context) => {
    const application = await Application.start(context, framework)
    await application.send(['fail'], 10)
    await application.waitForMessages(deadLetterQueue, 10)
    await application.stopWorker()
    application.settings.isRepaired = true
    await application.startWorker()
    await application.rmqctl('requeue_messages', deadLetterQueue)
    await expectEachTaskToFinishOnce(application)
  })

  it('finishes tasks that were backed up and restored', async (context) => {
    const application = await startWithBacklog(context, framework)
    const file = join(directory, `${application.vhost}.jsonl`)
    // Celery's tasks have null headers, which the management API cannot publish.
    const options = [celeryClassic, celeryQuorum].includes(framework) ? ['--allow-data-loss'] : []
    await application.rmqctl('get_messages', queue, '--remove', '--count', '100', '--output-file', file, ...options)
    await application.waitForMessages(queue, 0)
    await application.rmqctl('publish_message', '--from', file, ...options)
    await application.startWorker()
    await expectEachTaskToFinishOnce(application)
  })
})
