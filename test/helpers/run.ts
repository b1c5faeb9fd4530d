import {main} from '../../src/main.js'
import {assertNetworkBlocked, withHealthyBroker} from './network.js'
import {assertQuietSuccess, scanOutcome, traceEnv} from './secret_scan.js'
import {sourceLoadOptions} from './sources.js'

export interface RunOutcome {
  exitCode: number
  stdout: string
  stderr: string
}

/** Environment variables of the test machine that must not reach a command. */
const hostVariablePattern = /^(RMQCTL_|RABBITMQ_|XDG_CONFIG_HOME$|https?_proxy$|no_proxy$|NO_COLOR$|FORCE_COLOR$)/i

/**
 * Runs the sources in this process, under the given program name and environment, with retries disabled.
 *
 * @throws Error if the output or the HTTP trace contains a test secret
 */
export async function runAs(program: string, env: NodeJS.ProcessEnv, ...argv: string[]): Promise<RunOutcome> {
  assertNetworkBlocked()
  const outcome = {exitCode: 0, stdout: '', stderr: ''}
  const previous = {env: process.env, title: process.title, out: process.stdout.write, err: process.stderr.write}
  const inheritedEnv = Object.entries(previous.env).filter(([name]) => !hostVariablePattern.test(name))
  process.env = {
    ...Object.fromEntries(inheritedEnv),
    XDG_CONFIG_HOME: '/nonexistent',
    RMQCTL_RETRIES: '0',
    ...traceEnv,
    ...env,
  }
  process.stdout.write = createCapturingWrite((text) => (outcome.stdout += text))
  process.stderr.write = createCapturingWrite((text) => (outcome.stderr += text))
  try {
    outcome.exitCode = await withHealthyBroker(() => main(argv, {program, loadOptions: sourceLoadOptions}))
  } finally {
    process.env = previous.env
    process.title = previous.title
    process.stdout.write = previous.out
    process.stderr.write = previous.err
  }
  return assertQuietSuccess(program, scanOutcome(outcome, argv, env))
}

export const run = (...argv: string[]) => runAs('rmqctl', {}, ...argv)

const createCapturingWrite = (onText: (text: string) => void) =>
  ((chunk: string | Uint8Array, onWritten?: unknown) => {
    onText(Buffer.from(chunk as Uint8Array).toString())
    if (typeof onWritten === 'function') onWritten()
    return true
  }) as typeof process.stdout.write
