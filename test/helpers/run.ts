import {Readable, Writable} from 'node:stream'

import {inject} from 'vitest'

import {main} from '../../src/main.ts'
import {assertNetworkBlocked, withHealthyBroker} from './network.ts'
import {assertQuietSuccess, scanOutcome, traceEnv} from './secret_scan.ts'
import {sourceConfig} from './sources.ts'

export interface RunOutcome {
  exitCode: number
  stdout: string
  stderr: string
}

interface TerminalOptions {
  isTTY?: boolean
  columns?: number
}

/** By default, stdin is empty and no stream is a terminal. */
interface StreamOptions {
  stdin?: string
  stdout?: TerminalOptions
  stderr?: TerminalOptions
}

const defaultEnv = {
  PATH: inject('isolatedEnv').PATH,
  HOME: '/nonexistent',
  XDG_CONFIG_HOME: '/nonexistent',
  RMQCTL_RETRIES: '0',
  ...traceEnv,
}

/** Returns `run` and `runAs` for commands that have the given streams. */
export function withStreams(streams: StreamOptions) {
  /**
   * Runs the sources in this process, under the given program name and environment, with retries disabled.
   *
   * @throws Error if the output or the HTTP trace contains a test secret
   */
  async function runAs(program: string, env: NodeJS.ProcessEnv, ...argv: string[]): Promise<RunOutcome> {
    assertNetworkBlocked()
    const output = {stdout: '', stderr: ''}
    const runtime = {
      stdin: Readable.from(streams.stdin ? [Buffer.from(streams.stdin)] : []),
      stdout: createOutputStream((text) => (output.stdout += text), streams.stdout),
      stderr: createOutputStream((text) => (output.stderr += text), streams.stderr),
      env: {...defaultEnv, ...env},
    }
    const exitCode = await withHealthyBroker(() => main(argv, {program, config: sourceConfig, runtime}))
    return assertQuietSuccess(program, scanOutcome({exitCode, ...output}, argv, env))
  }
  return {runAs, run: (...argv: string[]) => runAs('rmqctl', {}, ...argv)}
}

export const {run, runAs} = withStreams({})

function createOutputStream(onText: (text: string) => void, terminal: TerminalOptions = {}) {
  const stream = new Writable({
    write(chunk: Buffer, _encoding, onWritten) {
      onText(chunk.toString())
      onWritten()
    },
  })
  return Object.assign(stream, terminal)
}
