import {type ChildProcess, spawn} from 'node:child_process'
import {randomUUID} from 'node:crypto'
import {once} from 'node:events'
import {createInterface} from 'node:readline'

import amqp from 'amqplib'
import {expect, type TestContext, vi} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import type {Broker, CommandOutcome} from '../helpers/broker/index.ts'
import {drainQueue} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker as sharedBroker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import type {Framework} from './frameworks.ts'

/**
 * - `succeed` completes on the first attempt.
 * - `retry` completes on the third attempt.
 * - `delay` is a `retry` task that is sent with a delay.
 * - `fail` is rejected, so that the broker dead-letters it. A repaired worker treats it as a `retry` task.
 */
const taskKinds = ['succeed', 'retry', 'delay', 'fail'] as const
type TaskKind = (typeof taskKinds)[number]

interface Settings {
  delaySeconds: number
  /** The delay before the last attempt of a task. */
  retrySeconds: number
  isRepaired: boolean
  config: Framework['config']
}

export const deadLetterQueue = 'failed'

/** Repeats an assertion until it holds. The timeout only limits how long a failing test takes. */
export const eventually = <T>(assertion: () => T | Promise<T>) =>
  vi.waitFor(assertion, {timeout: 90_000, interval: 500})

/** An application with its own virtual host and user, which tracks its tasks by ID. */
export class Application {
  /** Also the name of the user. */
  readonly vhost = `app-${randomUUID().slice(0, 8)}`
  /** Changes to the broker and the settings apply to processes that start afterwards. */
  broker: Broker = sharedBroker
  readonly settings: Settings
  /** The IDs of the tasks that the broker has confirmed, in order. */
  readonly sent: string[] = []
  /** The IDs of the completed tasks, including duplicates. */
  readonly done: string[] = []
  /** What the framework has written to stderr. */
  log = ''
  #transcript = ''
  #taskCount = 0
  #isReady = false
  #worker: ChildProcess | undefined
  #restartTimer: NodeJS.Timeout | undefined
  readonly #processes = new Set<ChildProcess>()
  readonly framework: Framework

  private constructor(framework: Framework, settings: Partial<Settings>) {
    this.framework = framework
    this.settings = {delaySeconds: 2, retrySeconds: 1, isRepaired: false, config: framework.config, ...settings}
  }

