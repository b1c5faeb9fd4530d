import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {constants} from 'node:os'
import {isatty} from 'node:tty'

import {AlreadyReported, ToolError} from '../../lib/errors.js'

const terminalSignals: NodeJS.Signals[] = ['SIGINT', 'SIGQUIT']
const handledSignals: NodeJS.Signals[] = ['SIGTERM', 'SIGHUP', ...terminalSignals]

/**
 * Runs a program in place of rmqctl: it inherits stdin, stdout and stderr, receives the signals, and determines the
 * exit code.
 *
 * @param source the setting that `argv` comes from, for error messages
 * @param stdin input to pass instead of inheriting stdin
 * @throws AlreadyReported if the program fails, ToolError (69) if it cannot be started
 */
export async function runProgram(
  env: NodeJS.ProcessEnv,
  argv: readonly string[],
  source: string,
  stdin?: string,
): Promise<void> {
  const [program = '', ...args] = argv
  // Avoids `process.stdin`: accessing it makes a pipe non-blocking for the child process too, and most programs cannot
  // read such a pipe.
  const isTerminal = isatty(0)
  const forward = (signal: NodeJS.Signals) => {
    // At a terminal, the kernel sends Ctrl-C to both processes, so it must not be forwarded.
    if (!isTerminal || !terminalSignals.includes(signal)) child.kill(signal)
  }
  // A signal may arrive before spawn returns.
  for (const signal of handledSignals) process.on(signal, forward)
  const child = spawn(program, args, {
    stdio: [stdin === undefined ? 'inherit' : 'pipe', 'inherit', 'inherit'],
    env: Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('RMQCTL_'))),
  })
  // A program may close its stdin without reading it, which is not an error.
  child.stdin?.on('error', () => {}).end(stdin)
  try {
    const [code, signal] = (await once(child, 'close')) as [number | null, NodeJS.Signals | null]
    const exitCode = code ?? 128 + constants.signals[signal ?? 'SIGKILL']
    if (exitCode !== 0) throw new AlreadyReported(exitCode)
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException
    if (error instanceof AlreadyReported || typeof code !== 'string') throw error
    const reason = code === 'ENOENT' ? 'there is no such program' : code
    throw new ToolError(`${program} of ${source} cannot be run: ${reason}.`, 'unavailable', {cause: error})
  } finally {
    for (const signal of handledSignals) process.off(signal, forward)
  }
}
