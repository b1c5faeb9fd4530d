import {clock} from '../../lib/clock.ts'
import {isDataError, isTransient, ToolError} from '../../lib/errors.ts'
import {pluralize} from '../../lib/text.ts'
import {Capture} from '../../output/capture.ts'
import {CheckCommand} from '../base/check.ts'
import {ListCommand} from '../base/list.ts'
import type {Connection} from '../connection/connection.ts'
import {createCommand, type Scope} from '../oclif/scope.ts'
import type {LoadedCommand} from '../parser/manifest.ts'

const retryIntervalMs = 500

/** Commands that `rmqctl await` can poll, besides health checks and lists. */
const otherRepeatableIds = ['authenticate_user', 'node_health_check', 'ping', 'plugins:is_enabled']

export function isRepeatable({id, Class}: LoadedCommand): boolean {
  const {prototype, effect} = Class
  if (effect === 'write') return false
  return otherRepeatableIds.includes(id) || prototype instanceof CheckCommand || prototype instanceof ListCommand
}

/**
 * Repeats a command until it succeeds, and returns its output. A health check must keep passing for its
 * `stableSeconds`. All attempts share the connection `scope.parent`.
 *
 * @throws ToolError (75) after `seconds`, or any error of the command that is not worth a retry
 */
export async function repeatUntilPassed(
  scope: Scope & {parent: Connection},
  seconds: number,
  onRetry: (reason: string) => void,
): Promise<Capture> {
  const deadline = clock.now() + seconds * 1000
  let passedAt: number | undefined
  for (;;) {
    const {startedAt, capture, failure, stableSeconds} = await attempt(scope, deadline)
    let waitMs = retryIntervalMs
    if (failure) {
      passedAt = undefined
      onRetry(failure.message)
    } else {
      passedAt ??= startedAt
      const stableAt = passedAt + stableSeconds * 1000
      if (startedAt >= stableAt) return capture
      waitMs = Math.min(retryIntervalMs, stableAt - clock.now())
      onRetry(`it passes now, and must still pass after ${pluralize(stableSeconds, 'second')}`)
    }
    if (clock.now() + waitMs >= deadline) {
      const cause = failure?.message || 'it did not keep passing long enough to rule out stale statistics.'
      throw new ToolError(
        `${scope.invocation.name} did not pass within ${pluralize(seconds, 'second')}: ${cause}`,
        'temporary',
      )
    }
    await clock.sleep(waitMs)
  }
}

async function attempt({invocation, context, parent}: Scope & {parent: Connection}, deadline: number) {
  const remainingSeconds = Math.max(1, Math.ceil((deadline - clock.now()) / 1000))
  const options = new Map([...invocation.options, ['timeout', [`${remainingSeconds}`]]])
  const capture = new Capture(context)
  const scope = {invocation: {...invocation, options}, context: capture.context, connection: parent.share(options)}
  const command = createCommand({...scope, isRepeated: true})
  const startedAt = clock.now()
  try {
    await command.start()
    return {startedAt, capture, stableSeconds: command instanceof CheckCommand ? command.stableSeconds : 0}
  } catch (error) {
    // A missing object may yet appear, but repeating a wrong password could lock the account.
    const isMissing = isDataError(error) && invocation.command.id !== 'authenticate_user'
    if (!(error instanceof ToolError) || !(isTransient(error) || isMissing)) throw error
    return {startedAt, capture, stableSeconds: 0, failure: error}
  }
}
