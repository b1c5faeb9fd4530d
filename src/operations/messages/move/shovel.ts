import * as shovels from '../../../client/api/shovels.ts'
import {clusterSupports} from '../../../client/api/versions.ts'
import {ignoreNotFound} from '../../../client/broker_errors.ts'
import {cachePerClient} from '../../../client/http/cache.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {clock} from '../../../lib/clock.ts'
import {HttpError, ignoreError, isTransient, LoginRefused, ToolError, UnknownOutcome} from '../../../lib/errors.ts'
import {isDefined, poll} from '../../../lib/poll.ts'
import {fetchDepth, type QueueDepth, type ResourceRef} from '../../state/counts.ts'
import {MoveInProgressError} from './errors.ts'
import type {ShovelOutcome} from './route.ts'
import {type ChunkDefinition, planShovel, toShovelDefinition} from './shovel_definition.ts'

/** Thrown after deleting a shovel that removed no ready message. It may still have published copies of some. */
export class IdleShovelError extends ToolError {}

/** An `IdleShovelError` for a shovel whose state the API has not shown, so that it may never have started. */
class UnlistedShovelError extends IdleShovelError {}

export interface ChunkOptions extends ChunkDefinition {
  /**
   * The name of the shovel, which must differ from those of running shovels. Use the same name for successive chunks: a
   * self-deleting shovel leaves an Erlang supervisor behind until its name is reused, and leftover supervisors slow down the
   * start of every later shovel (seen on 4.2.5).
   */
  shovelName: string
  /** Called after each poll with the number of ready messages in the source. */
  onProgress?: (ready: number) => void
  /** Ends the wait for an unavailable broker. The shovel still finishes its chunk, unless `isCancellable` is set. */
  signal?: AbortSignal | undefined
  /** Whether `signal` deletes the shovel, which can leave the messages in flight in both queues. */
  isCancellable?: boolean
}

/** A shovel for a few messages ends within 20 ms. The delay grows so that polling a long-running one does not slow the broker. */
const pollDelayMs = (pollCount: number): number => Math.min(5 * 1.25 ** pollCount, countIntervalMs)
/** The interval at which the source is counted while a shovel runs. */
const countIntervalMs = 500
/** The wait is short for an empty classic queue, because only classic queues report their counts without delay. */
const idleTimeoutMs = ({type, messages}: QueueDepth): number => (type === 'classic' && messages === 0 ? 1000 : 10_000)
/** After a broker crash, a shovel may hang indefinitely. */
const stallTimeoutMs = 15_000
/** While the source grows, its counts cannot tell a stalled shovel from one that is slower than the publishers. */
const outpacedTimeoutMs = 120_000
const outageTimeoutMs = 120_000
/**
 * How long to watch for a shovel after the request that creates it has timed out. A network partition blocks the metadata
 * store until the lost node is declared down, by default for up to 75 seconds. The broker then stores the shovel, but starts
 * it only when a node restarts (seen on 3.13.7).
 */
const lateShovelTimeoutMs = 60_000

/**
 * From 4.3.5, a `reconnect-delay` can make a finished shovel run again with its old definition, if a new shovel reuses
 * its name before its Erlang process has exited.
 */
const mayReconnect = (client: HttpClient): Promise<boolean> => clusterSupports(client, 'transientShovels')

/**
 * The shovel names that a client has used, and whether the broker takes such a name for that of a running shovel. It does so
 * once the virtual host `/` has been deleted, unless the federation plugin is enabled (seen on 4.2.5). The new shovel is then
 * stored but never started, and only its deletion releases the name.
 */
const getNameUsage = cachePerClient(async () => ({names: new Set<string>(), needsRelease: false}))

/**
 * Moves one chunk of messages with a self-deleting dynamic shovel. Unless `isCancellable` is set, the shovel is not
 * deleted while it makes progress, because the messages in flight would end up in both queues.
 *
 * @throws ToolError (69) if the shovel does not start
 * @throws MoveInProgressError (3) if the broker becomes unavailable and does not recover
 * @see https://www.rabbitmq.com/docs/shovel-dynamic
 */
