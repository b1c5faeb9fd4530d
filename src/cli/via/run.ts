import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {constants} from 'node:os'
import {isatty} from 'node:tty'

import {AlreadyReported, ToolError} from '../../lib/errors.js'

/** Does not touch `process.stdin`: that would make a pipe non-blocking for the other program too, and most cannot read such a pipe. */
const isAtTerminal = () => isatty(0)

/** At a terminal, the kernel sends Ctrl-C to both programs, so it must not be passed on again. */
const passedOn = (): NodeJS.Signals[] => [
  'SIGTERM',
  'SIGHUP',
  ...(isAtTerminal() ? [] : (['SIGINT', 'SIGQUIT'] as const)),
]
const ignored = (): NodeJS.Signals[] => (isAtTerminal() ? ['SIGINT', 'SIGQUIT'] : [])

/**
 * Runs a program in place of this one: it gets the same stdin, stdout, stderr and signals, and its exit code counts.
 *
 * @param source the setting that the words come from
 * @param stdin a text to read instead of our stdin
 * @throws AlreadyReported if the program fails, ToolError if it cannot be started
 */
export async function run(
  env: NodeJS.ProcessEnv,
  words: readonly string[],
  source: string,
  stdin?: string,
): Promise<void> {
  const [program = '', ...args] = words
  const passOn = (signal: NodeJS.Signals) => void child.kill(signal)
  const ignore = () => {}
  // A signal may arrive before spawn returns.
  for (const signal of passedOn()) process.on(signal, passOn)
  for (const signal of ignored()) process.on(signal, ignore)
  const child = spawn(program, args, {
    stdio: [stdin === undefined ? 'inherit' : 'pipe', 'inherit', 'inherit'],
    env: Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('RMQCTL_'))),
  })
  // A program that does not read its stdin closes it, which is no error.
  child.stdin?.on('error', () => {}).end(stdin)
  try {
    const [code, signal] = (await once(child, 'close')) as [number | null, NodeJS.Signals | null]
    const ended = code ?? 128 + constants.signals[signal ?? 'SIGKILL']
    if (ended !== 0) throw new AlreadyReported(ended)
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException
    if (error instanceof AlreadyReported || typeof code !== 'string') throw error
    const why = code === 'ENOENT' ? 'there is no such program' : code
    throw new ToolError(`${program} of ${source} cannot be run: ${why}.`, 'unavailable', {cause: error})
  } finally {
    for (const signal of passedOn()) process.off(signal, passOn)
    for (const signal of ignored()) process.off(signal, ignore)
  }
}
