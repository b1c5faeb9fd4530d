import {clock} from '../../lib/clock.js'
import {isDataError, isTransient, ToolError} from '../../lib/errors.js'
import {pluralize} from '../../lib/text.js'
import {Capture} from '../../output/capture.js'
import {CheckCommand} from '../base/check.js'
import {ListCommand} from '../base/list.js'
import type {Connection} from '../connection/connection.js'
import {createCommand, type Scope} from '../oclif/scope.js'
import type {LoadedCommand} from '../parser/manifest.js'

const retryIntervalMs = 500

/** Repeatable commands other than checks and lists. */
const otherRepeatableIds = ['authenticate_user', 'node_health_check', 'ping', 'plugins:is_enabled']

/** Whether a command only queries the broker, so that `await` can repeat it. */
export function isRepeatable({id, Class}: LoadedCommand): boolean {
  const {prototype, effect} = Class
  if (effect === 'write') return false
  return otherRepeatableIds.includes(id) || prototype instanceof CheckCommand || prototype instanceof ListCommand
}

/**
 * Repeats a command until it passes. All attempts use the cluster and the credentials of `parent`.
 *
 * @param seconds the timeout
 * @param onRetry receives the reason for each retry
 * @returns the output of the command
 * @throws ToolError (75) on timeout, and any error that is not transient
 */
export async function repeatUntilPassed(
  {invocation, context, parent}: Scope & {parent: Connection},
  seconds: number,
  onRetry: (reason: string) => void,
): Promise<Capture> {
  const deadline = clock.now() + seconds * 1000
  let reason = ''
  let passedAt: number | undefined
  for (;;) {
    let waitMs = retryIntervalMs
    const remainingSeconds = Math.max(1, Math.ceil((deadline - clock.now()) / 1000))
    const options = new Map([...invocation.options, ['timeout', [`${remainingSeconds}`]]])
    const capture = new Capture(context)
    const scope = {invocation: {...invocation, options}, context: capture.context, connection: parent.share(options)}
    const command = createCommand(scope)
    const start = clock.now()
    const error = await command.start().catch((thrown: unknown) => thrown)
    if (error === undefined) {
      passedAt ??= start
      const stableSeconds = command instanceof CheckCommand ? command.stableSeconds : 0
      if (start - passedAt >= stableSeconds * 1000) return capture
      waitMs = Math.min(retryIntervalMs, passedAt + stableSeconds * 1000 - clock.now())
      onRetry(`it passes now, and must still pass after ${pluralize(stableSeconds, 'second')}`)
    } else {
      // A missing object may yet appear, but repeating a wrong password could lock the account.
      const isMissing = isDataError(error) && invocation.command.id !== 'authenticate_user'
      if (!(error instanceof ToolError) || !(isTransient(error) || isMissing)) throw error
      passedAt = undefined
      reason = error.message
      onRetry(reason)
    }
    if (clock.now() + waitMs >= deadline) {
      const cause =
        (passedAt === undefined && reason) || 'it did not keep passing long enough to rule out stale statistics.'
      throw new ToolError(
        `${invocation.name} did not pass within ${pluralize(seconds, 'second')}: ${cause}`,
        'temporary',
      )
    }
    await clock.sleep(waitMs)
  }
}
