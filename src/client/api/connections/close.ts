import {clock} from '../../../lib/clock.ts'
import {HttpError, ignoreError, ToolError} from '../../../lib/errors.ts'
import {consumeConcurrently} from '../../../lib/parallel.ts'
import {poll} from '../../../lib/poll.ts'
import {pluralize} from '../../../lib/text.ts'
import {ConnectionNotFound, ignoreNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {toPartialFailure} from '../../http/unknown_outcomes.ts'
import {assertStatistics, noStatistics} from '../statistics.ts'
import {nodeSupports} from '../versions.ts'
import type {TrackedConnection} from './tracked.ts'

/** The reason for closing a connection, as the value of the `X-Reason` header and as the text that clients receive. */
export interface CloseReason {
  header: string
  text: string
}

/**
 * Encodes an explanation for the `X-Reason` header, which cannot contain control characters, exceed 4096 bytes, or
 * begin or end with a space. The broker decodes it as UTF-8 up to 3.11 and as Latin-1 from 3.12 on, so non-ASCII text
 * needs the version from `GET /api/overview`.
 */
export async function toCloseReason(client: HttpClient, explanation: string): Promise<CloseReason> {
  const line = [...explanation.replace(/[^\P{Cc}\t]+/gu, ' ')].slice(0, 1000).join('').trim()
  const isLatin1 = /[^\0-\x7f]/.test(line) && (await nodeSupports(client, 'latin1CloseReason'))
  if (!isLatin1) return {header: Buffer.from(line).toString('latin1'), text: line}
  const text = line.replace(/[^\0-\xff]/gu, '?')
  return {header: text, text}
}

/**
 * Closes a connection: `DELETE /api/connections/{name}`.
 *
 * @throws ConnectionNotFound (65)
 * @throws StatisticsDisabled (69) if statistics are disabled and the broker crashes on looking the connection up without
 *   them, as in a cluster with a node of 3.13.7 or older
 */
export async function close(client: HttpClient, name: string, {header}: CloseReason): Promise<void> {
  const send = (query = '') => client.delete(path`/connections/${name}` + query, {headers: {'x-reason': header}})
  try {
    // The statistics do not have a connection in its first seconds.
    await send('?disable_stats=true')
    return
  } catch (error) {
    if (HttpError.is(error, 404)) throw new ConnectionNotFound(name)
    // The lookup without statistics crashes in a cluster with a node of 3.13.7 or older, and on 4.2.5 for some unknown
    // names.
    if (!HttpError.is(error, 500)) throw error
  }
  const closeByStatistics = async () => {
    const connections = await client.list<TrackedConnection>('/connections', {...noStatistics, columns: 'name'})
    if (!connections.some((each) => each.name === name)) throw new ConnectionNotFound(name)
    await assertStatistics(client, 'the connection to close')
    return ignoreNotFound(send().then(() => true))
  }
  if (await poll(closeByStatistics, {until: Boolean, intervalMs: 500, timeoutMs: 15_000})) return
  throw new ToolError(`connection '${name}' is not in the statistics yet: try again.`, 'unavailable')
}

/**
 * Closes connections, if they still exist, eight at once or sequentially with a delay:
 * `DELETE /api/connections/{name}`.
 *
 * @throws ToolError (3) if only some were closed
 */
export async function closeAll(
  client: HttpClient,
  names: string[],
  reason: CloseReason,
  delayMs: number,
): Promise<void> {
  client.changes.expectedCount = names.length
  const failures: ToolError[] = []
  let closedCount = 0
  const closeOne = async (name: string) => {
    if (delayMs > 0 && closedCount + failures.length > 0) await clock.sleep(delayMs)
    try {
      await close(client, name, reason).catch(ignoreError(ConnectionNotFound))
      closedCount++
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      failures.push(error)
    }
  }
  const isResponding = () => failures.every((error) => error instanceof HttpError)
  await consumeConcurrently([...names], closeOne, isResponding, delayMs > 0 ? 1 : undefined)
  if (failures.length > 0)
    throw toPartialFailure(`closed ${closedCount} of ${pluralize(names.length, 'connection')}.`, closedCount, failures)
}

/**
 * Closes all connections of a user: `DELETE /api/connections/username/{username}`.
 *
 * @throws ToolError (69) if the RabbitMQ version lacks the endpoint
 */
export async function closeForUser(client: HttpClient, username: string, {header}: CloseReason): Promise<void> {
  // A retry would also close clients that have since reconnected.
  await client.delete(path`/connections/username/${username}`, {
    headers: {'x-reason': header},
    outcomeIfLost: 'unknown',
  })
}
