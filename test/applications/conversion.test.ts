import {mkdtempSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout, setTimeout as sleep} from 'node:timers/promises'
import {describe, expect, it, type TestContext} from 'vitest'
import {countingDelayMs} from '../../src/operations/state/publishers.ts'

import {sendRequest} from '../helpers/live/requests.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'
import {Application, deadLetterQueue, eventually} from './application.ts'
import {celeryClassic, celeryQuorum, type Framework, rascal, symfony} from './frameworks.ts'

/** Celery uses global QoS unless it is configured for quorum queues. */
const rejectsGlobalQos = !isVersionAtLeast('4.3')
const quorumConfig = {task_default_queue_type: 'quorum'}

const listQueues = ({broker, vhost}: Application): Promise<{name: string; type: string}[]> =>
  sendRequest(broker, 'GET', `/queues/${vhost}?columns=name,type&disable_stats=true`)

/** Reads what a conversion changes. */
async function readState(application: Application) {
  const {broker, vhost} = application
  return {
    quorumQueues: (await listQueues(application)).filter(({type}) => type === 'quorum').map(({name}) => name),
    policies: await sendRequest(broker, 'GET', `/policies/${vhost}`),
    vhost: await sendRequest(broker, 'GET', `/vhosts/${vhost}?columns=default_queue_type`),
  }
}

async function convertAll(application: Application, ...args: string[]) {
  // A publisher that the plan cannot see yet would fail the conversion.
  await sleep(countingDelayMs)
  await application.rmqctl('convert_queues', '--disconnect', ...args)
  const {quorumQueues} = await readState(application)
  expect(quorumQueues).toEqual(expect.arrayContaining([application.framework.queue, deadLetterQueue]))
}

async function expectRefusal(application: Application, reason: RegExp, ...queues: string[]) {
  const before = await readState(application)
  const {exitCode, stdout, stderr} = await application.tryRmqctl('convert_queues', '--disconnect', ...queues)
  expect(exitCode).toBe(2)
  expect(stdout + stderr).toMatch(reason)
  expect(stderr).toContain('--ignore-clients')
  expect(await readState(application)).toEqual(before)
}

/** Starts an application, and waits until the statistics show that its worker consumes tasks and publishes retries. */
async function startInUse(context: TestContext, framework: Framework, delaySeconds = 8) {
  const application = await Application.start(context, framework, {delaySeconds})
  await application.send(['retry'])
  await eventually(async () => {
    const {message_stats: counters} = await sendRequest(application.broker, 'GET', `/vhosts/${application.vhost}`)
    expect(application.done).toHaveLength(application.sent.length)
    // Each task is published and delivered three times.
    expect(Math.min(counters.publish, counters.deliver_get)).toBeGreaterThanOrEqual(3 * application.sent.length)
  })
  if (framework === celeryClassic && !isVersionAtLeast('4.0')) await waitForGlobalQos(application)
  return application
}

/** The prefetch limit of a new channel can reach the statistics five seconds after its consumer and its counters. */
const waitForGlobalQos = ({broker, vhost}: Application) =>
  eventually(async () => {
    const channels: {global_prefetch_count?: number}[] = await sendRequest(broker, 'GET', `/vhosts/${vhost}/channels`)
    expect(channels.filter(({global_prefetch_count: limit}) => limit)).not.toEqual([])
  })

/** Keeps sending delayed tasks, because Symfony's delay queue expires ten seconds after its last task. */
async function whileDelayingTasks(application: Application, act: () => Promise<void>) {
  const controller = new AbortController()
  const keepSending = async () => {
    while (!controller.signal.aborted) {
      await application.send(['delay'], 1)
      await setTimeout(1000)
    }
  }
  await Promise.all([keepSending(), act().finally(() => controller.abort())])
}