  /** Deploys an application on the shared broker and starts its worker. It is removed when the test ends. */
  static async start(context: TestContext, framework: Framework, settings: Partial<Settings> = {}) {
    const application = new Application(framework, settings)
    context.onTestFinished(() => application.#remove())
    context.onTestFailed(({task}) => {
      const [error] = task.result?.errors ?? []
      if (error) error.message += `\n\n${application.#transcript}\n${application.log.slice(-2000)}`
    })
    await application.#provision()
    await application.startWorker()
    return application
  }

  /** Sends `count` tasks of each kind from a new process. @throws Error with the log if that process fails */
  async send(kinds: readonly TaskKind[] = taskKinds, count = 5): Promise<void> {
    const tasks = kinds.flatMap((kind) =>
      Array.from({length: count}, () => ({id: `${kind}-${++this.#taskCount}`, kind})),
    )
    const [exitCode] = await once(this.#spawn('send', tasks), 'close')
    if (exitCode !== 0) throw new Error(`The publisher failed: ${this.log.slice(-1000)}`)
  }

  /** Starts the worker and waits until it is ready. If it exits, it is restarted, as a process supervisor would do. */
  async startWorker(): Promise<void> {
    this.#isReady = false
    this.#superviseWorker()
    await eventually(() => expect(this.#isReady, 'the worker is ready').toBe(true))
  }

  /** Kills the worker. The broker requeues its unacknowledged tasks. */
  async stopWorker(): Promise<void> {
    const worker = this.#worker
    this.#worker = undefined
    clearTimeout(this.#restartTimer)
    if (worker) await this.#kill(worker)
  }

  /** Runs rmqctl in the virtual host. A failed test shows the output. */
  async tryRmqctl(...args: string[]): Promise<CommandOutcome> {
    const outcome = await runRmqctl(this.broker, [...args, '-p', this.vhost], asRmqctl)
    this.#transcript += `$ rmqctl ${args.join(' ')}\n${outcome.stdout}${outcome.stderr}`
    return outcome
  }

  /** Like `tryRmqctl`, for a command that must succeed. */
  async rmqctl(...args: string[]): Promise<CommandOutcome> {
    const outcome = await this.tryRmqctl(...args)
    expect(outcome.exitCode, `the exit code of ${args[0]}`).toBe(0)
    return outcome
  }

  /** Waits until a queue has exactly `count` ready messages, according to AMQP instead of the statistics. */
  async waitForMessages(queue: string, count: number): Promise<void> {
    const connection = await amqp.connect(`${this.broker.amqpUrl}/${this.vhost}`)
    try {
      const channel = await connection.createChannel()
      await eventually(async () => expect(await channel.checkQueue(queue)).toMatchObject({messageCount: count}))
    } finally {
      await connection.close()
    }
  }

  /**
   * Sends further tasks of each kind, and waits until every task has completed. Unless the worker is repaired, `fail`
   * tasks must reach the dead-letter queue instead, which this method drains.
   */
  async expectAllTasksToFinish(): Promise<void> {
    await this.send()
    const deadLetters: string[] = []
    await eventually(async () => {
      if (!this.settings.isRepaired) deadLetters.push(...(await drainQueue(this.broker, this.vhost, deadLetterQueue)))
      const finished = [...this.done, ...(deadLetters.join().match(/fail-\d+/g) ?? [])]
      const unfinished = this.sent.filter((id) => !finished.includes(id))
      expect(unfinished, `${unfinished.length} of ${this.sent.length} tasks are unfinished`).toEqual([])
    })
  }

  async #provision() {
    const {broker, vhost, framework} = this
    await sendRequest(broker, 'PUT', `/users/${vhost}`, {password: 's3cret', tags: ''})
    await createVhost(broker, vhost, [broker.username, vhost])
    await sendRequest(broker, 'PUT', `/exchanges/${vhost}/dead-letters`, {type: 'topic', durable: true})
    await sendRequest(broker, 'PUT', `/queues/${vhost}/${deadLetterQueue}`, {durable: true})
    await sendRequest(broker, 'POST', `/bindings/${vhost}/e/dead-letters/q/${deadLetterQueue}`, {
      routing_key: framework.routingPattern,
    })
    await sendRequest(broker, 'PUT', `/policies/${vhost}/dead-letters`, {
      pattern: `^${framework.queue}$`,
      'apply-to': 'queues',
      definition: {'dead-letter-exchange': 'dead-letters'},
    })
  }

  async #remove() {
    await this.stopWorker()
    await Promise.all([...this.#processes].map((child) => this.#kill(child)))
    for (const broker of new Set([this.broker, sharedBroker])) {
      await callApi(broker, 'DELETE', `/vhosts/${this.vhost}`)
      await callApi(broker, 'DELETE', `/users/${this.vhost}`)
    }
  }

  #superviseWorker() {
    const worker = this.#spawn('work')
    this.#worker = worker
    worker.on('close', () => {
      if (this.#worker === worker) this.#restartTimer = setTimeout(() => this.#superviseWorker(), 1000)
    })
  }

  #spawn(role: 'send' | 'work', tasks: {id: string; kind: TaskKind}[] = []): ChildProcess {
    const url = `amqp://${this.vhost}:s3cret@127.0.0.1:${this.broker.amqpPort}/${this.vhost}`
    const [command, ...args] = this.framework.findCommand()
    const child = spawn(command, [...args, role, JSON.stringify({...this.settings, url, tasks})])
    this.#processes.add(child)
    child.on('close', () => this.#processes.delete(child))
    child.stderr.setEncoding('utf8').on('data', (text) => {
      this.log += text
    })
    createInterface(child.stdout).on('line', (line) => {
      const [event, id = ''] = line.split(' ')
      if (event === 'sent' || event === 'done') this[event].push(id)
      if (event === 'ready') this.#isReady = true
    })
    return child
  }

  /** Celery's pool process asks Linux to kill it along with its parent. `close` waits for both. */
  async #kill(child: ChildProcess) {
    if (!this.#processes.has(child)) return
    child.kill('SIGKILL')
    await once(child, 'close')
  }
}
