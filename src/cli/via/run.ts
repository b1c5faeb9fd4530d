import type {ChildProcess} from 'node:child_process'
import {once} from 'node:events'
import {isatty} from 'node:tty'
import {spawnProgram, withoutOwnVariables} from '../../config/executables.ts'
import {clock} from '../../lib/clock.ts'
import {AlreadyReported, ConfigError, ToolError} from '../../lib/errors.ts'
import {formatDuration} from '../../lib/numbers.ts'
import {shellJoin} from '../../lib/shell_quote.ts'
import type {Context} from '../../output/context.ts'
import {toSignalExitCode} from '../../output/termination.ts'
import {countDelegations, whileDelegating} from './delegation.ts'
import {listLocalTools} from './local_tools.ts'
import {printWithoutPrompt} from './password_prompt.ts'

/** An invocation of the node's CLI tool (`--via`). */
export interface ViaCall {
  /** The whole command line, including the program that reaches the node, such as `ssh` or `docker exec`. */
  argv: string[]
  /** `argv` with secrets redacted. */
  redactedArgv: string[]
  /** A secret argument, as a line for the tool's stdin. */
  stdin?: string | undefined
  /** Where `via` was set, such as `--via` or `RMQCTL_VIA`, for error messages. */
  source: string
  /** Whether to print the command line instead of running it. In compatibility mode, --dry-run is passed on instead. */
  isPreview: boolean
  /** Whether the node's CLI tool needs rmqctl's standard input, for example to read a password. */
  readsStdin: boolean
}

const terminalSignals: NodeJS.Signals[] = ['SIGINT', 'SIGQUIT']
const handledSignals: NodeJS.Signals[] = ['SIGTERM', 'SIGHUP', ...terminalSignals]

/** ssh would consume the input of the calling script. A terminal is always passed on, for password prompts. */
const chooseStdin = (readsStdin: boolean) => (readsStdin || isatty(0) ? 'inherit' : 'ignore')

/**
 * Runs the program of --via in place of rmqctl: the program writes to stdout and stderr, receives the signals, and
 * determines the exit code. With `call.isPreview` (--dry-run), the redacted command line is printed instead.
 *
 * @throws AlreadyReported if the program fails, ToolError (69) if it cannot be started
 * @throws ConfigError (78) if this rmqctl was itself started by the --via of another, which would loop
 */
export async function runProgram({io, env}: Context, call: ViaCall): Promise<void> {
  if (call.isPreview) return io.logVerbatim(shellJoin(call.redactedArgv))
  if (countDelegations() > 0)
    throw new ConfigError(
      `via has started rmqctl itself, so ${call.source} is not run again: make it reach the node's CLI tool.`,
    )
  await whileDelegating(() => runInPlace({io, env}, call))
}

/**
 * Hands over to the next program named `tool` in PATH, after --via has started this rmqctl by mistake because a symlink
 * or a wrapper script shadows the real tool. If that one is rmqctl too, it does the same.
 *
 * @param linkCount how many programs named `tool` turned out to be rmqctl, including this process
 * @throws ConfigError (78) if PATH has no further program named `tool`
 * @throws AlreadyReported if the tool fails, ToolError (69) if it cannot be started
 */
export async function runHiddenTool(
  {io, env}: Context,
  tool: string,
  args: readonly string[],
  linkCount: number,
): Promise<void> {
  const path = listLocalTools(env, tool)[linkCount - 1]
  if (path === undefined)
    throw new ConfigError(
      `via has started rmqctl itself, and PATH has no other ${tool}: make via reach the tool that comes with RabbitMQ.`,
    )
  await whileDelegating(() => runInPlace({io, env}, {argv: [path, ...args], source: 'via', readsStdin: true}))
}