describe.concurrent('Symfony Messenger', () => {
  it('is refused while no delay queue exists, because future ones would expire with their tasks', async (context) => {
    const application = await startInUse(context, symfony, 4)
    await eventually(async () => expect(await listQueues(application)).toHaveLength(2))
    await expectRefusal(application, /delay queues .* would expire with their messages/)

    await convertAll(application, '--ignore-clients')
    // Delayed tasks complete in order, so a task is lost if a later one has completed.
    await eventually(async () => {
      await application.send(['delay'], 1)
      const {sent, done} = application
      const overtaken = sent.slice(
        0,
        sent.findLastIndex((id) => done.includes(id)),
      )
      expect(overtaken.filter((id) => !done.includes(id))).not.toEqual([])
    })
  })

  it('is refused while tasks are delayed, and finishes them', async (context) => {
    const application = await startInUse(context, symfony)
    await application.send()
    await whileDelayingTasks(application, () => expectRefusal(application, /expires/))
    await application.expectAllTasksToFinish()
  })
})

describe.concurrent.each([celeryQuorum, rascal, ...(rejectsGlobalQos ? [] : [celeryClassic])])('$name', (framework) => {
  it('finishes its tasks after a conversion while its worker runs', async (context) => {
    // rascal 21 does not subscribe again if its connection closes while it republishes, so no task may come due then.
    const application = await startInUse(context, framework, framework === rascal ? 30 : 8)
    await application.send()
    await convertAll(application)
    await application.expectAllTasksToFinish()
  })
})

describe.concurrent('rascal', () => {
  it('finishes a converted backlog', async (context) => {
    const application = await Application.start(context, rascal, {delaySeconds: 8})
    await application.stopWorker()
    await application.send()
    await convertAll(application)
    await application.startWorker()
    await application.expectAllTasksToFinish()
  })
})

describe.concurrent('Celery with classic queues', () => {
  it('finishes a converted backlog once it is configured for quorum queues', async (context) => {
    const application = await Application.start(context, celeryClassic)
    await application.stopWorker()
    await application.send()
    if (rejectsGlobalQos) await expectRefusal(application, /global QoS/, celeryClassic.queue)
    await convertAll(application, '--ignore-clients')
    application.settings.config = quorumConfig
    await application.startWorker()
    await application.expectAllTasksToFinish()
  })

  it('finishes its tasks with the same configuration after a conversion while its worker is stopped', async (context) => {
    const application = await Application.start(context, celeryClassic)
    await application.stopWorker()
    await application.send()
    const {stderr} = await application.tryRmqctl('convert_queues', '--disconnect')
    expect(/"celery" stays classic.*global QoS/.test(stderr)).toBe(rejectsGlobalQos)
    await application.startWorker()
    await application.expectAllTasksToFinish()
  })

  it('finishes its tasks after a conversion was undone', async (context) => {
    const directory = mkdtempSync(join(tmpdir(), 'undo-'))
    context.onTestFinished(() => rmSync(directory, {recursive: true}))
    const file = join(directory, 'undo.json')
    const application = await Application.start(context, celeryClassic)
    await application.stopWorker()
    await application.send()
    await convertAll(application, '--ignore-clients', '--undo-file', file)
    await application.rmqctl('apply', file, '--replace', '--disconnect')
    await application.startWorker()
    await application.expectAllTasksToFinish()
  })

  it.runIf(rejectsGlobalQos)('is refused, because its worker could no longer consume', async (context) => {
    const application = await startInUse(context, celeryClassic)
    await expectRefusal(application, /global QoS/)

    await convertAll(application, '--ignore-clients')
    await eventually(() => expect(application.log).toContain('does not support global qos'))
  })

  it('is refused for a queue without a worker, because its publishers would get 406', async (context) => {
    const application = await startInUse(context, celeryClassic)
    application.settings.config = {task_default_queue: 'reports'}
    await application.send(['succeed'])
    if (rejectsGlobalQos) await expectRefusal(application, /"reports".*406/)
    await expectRefusal(application, /406/, 'reports')
    await application.send(['succeed'])

    await application.rmqctl('convert_queues', '--disconnect', '--ignore-clients', 'reports')
    await expect(application.send(['succeed'])).rejects.toThrow(/\(406\).*'x-queue-type' for queue 'reports'/)
  })
})
