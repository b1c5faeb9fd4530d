import {once} from 'node:events'
import {shellSplit} from '../../lib/shell_split.ts'
import type {Context} from '../../output/context.ts'
import {escapeStyledForTerminal} from '../../output/terminal.ts'
import {raiseSignal} from '../../output/termination.ts'

/** Prints help, which has no final newline, through `$PAGER` or less on a terminal. */
export async function printPaged({io, env}: Context, text: string): Promise<void> {
  const {stdout} = io
  const isTerminal = stdout.isInteractive && stdout.canRedraw && !stdout.isBuffered && io.stdin.isTTY
  const isPaged = isTerminal && (await runPager(env, escapeStyledForTerminal(io.redactor.text(`${text}\n`))))
  if (!isPaged) io.print(`${text}\n`)
}

/** Returns whether a pager ran. Its exit code is ignored, since some pagers report Ctrl-C as a failure. */
async function runPager(env: NodeJS.ProcessEnv, text: string): Promise<boolean> {
  const pager = await startPager(env).catch(() => undefined)
  if (!pager) return false
  // The terminal sends Ctrl-C and Ctrl-\ to the pager too. If rmqctl ended first, the pager and the shell would share the keyboard.
  const ignore = () => {}
  const terminate = () => pager.kill()
  process.on('SIGINT', ignore).on('SIGQUIT', ignore).on('SIGTERM', terminate)
  try {
    // The write fails if the user quits before the pager has read everything.
    pager.stdin?.on('error', ignore).end(text)
    await once(pager, 'exit')
  } finally {
    process.off('SIGINT', ignore).off('SIGQUIT', ignore).off('SIGTERM', terminate)
  }
  if (pager.killed) raiseSignal('SIGTERM')
  return true
}

/** Starts `$PAGER`, or less. @returns `undefined` if `PAGER` disables paging or needs a shell */
async function startPager(env: NodeJS.ProcessEnv) {
  const [program, ...args] = shellSplit(env.PAGER ?? 'less') ?? []
  if (!program || program === 'cat') return undefined
  const {spawnProgram, withoutOwnVariables} = await import('../../config/executables.ts')
  // As in git: quit if the text fits (F), show bold text (R), and leave the text on the screen (X).
  const pagerEnv = {LESS: 'FRX', ...withoutOwnVariables(env)}
  const pager = spawnProgram(program, args, {env: pagerEnv, stdio: ['pipe', 'inherit', 'inherit']})
  await once(pager, 'spawn')
  return pager
}