async function runInPlace(
  {io, env}: Pick<Context, 'io' | 'env'>,
  call: Omit<ViaCall, 'redactedArgv' | 'isPreview'>,
): Promise<void> {
  const {argv, source, stdin, readsStdin} = call
  const [program = '', ...args] = argv
  // Avoids `process.stdin`: accessing it makes a pipe non-blocking for the child process too, and most programs cannot
  // read such a pipe.
  const isTerminal = isatty(0)
  let child: ChildProcess | undefined
  const forward = (signal: NodeJS.Signals) => {
    // At a terminal, the kernel sends Ctrl-C to both processes, so it must not be forwarded.
    // A Windows console does that with all its signals.
    const hasReceivedIt = process.platform === 'win32' || (isTerminal && terminalSignals.includes(signal))
    if (!hasReceivedIt) child?.kill(signal)
  }
  // A signal may arrive before spawn returns.
  for (const signal of handledSignals) process.on(signal, forward)
  try {
    child = spawnProgram(program, args, {
      stdio: stdin === undefined ? [chooseStdin(readsStdin), 'inherit', 'inherit'] : ['pipe', 'pipe', 'inherit'],
      env: withoutOwnVariables(env),
    })
    // A program may close its stdin without reading it, which is not an error.
    child.stdin?.on('error', () => {}).end(stdin)
    const output = child.stdout && printWithoutPrompt(io, child.stdout)
    const [status] = await Promise.all([once(child, 'close'), output])
    const [code, signal] = status as [number | null, NodeJS.Signals | null]
    const exitCode = code ?? toSignalExitCode(signal ?? 'SIGKILL')
    if (exitCode !== 0) throw new AlreadyReported(exitCode)
  } catch (error) {
    throw toSpawnError(error, program, source)
  } finally {
    for (const signal of handledSignals) process.off(signal, forward)
  }
}

/** How long a program that has timed out gets to exit after SIGTERM. */
const killGraceMs = 5000

/**
 * Runs an external program, such as that of `rolling_restart --exec`. Its output goes to rmqctl's stderr, so that stdout has
 * only rmqctl's result. The program inherits stderr instead of getting a pipe, since it may start a daemon that outlives
 * rmqctl.
 *
 * @returns how the program failed, such as `exited with 1`, or `undefined` if it succeeded
 * @throws ToolError (69) if it cannot be started
 */
export async function runStep(
  env: NodeJS.ProcessEnv,
  [program = '', ...args]: readonly string[],
  source: string,
  timeoutMs: number,
): Promise<string | undefined> {
  let cancelTimer = () => {}
  try {
    const child = spawnProgram(program, args, {
      stdio: [chooseStdin(false), 2, 2],
      env: withoutOwnVariables(env),
    })
    let hasTimedOut = false
    cancelTimer = clock.setTimer(() => {
      hasTimedOut = true
      child.kill('SIGTERM')
      cancelTimer = clock.setTimer(() => child.kill('SIGKILL'), killGraceMs)
    }, timeoutMs)
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null]
    if (hasTimedOut) return `did not finish within ${formatDuration(timeoutMs)}, and was terminated`
    if (code === null) return `was terminated by ${signal}`
    return code === 0 ? undefined : `exited with ${code}`
  } catch (error) {
    throw toSpawnError(error, program, source)
  } finally {
    cancelTimer()
  }
}

/**
 * Runs one of RabbitMQ's CLI tools for its stdout, whatever its exit code. It gets no stdin, and its stderr is discarded.
 *
 * @returns `undefined` if it has timed out
 * @throws ToolError (69) if it cannot be started
 */
export function readOutput(
  env: NodeJS.ProcessEnv,
  [program = '', ...args]: readonly string[],
  source: string,
  timeoutMs: number,
): Promise<string | undefined> {
  return whileDelegating(async () => {
    let cancelTimer = () => {}
    try {
      const child = spawnProgram(program, args, {
        stdio: ['ignore', 'pipe', 'ignore'],
        env: withoutOwnVariables(env),
      })
      const chunks: Buffer[] = []
      child.stdout?.on('data', (chunk) => chunks.push(chunk))
      let hasTimedOut = false
      cancelTimer = clock.setTimer(() => {
        hasTimedOut = true
        child.kill('SIGKILL')
        // A child process of a wrapper script may still hold the pipe open.
        child.stdout?.destroy()
      }, timeoutMs)
      await once(child, 'close')
      return hasTimedOut ? undefined : Buffer.concat(chunks).toString()
    } catch (error) {
      throw toSpawnError(error, program, source)
    } finally {
      cancelTimer()
    }
  })
}

function toSpawnError(error: unknown, program: string, source: string): unknown {
  const {code} = error as NodeJS.ErrnoException
  if (typeof code !== 'string') return error
  const reason = code === 'ENOENT' ? 'there is no such program' : code
  return new ToolError(`${program} of ${source} cannot be run: ${reason}.`, 'unavailable', {cause: error})
}