export async function moveChunk(client: HttpClient, chunk: ChunkOptions): Promise<ShovelOutcome> {
  const usage = await getNameUsage(client)
  const isReused = usage.names.has(chunk.shovelName)
  usage.names.add(chunk.shovelName)
  if (!isReused) return runShovel(client, chunk)
  if (usage.needsRelease) await releaseName(client.unguarded, chunk)
  else {
    const outcome = await runShovel(client, chunk).catch(ignoreError(UnlistedShovelError))
    if (outcome) return outcome
    usage.needsRelease = true
  }
  return runShovel(client, chunk)
}

/** Only a shovel that is defined can be deleted, so this defines one that moves nothing. */
async function releaseName(client: HttpClient, chunk: ChunkOptions): Promise<void> {
  const shovel = {vhost: chunk.source.vhost, name: chunk.shovelName}
  await shovels.start(client, shovel.vhost, shovel.name, toShovelDefinition({...chunk, size: 0}))
  await removeShovel(client, shovel)
}

async function runShovel(client: HttpClient, chunk: ChunkOptions): Promise<ShovelOutcome> {
  const shovel = {vhost: chunk.source.vhost, name: chunk.shovelName}
  const definition = {...(await planShovel(client, chunk)), 'reconnect-delay': (await mayReconnect(client)) ? 1 : 0}
  try {
    await shovels.start(client, shovel.vhost, shovel.name, definition)
  } catch (error) {
    const unknownOutcome = UnknownOutcome.findInCauses(error)
    if (!unknownOutcome) throw error
    const outcome = await waitForShovel(client, shovel, {...chunk, mayAppearLate: !unknownOutcome.isSettled})
    return {...outcome, wasDisrupted: true}
  }
  return waitForShovel(client, shovel, chunk)
}

/**
 * Polls a self-deleting shovel until it ends. Deletes it if it is idle or stalled.
 *
 * @throws IdleShovelError (69) if the shovel takes none of the source's ready messages
 * @throws MoveInProgressError (3) if the broker refuses the credentials or is unavailable for two minutes, or if
 *   `chunk.signal` is aborted while the broker is unavailable
 */
export async function waitForShovel(
  client: HttpClient,
  shovel: ResourceRef,
  chunk: WatchedChunk,
): Promise<ShovelOutcome> {
  const monitor = new ShovelMonitor(client, shovel, chunk)
  const wait = () => poll(() => monitor.check(), {until: isDefined, intervalMs: pollDelayMs})
  return (await client.waitFor(() => monitor.describeWait(), wait)) as ShovelOutcome
}

interface WatchedChunk extends Omit<ChunkOptions, 'route' | 'size' | 'shovelName'> {
  /** Whether the broker may still be creating the shovel, so that its absence does not prove that it has ended. */
  mayAppearLate?: boolean
}

/** Infers the progress of one shovel from the message counts of its source. All times come from `clock.now()`. */
class ShovelMonitor {
  readonly #outcome: ShovelOutcome = {isStarved: false, wasDisrupted: false}
  #lastDepth: QueueDepth
  #countedAt = clock.now()
  /** When the counts last showed consumption, or an outage ended. `outpacedTimeoutMs` runs from it. */
  #consumedAt = clock.now()
  /** When the shovel last seemed to be moving messages. `idleTimeoutMs` and `stallTimeoutMs` run from it. */
  #activeAt = clock.now()
  /** The start and the latest error of the current outage of the broker. */
  #outage: {since: number; summary: string} | undefined
  /** Until when to wait for a shovel that the broker may still be creating. `undefined` once it is known to have existed. */
  #expectedUntil: number | undefined
  readonly client: HttpClient
  readonly shovel: ResourceRef
  readonly chunk: WatchedChunk

  constructor(client: HttpClient, shovel: ResourceRef, chunk: WatchedChunk) {
    this.client = client
    this.shovel = shovel
    this.chunk = chunk
    this.#lastDepth = chunk.initialDepth
    if (chunk.mayAppearLate) {
      this.#expectedUntil = clock.now() + lateShovelTimeoutMs
      this.#outcome.wasDisrupted = true
    }
  }

