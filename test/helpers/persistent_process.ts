import {type ChildProcess, spawn} from 'node:child_process'
import {once} from 'node:events'
import {fileURLToPath} from 'node:url'

import type {CommandOutcome} from './broker/index.js'
import {mainBundle} from './paths.js'

const script = fileURLToPath(new URL('persistent_process_child.js', import.meta.url))

/** A command line with its complete environment, and the name that the program is invoked as. */
export interface ProcessInvocation {
  program: string
  args: string[]
  env: NodeJS.ProcessEnv
  /** Base64-encoded. Default: empty. */
  stdin?: string
}

/**
 * Runs rmqctl commands in a long-lived process, one at a time, because starting a process takes longer than most
 * commands.
 */
export class PersistentProcess {
  readonly #nodePath: string
  #child: Promise<ChildProcess> | undefined
  #isBusy = false

  constructor(nodePath: string) {
    this.#nodePath = nodePath
  }

  get isBusy() {
    return this.#isBusy
  }

  /** @throws Error if the process exits, as it does after an uncaught error */
  async run(invocation: ProcessInvocation): Promise<CommandOutcome> {
    this.#isBusy = true
    try {
      this.#child ??= spawnChild(this.#nodePath)
      const child = await this.#child
      if (!child.connected) throw new Error('the rmqctl process has exited')
      child.send(invocation)
      return await receiveMessage<CommandOutcome>(child)
    } catch (error) {
      this.#child = undefined
      throw error
    } finally {
      this.#isBusy = false
    }
  }

  async close() {
    const child = await this.#child
    this.#child = undefined
    if (!child?.connected) return
    const exited = once(child, 'exit')
    child.disconnect()
    await exited
  }
}

async function spawnChild(nodePath: string) {
  const child = spawn(nodePath, [script, mainBundle], {env: {}, stdio: ['ignore', 'ignore', 'inherit', 'ipc']})
  await receiveMessage(child)
  return child
}

async function receiveMessage<Message>(child: ChildProcess) {
  const controller = new AbortController()
  const {signal} = controller
  const exited = once(child, 'exit', {signal}).then(([code]) => {
    throw new Error(`the rmqctl process exited with ${code}`)
  })
  try {
    const [message] = await Promise.race([once(child, 'message', {signal}), exited])
    return message as Message
  } finally {
    controller.abort()
  }
}
