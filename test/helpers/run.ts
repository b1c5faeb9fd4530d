import {main} from '../../src/main.js'
import {assertNetworkBlocked} from './mocked.js'
import {expectQuiet, searchOutcome, withTrace} from './scan.js'
import {sources} from './sources.js'

export interface Outcome {
  exitCode: number
  stdout: string
  stderr: string
}

/** Settings of the machine that runs the tests. They must not reach a command. */
const foreign = /^(RMQCTL_|RABBITMQ_|XDG_CONFIG_HOME$|https?_proxy$|no_proxy$|NO_COLOR$|FORCE_COLOR$)/i

/**
 * Runs the sources in this process, under the given name and with the given environment. It does not retry. It throws an
 * error if the output, or a trace of the requests, contains a secret of the tests.
 */
export async function runAs(program: string, env: NodeJS.ProcessEnv, ...argv: string[]): Promise<Outcome> {
  assertNetworkBlocked()
  const outcome = {exitCode: 0, stdout: '', stderr: ''}
  const saved = {env: process.env, title: process.title, out: process.stdout.write, err: process.stderr.write}
  const own = Object.entries(saved.env).filter(([name]) => !foreign.test(name))
  process.env = {...Object.fromEntries(own), XDG_CONFIG_HOME: '/nonexistent', RMQCTL_RETRIES: '0', ...withTrace, ...env}
  process.stdout.write = capture((text) => (outcome.stdout += text))
  process.stderr.write = capture((text) => (outcome.stderr += text))
  try {
    outcome.exitCode = await main(argv, program, sources)
  } finally {
    process.env = saved.env
    process.title = saved.title
    process.stdout.write = saved.out
    process.stderr.write = saved.err
  }
  return expectQuiet(program, searchOutcome(outcome, argv, env))
}

export const run = (...argv: string[]) => runAs('rmqctl', {}, ...argv)

const capture = (keep: (text: string) => void) =>
  ((chunk: string | Uint8Array, onWritten?: unknown) => {
    keep(Buffer.from(chunk as Uint8Array).toString())
    if (typeof onWritten === 'function') onWritten()
    return true
  }) as typeof process.stdout.write
