import {clock} from '../../lib/clock.js'
import {isDataError, isTransient, ToolError} from '../../lib/errors.js'
import {Capture} from '../../output/capture.js'
import type {CommandConfig} from '../parser/load.js'
import {type CommandClass, createCommand} from '../parser/load.js'
import {CheckCommand} from './check.js'
import {ListCommand} from './list.js'

const pauseMs = 500

/** Commands that only ask, beside checks and lists. */
const asking = ['authenticate_user', 'node_health_check', 'ping', 'plugins:is_enabled']

/** Whether a command only asks the broker, so that it can be repeated. */
export function isQuestion(id: string, Class: CommandClass): boolean {
  const {prototype, effect} = Class
  if (effect === 'write') return false
  return asking.includes(id) || prototype instanceof CheckCommand || prototype instanceof ListCommand
}

/**
 * Repeats a command until it passes.
 *
 * @param seconds how long to go on
 * @param say is told why the command is still to be repeated
 * @returns the output of the command
 * @throws ToolError (75) when the time is over, and any error that will not go away by itself
 */
export async function repeatUntilPassed(
  Class: CommandClass,
  {invocation, context}: CommandConfig,
  seconds: number,
  say: (reason: string) => void,
): Promise<Capture> {
  const end = clock.now() + seconds * 1000
  let reason = ''
  let passedAt: number | undefined
  for (;;) {
    let waitMs = pauseMs
    const left = Math.max(1, Math.ceil((end - clock.now()) / 1000))
    const options = new Map([...invocation.options, ['timeout', [`${left}`]]])
    const capture = new Capture(context)
    const command = createCommand(Class, {invocation: {...invocation, options}, context: capture.context})
    const start = clock.now()
    const error = await command.start().catch((thrown: unknown) => thrown)
    if (error === undefined) {
      passedAt ??= start
      const lasting = command instanceof CheckCommand ? command.secondsToLast : 0
      if (start - passedAt >= lasting * 1000) return capture
      waitMs = Math.min(pauseMs, passedAt + lasting * 1000 - clock.now())
      say(`it passes now, and must still pass after ${lasting} seconds`)
    } else {
      if (!(error instanceof ToolError) || !(isTransient(error) || isDataError(error))) throw error
      passedAt = undefined
      reason = error.message.replace(/^Error: /, '')
      say(reason)
    }
    if (clock.now() + waitMs >= end) throw tooLate(invocation.name, seconds, passedAt === undefined ? reason : '')
    await clock.sleep(waitMs)
  }
}

const tooLate = (name: string, seconds: number, reason: string) =>
  new ToolError(
    `${name} did not pass within ${seconds} ${seconds === 1 ? 'second' : 'seconds'}: ${reason || 'it has passed only just now, and its numbers may be old.'}`,
    'temporary',
  )
