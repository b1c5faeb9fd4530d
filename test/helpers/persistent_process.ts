import {type ChildProcess, spawn} from 'node:child_process'
import {randomUUID} from 'node:crypto'
import {once} from 'node:events'
import {fstatSync, ftruncateSync, openSync, readSync, unlinkSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {fileURLToPath} from 'node:url'

import type {CommandOutcome} from './broker/index.ts'
import {mainBundle} from './paths.ts'
import {v8Options} from './v8_options.ts'

const script = fileURLToPath(new URL('persistent_process_child.js', import.meta.url))

/** A command line with its complete environment, and the name that the program is invoked as. */
export interface ProcessInvocation {
  program: string
  args: string[]
  env: NodeJS.ProcessEnv
  /** Base64-encoded. Default: empty. */
  stdin?: string
  /** Default: the working directory of the tests. */
  cwd?: string | undefined
}

/**
 * Runs rmqctl commands in a long-lived process, one at a time, because starting a process takes longer than most
 * commands.
 */
class PersistentProcess {
  #child: Promise<ChildProcess> | undefined
  #isBusy = false
  /** The standard output and error of the process, and so of the programs that rmqctl starts. */
  readonly #outputs = [openScratchFile(), openScratchFile()] as const

  get isBusy() {
    return this.#isBusy
  }

  /** @throws Error if the process exits, as it does after an uncaught error */
  async run(invocation: ProcessInvocation): Promise<CommandOutcome> {
    this.#isBusy = true
    try {
      this.#child ??= spawnChild(this.#outputs)
      const child = await this.#child
      if (!child.connected) throw new Error('the rmqctl process has exited')
      child.send({...invocation, cwd: invocation.cwd ?? process.cwd()})
      const exitCode = await receiveMessage<number>(child)
      return {exitCode, ...this.#takeOutput()}
    } catch (error) {
      this.#child = undefined
      throw new Error(`${(error as Error).message}\n${this.#takeOutput().stderr}`)
    } finally {
      this.#isBusy = false
    }
  }

  #takeOutput() {
    const [stdout, stderr] = this.#outputs
    return {stdout: takeText(stdout), stderr: takeText(stderr)}
  }
}

const sharedProcesses: PersistentProcess[] = []

/**
 * Runs a command in one of the processes that all files of this vitest worker share. There are as many as commands have
 * run at the same time, and they exit with the worker.
 */
export function runInSharedProcess(invocation: ProcessInvocation): Promise<CommandOutcome> {
  const idle = sharedProcesses.find(({isBusy}) => !isBusy) ?? new PersistentProcess()
  if (!sharedProcesses.includes(idle)) sharedProcesses.push(idle)
  return idle.run(invocation)
}

/** @returns the descriptor of an empty file without a name */
function openScratchFile(): number {
  const path = join(tmpdir(), `rmqctl-output-${randomUUID()}`)
  const descriptor = openSync(path, 'ax+')
  unlinkSync(path)
  return descriptor
}

/** Reads a file, and empties it. */
function takeText(descriptor: number): string {
  const bytes = Buffer.alloc(fstatSync(descriptor).size)
  readSync(descriptor, bytes, {position: 0})
  ftruncateSync(descriptor)
  return bytes.toString()
}

async function spawnChild(outputs: readonly [number, number]) {
  const child = spawn(process.execPath, [...v8Options, script, mainBundle], {
    env: {},
    stdio: ['ignore', ...outputs, 'ipc'],
  })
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
