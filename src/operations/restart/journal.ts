import * as parameters from '../../client/api/parameters.ts'
import * as users from '../../client/api/users/index.ts'
import {ParameterNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {compareBytes} from '../../lib/byte_order.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import {isObject, type Json, type JsonObject} from '../../lib/json.ts'
import {poll} from '../../lib/poll.ts'
import {ChecksumWriter, computeChecksum, createUserStore} from '../checksums.ts'
import {describeUnknownFormat} from '../replace/journal.ts'
import {hasOnlyFields, isJournalName} from '../replace/journal_schema.ts'
import {generateTemporaryName} from '../temporary.ts'
import type {NodeProcess} from './nodes.ts'

/** How far a rolling restart has come. It is stored on the broker, so the field names are a persistent format. */
export type Progress = {
  /** A hash of the restart command (--exec) and the target version. The command itself may contain secrets. */
  fingerprint: string
  /** When the rolling restart began, in milliseconds since the epoch. Resuming it after an interruption keeps this time. */
  startedAt: number
  /** The nodes that have restarted and caught up. */
  done: string[]
  /** The node that is being restarted, and so may be drained or down; `null` between nodes. */
  current: CurrentNode | null
}

export type CurrentNode = {
  name: string
  before: NodeProcess
  /** Whether the node may be in maintenance mode. Set before the drain starts, or if the node was already drained. */
  isDrained: boolean
  /** Whether the restart command (--exec) has succeeded, so that only the wait for the node is left. */
  isExecuted: boolean
}

export interface StoredRestartJournal {
  name: string
  /** `heartbeat` increases with each write, and is `null` once rmqctl has stopped in an orderly way. */
  value: Progress & {heartbeat: number | null}
}

const purpose = 'restarting'
const heartbeatIntervalMs = 2000
/** How long `heartbeat` may stay unchanged before another command can take over. */
const leaseTtlMs = 10_000

/** Thrown if another rolling restart is running, or has taken over (exit code 75). */
export class LeaseHeldError extends ToolError {
  constructor() {
    super('another rolling restart is in progress', 'temporary')
  }
}

const prefix = `rmqctl-${purpose}-`

/** Any policymaker can write a journal; `listUnverified` checks their authenticity. */
const listRestartJournals = async (client: HttpClient) =>
  (await parameters.listGlobalByPrefix(client, prefix)).filter(
    ({name, value}) => isJournalName(name) && isProgress(value),
  ) as StoredRestartJournal[]

function isProgress(value: Json): value is StoredRestartJournal['value'] {
  const hasTypes = (object: Json | undefined, types: Record<string, string>): object is JsonObject =>
    isObject(object) && Object.entries(types).every(([field, type]) => typeof object[field] === type)
  if (!hasTypes(value, {fingerprint: 'string', startedAt: 'number'})) return false
  const {done, current, heartbeat} = value
  const isCurrentNode =
    hasTypes(current, {name: 'string', isDrained: 'boolean', isExecuted: 'boolean'}) &&
    hasTypes(current.before, {version: 'string', pid: 'string', uptimeMs: 'number'})
  return (
    Array.isArray(done) &&
    done.every((node) => typeof node === 'string') &&
    (current === null || isCurrentNode) &&
    (heartbeat === null || typeof heartbeat === 'number')
  )
}

function hasKnownFormat(value: Json): boolean {
  if (!isProgress(value) || !hasOnlyFields(value, ['fingerprint', 'startedAt', 'done', 'current', 'heartbeat']))
    return false
  return (
    hasOnlyFields(value.current ?? {}, ['name', 'before', 'isDrained', 'isExecuted']) &&
    hasOnlyFields(value.current?.before ?? {}, ['version', 'pid', 'uptimeMs'])
  )
}

/**
 * Returns an error message for each restart journal that this version of rmqctl cannot interpret:
 * `GET /api/global-parameters`. The rolling restart that wrote it may be active, or have left a node out of service.
 */
export async function listUnknownFormats(client: HttpClient): Promise<string[]> {
  const candidates = await parameters.listGlobalByPrefix(client, prefix)
  return candidates
    .filter(({name, value}) => isJournalName(name) && !hasKnownFormat(value))
    .map(({name}) => describeUnknownFormat(name))
}

const checksumOf = (name: string, progress: Progress) => computeChecksum({...progress, name, heartbeat: undefined})

/**
 * Returns an error message for each journal whose checksum was neither stored by an administrator nor passed with
 * `--trust-journal`. A forged one could make a rolling restart skip nodes, or proceed while one is out of service.
 */
export async function listUnverified(
  client: HttpClient,
  journals: readonly StoredRestartJournal[],
  trustedChecksums: readonly string[],
): Promise<string[]> {
  const refusals: string[] = []
  for (const {name, value} of journals.filter((journal) => hasKnownFormat(journal.value))) {
    const checksum = checksumOf(name, value)
    if (![...trustedChecksums, ...(await createUserStore(client, name).read())].includes(checksum))
      refusals.push(
        `the journal of an interrupted restart cannot be verified, because any policymaker may have written it: add --trust-journal ${checksum} to resume as shown, or delete '${name}' with clear_global_parameter to start again`,
      )
  }
  return refusals
}

const isUnchanged = ({name, value}: StoredRestartJournal, earlier: readonly StoredRestartJournal[]) =>
  value.heartbeat === null ||
  earlier.some((journal) => journal.name === name && journal.value.heartbeat === value.heartbeat)

/**
 * Lists the journals of interrupted rolling restarts, oldest first: `GET /api/global-parameters`. If rmqctl was killed,
 * waits until the journal's heartbeat has been unchanged for `leaseTtlMs`, which needs no synchronised clocks.
 *
 * @throws LeaseHeldError if a rolling restart is still active
 */
export async function listInterrupted(client: HttpClient): Promise<StoredRestartJournal[]> {
  const initial = await listRestartJournals(client)
  const isAlive = (journals: StoredRestartJournal[]) => !journals.every((journal) => isUnchanged(journal, initial))
  const until = (journals: StoredRestartJournal[]) =>
    isAlive(journals) || journals.every(({value}) => value.heartbeat === null)
  const latest = await client.waitFor('the lease of another rolling restart to expire', () =>
    poll(() => listRestartJournals(client), {initial, until, intervalMs: 1000, timeoutMs: leaseTtlMs}),
  )
  if (isAlive(latest)) throw new LeaseHeldError()
  return latest.sort((a, b) => compareBytes(a.name, b.name))
}

/**
 * The journal of a rolling restart, which is rewritten periodically to serve as its lease too: a queue would go down
 * with its node. Each run writes its own journal before it looks for others, so if two start together, at least one
 * notices.
 */
export class RestartJournal {
  readonly name = generateTemporaryName(purpose)
  readonly #checksums = new ChecksumWriter()
  #heartbeat = 0
  #writtenAt = Date.now()
  #isLost = false
  #timer: NodeJS.Timeout | undefined
  #pendingWrite: Promise<void> | undefined
  readonly #client: HttpClient
  readonly #predecessors: readonly StoredRestartJournal[]
  readonly progress: Progress

  /**
   * @param progress the caller updates this object in place, and each periodic write stores it on the broker
   * @param predecessors the journals of the interrupted rolling restarts that this one takes over from
   */
  constructor(client: HttpClient, progress: Progress, predecessors: readonly StoredRestartJournal[]) {
    this.progress = progress
    this.#client = client
    this.#predecessors = predecessors
  }

  /** Whether another command has taken over, so that this one must stop. */
  get isLost(): boolean {
    return this.#isLost
  }

  /**
   * Stores this rolling restart's journal, deletes those of interrupted ones, and starts the heartbeat.
   *
   * @throws LeaseHeldError if another rolling restart is active
   */
  async open(): Promise<void> {
    await this.save()
    // With a checksum store that has lost its journal, a policymaker could pose as another run.
    const stores = (await users.list(this.#client, ['name'])).filter(({name}) => name.startsWith(prefix))
    for (const name of new Set([...this.#predecessors, ...stores].map(({name}) => name)))
      if (name !== this.name) await this.#delete(name)
    this.#timer = setInterval(() => {
      // While a node restarts, the API may be unreachable.
      if (!this.#pendingWrite) this.save().catch(() => {})
    }, heartbeatIntervalMs)
  }

  /**
   * Writes the progress to the broker.
   *
   * @throws LeaseHeldError if another rolling restart is active or has taken over
   */
  async save(): Promise<void> {
    while (this.#pendingWrite) await this.#pendingWrite.catch(() => {})
    this.#pendingWrite = this.#write(++this.#heartbeat).finally(() => {
      this.#pendingWrite = undefined
    })
    await this.#pendingWrite
  }

  /** Stops the heartbeat and deletes the journal or, with `keepsProgress`, marks it as stopped for a later run. */
  async close({keepsProgress}: {keepsProgress: boolean}): Promise<void> {
    clearInterval(this.#timer)
    await this.#pendingWrite?.catch(() => {})
    if (keepsProgress && !this.#isLost) return this.#write(null)
    await this.#delete(this.name)
  }

  async #write(heartbeat: number | null): Promise<void> {
    const client = this.#client.withTimeout(leaseTtlMs / 1000)
    await this.#assertOnlyRun(client)
    const sentAt = Date.now()
    const value = {...structuredClone(this.progress), heartbeat}
    await this.#checksums.write(createUserStore(client, this.name), checksumOf(this.name, value), () =>
      parameters.setGlobal(client, {name: this.name, value}),
    )
    this.#writtenAt = sentAt
    await this.#assertOnlyRun(client)
  }

  async #assertOnlyRun(client: HttpClient): Promise<void> {
    const journals = await listRestartJournals(client)
    const others = journals.filter(({name}) => name !== this.name)
    // A run that took over may have finished already, or have stopped in its turn.
    const isReplaced =
      others.length === journals.length && this.#timer !== undefined && Date.now() - this.#writtenAt > leaseTtlMs
    const isKnown = ({name, value}: StoredRestartJournal) =>
      this.#predecessors.some((journal) => journal.name === name && journal.value.heartbeat === value.heartbeat)
    // A forged journal must not stop a run that has a node out of service.
    for (const {name} of others.filter((other) => !isKnown(other)))
      if ((await createUserStore(client, name).read()).length > 0) this.#isLost = true
    this.#isLost ||= isReplaced
    if (this.#isLost) throw new LeaseHeldError()
  }

  async #delete(name: string): Promise<void> {
    const client = this.#client.withTimeout(leaseTtlMs / 1000)
    await parameters.clearGlobal(client, name).catch(ignoreError(ParameterNotFound))
    await createUserStore(client, name).remove()
  }
}