  /** Polls the shovel once. @returns its outcome, or `undefined` if it has not ended */
  async check(): Promise<ShovelOutcome | undefined> {
    const isBrokerDown = this.#outage !== undefined
    const isCountDue = isBrokerDown || clock.now() - this.#countedAt > countIntervalMs
    const cachedDepth = isCountDue ? undefined : this.#lastDepth
    const pollResult = await pollShovel(this.client, this.chunk.source, this.shovel, {isBrokerDown, cachedDepth})
    if (pollResult === undefined) return this.#interpretAbsence()
    if (isCountDue) this.#countedAt = clock.now()
    if (pollResult instanceof ToolError) {
      this.#recordOutage(pollResult)
      return undefined
    }
    this.#expectedUntil = undefined
    this.#recordDepth(pollResult)
    return this.#removeIfCancelledOrStuck(pollResult)
  }

  /** Says what the command is waiting for, for the progress line. Empty while the shovel makes progress. */
  describeWait(): string {
    if (this.#outage) return `the broker, up to ${outageTimeoutMs / 1000} seconds: ${this.#outage.summary}`
    if (this.#expectedUntil !== undefined)
      return `the broker to create the shovel, up to ${lateShovelTimeoutMs / 1000} seconds`
    const isSlow = clock.now() - this.#activeAt > 2 * countIntervalMs
    return isSlow ? `the shovel to move messages out of '${this.chunk.source.name}'` : ''
  }

  #interpretAbsence(): ShovelOutcome | undefined {
    if (this.#expectedUntil === undefined) return this.#outcome
    this.#outage = undefined
    this.#activeAt = clock.now()
    if (clock.now() < this.#expectedUntil && !this.chunk.signal?.aborted) return undefined
    const {vhost, name} = this.shovel
    const command = this.client.formatCommand(['delete_shovel', '--vhost', vhost, name])
    this.client.warn(`a request to create a shovel has timed out. If the shovel appears later, run: rmqctl ${command}`)
    return this.#outcome
  }

  #recordOutage(error: ToolError): void {
    this.#outcome.wasDisrupted = true
    this.#outage = {since: this.#outage?.since ?? clock.now(), summary: error.summary}
    if (this.chunk.signal?.aborted || clock.now() - this.#outage.since > outageTimeoutMs)
      throw moveInProgressError(this.client, error, this.shovel)
  }

  #recordDepth(depth: QueueDepth): void {
    const now = clock.now()
    if (this.#outage || showsConsumption(this.#lastDepth, depth)) {
      this.#consumedAt = now
      this.#activeAt = now
    }
    // A growing source is no proof of progress, because publishers also fill it while a shovel never starts.
    const mayBeOutpaced = !this.#isIdle(depth) && depth.messages > this.#lastDepth.messages
    if (mayBeOutpaced && now - this.#consumedAt < outpacedTimeoutMs) this.#activeAt = now
    this.#outage = undefined
    this.#lastDepth = depth
    this.chunk.onProgress?.(depth.messages_ready)
  }

  /** The shovel seems to hold no message if no more are unacknowledged than other consumers held at its start. */
  #isIdle(depth: QueueDepth): boolean {
    return depth.messages_unacknowledged <= this.chunk.initialDepth.messages_unacknowledged
  }

  async #removeIfCancelledOrStuck(depth: QueueDepth): Promise<ShovelOutcome | undefined> {
    const {client, shovel, chunk} = this
    const outcome = this.#outcome
    if (chunk.isCancellable && chunk.signal?.aborted) {
      await removeShovel(client, shovel)
      return {...outcome, wasCancelled: true}
    }
    const inactiveMs = clock.now() - this.#activeAt
    // The broker does not restart every shovel that fails midway (seen on 3.13.7). Such a shovel counts as stalled.
    const mayHaveRun = outcome.wasDisrupted || depth.messages < chunk.initialDepth.messages
    const mayHaveFailed = mayHaveRun && depth.messages_ready > 0
    if (this.#isIdle(depth) && !mayHaveFailed && inactiveMs > idleTimeoutMs(depth))
      return {...outcome, ...(await removeIdleShovel(client, chunk.source, shovel, depth))}
    if (inactiveMs <= stallTimeoutMs) return undefined
    await removeShovel(client, shovel)
    return {...outcome, wasDisrupted: true}
  }
}

/**
 * Waits for the end of a shovel that is already defined, for example by a killed command. Warns of possible duplicates
 * if the shovel stalled, was disrupted, or took none of the source's ready messages. The broker may have stored the
 * shovel without starting it; see `shovels.listDefined`.
 *
 * @throws ToolError as `waitForShovel` does, except IdleShovelError
 */
export async function waitForEarlierShovel(client: HttpClient, name: string, source: ResourceRef): Promise<void> {
  const chunk = {source, initialDepth: await fetchDepth(client, source)}
  const outcome = await waitForShovel(client, {vhost: source.vhost, name}, chunk).catch(ignoreError(IdleShovelError))
  if (!outcome || outcome.wasDisrupted)
    client.warn(`an earlier move out of '${source.name}' did not finish, and may have duplicated messages.`)
}

const showsConsumption = (before: QueueDepth, after: QueueDepth): boolean =>
  after.messages < before.messages || after.messages_unacknowledged !== before.messages_unacknowledged

/**
 * The source is counted first, because a booting broker loads shovels before queues: once the queue is found, a missing
 * shovel has really ended.
 *
 * @returns the counts if the shovel exists, `undefined` if it does not, or the error if the broker is unavailable
 */
async function pollShovel(
  client: HttpClient,
  source: ResourceRef,
  shovel: ResourceRef,
  {isBrokerDown, cachedDepth}: {isBrokerDown: boolean; cachedDepth: QueueDepth | undefined},
): Promise<QueueDepth | ToolError | undefined> {
  try {
    const depth = cachedDepth ?? (await fetchDepth(client, source))
    return (await shovels.isDefined(client, shovel.vhost, shovel.name)) ? depth : undefined
  } catch (error) {
    if (error instanceof LoginRefused) throw moveInProgressError(client, error, shovel)
    if (error instanceof ToolError && (isBrokerDown || isBrokerOutage(error))) return error
    await removeShovel(client, shovel)
    throw error
  }
}

/** Deletes an idle shovel, and says why it was idle. @throws IdleShovelError (69) if messages are ready */
async function removeIdleShovel(
  client: HttpClient,
  source: ResourceRef,
  shovel: ResourceRef,
  depth: QueueDepth,
): Promise<Partial<ShovelOutcome>> {
  const listed = await shovels.list(client, shovel.vhost).catch(() => undefined)
  const status = listed?.statuses.find(({vhost, name}) => name === shovel.name && vhost === shovel.vhost)
  const reason = status?.reason ?? ''
  await removeShovel(client, shovel)
  if (depth.messages_ready === 0) return {isStarved: true}
  // A rare crash of the shovel's connection (seen on 3.10.8). It may have published messages without acknowledging them.
  if (shovels.parseTermination(reason).cause === 'connectionCrashed') {
    client.warn(`the connection of the shovel out of '${source.name}' crashed inside the broker: ${reason}`)
    return {wasDisrupted: true}
  }
  // No status proves that it never ran: it shows only the last attempt, and the user may not see it.
  throw new (status ? IdleShovelError : UnlistedShovelError)(
    `the shovel is not moving messages out of '${source.name}'${reason && `: ${reason}`}. If it failed after it had started, some messages may have been moved or duplicated.`,
    'unavailable',
  )
}

function moveInProgressError(client: HttpClient, cause: ToolError, {vhost, name}: ResourceRef): MoveInProgressError {
  const outlook =
    cause instanceof LoginRefused
      ? 'The shovel continues on the broker. To cancel it'
      : 'The move resumes when the broker recovers. To cancel it then'
  return new MoveInProgressError(
    `${cause.message} ${outlook}, run: rmqctl ${client.formatCommand(['delete_shovel', '--vhost', vhost, name])}`,
    'partial',
    {cause},
  )
}

const isBrokerOutage = (error: ToolError): boolean =>
  isTransient(error) && (!(error instanceof HttpError) || error.status >= 500)

/** Deletes a dynamic shovel. Does nothing if it does not exist. */
export async function removeShovel(client: HttpClient, {vhost, name}: ResourceRef): Promise<void> {
  await ignoreNotFound(shovels.remove(client, vhost, name))
}
