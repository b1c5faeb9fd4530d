import * as parameters from '../../client/api/parameters.js'
import * as session from '../../client/api/session.js'
import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import {compareBytes} from '../../lib/byte_order.js'
import {clock} from '../../lib/clock.js'
import {HttpError} from '../../lib/errors.js'
import type {Json} from '../../lib/json.js'
import {formatList} from '../../lib/text.js'
import {generateTemporaryName} from '../messages/move/temporary.js'
import type {ReplacementItem} from './item.js'
import {Lease, waitForLeaseRelease} from './lease.js'
import {ForeignRunError, LeaseLostError} from './rollback.js'

/**
 * The state that another run needs to finish this one. It is stored on the broker as a global parameter before the
 * first change, so the field names are a persistent format.
 */
export interface Journal {
  /** The virtual host of the items, which also contains the run's lease. */
  vhost: string
  items: ReplacementItem[]
  /**
   * The shovels that are stopped during the run. They would otherwise redeclare a missing queue with their own
   * settings.
   */
  shovels: parameters.Parameter[]
  /** The users who are blocked during the run, each with the previous connection limit (`null` for none). */
  keptOut: {user: string; limit?: Json}[]
  /** The default queue type to set on the virtual host after all queues are replaced, before users are unblocked. */
  defaultType?: string | undefined
  /** Whether --abort has begun. Its users are no longer blocked, so the rest may only be rolled back. */
  isAborted?: boolean
  /** The lease owner that last wrote the journal. Every run writes the journal before it changes anything else. */
  owner?: number
}

/** A journal and the name of its global parameter, which is also the name of the run's lease. */
interface StoredJournal {
  name: string
  journal: Journal
}

export type JournalFilter = (journal: Journal) => boolean

/** Finishes or aborts an interrupted run. */
type Recover = (interruptedRun: ReplacementRun) => Promise<unknown>

const purpose = 'replacing'
const journalPrefix = `rmqctl-${purpose}-`

/** A journaled run that replaces queues and exchanges. Another run can finish it once its lease has expired. */
export class ReplacementRun {
  /** The client for all requests of the run. Its writes fail with LeaseLostError once another run has taken over. */
  readonly client: HttpClient
  /** Set if something is left for a later run, although this one succeeds. */
  keepsJournal = false
  #lastWrite: Promise<unknown> = Promise.resolve()
  #isWriteQueued = false

  private constructor(
    client: HttpClient,
    readonly name: string,
    private readonly lease: Lease,
    readonly journal: Journal,
  ) {
    this.client = client.withGuard(lease.assertHeld)
  }

  /**
   * Starts a run as soon as no other run concerns its objects.
   *
   * @param isConflicting whether another run does
   * @param recover called first, for each such run that was interrupted
   * @throws ToolError (75) if such a run is still active after a timeout
   */
  static async start(
    client: HttpClient,
    journal: Journal,
    isConflicting: JournalFilter,
    recover: Recover,
  ): Promise<ReplacementRun> {
    await ReplacementRun.recoverInterrupted(client, isConflicting, recover)
    const name = generateTemporaryName(purpose)
    const lease = await acquireLease(client, journal.vhost, name)
    if (!lease) throw new LeaseLostError()
    const run = new ReplacementRun(client, name, lease, journal)
    if (await run.#isOnlyRun(isConflicting)) return run
    await run.execute(async () => {})
    await clock.sleep(1000 * Math.random())
    return ReplacementRun.start(client, journal, isConflicting, recover)
  }

  /** If two conflicting runs start at the same time, at least one of them sees the other and must retry. */
  async #isOnlyRun(isConflicting: JournalFilter): Promise<boolean> {
    try {
      await this.saveJournal()
      return (await listJournals(this.client)).every(({name, journal}) => name === this.name || !isConflicting(journal))
    } catch (error) {
      await this.lease.release()
      throw error
    }
  }

  /**
   * Calls `recover` for each of the selected runs, after its lease has expired. Other runs are not touched.
   *
   * @returns whether any run was selected
   * @throws ToolError (75) if a selected run is still active after a timeout
   */
  static async recoverInterrupted(client: HttpClient, isSelected: JournalFilter, recover: Recover): Promise<boolean> {
    const storedJournals = (await listJournals(client)).filter(({journal}) => isSelected(journal))
    for (const storedJournal of storedJournals) await ReplacementRun.recover(client, storedJournal, recover)
    return storedJournals.length > 0
  }

  /** Like `recoverInterrupted`, for one run. */
  static async recover(client: HttpClient, storedJournal: StoredJournal, recover: Recover): Promise<void> {
    while (!(await ReplacementRun.#recoverOne(client, storedJournal, recover)));
  }

  /** @returns true if the run is finished, false if another process is recovering it */
  static async #recoverOne(client: HttpClient, {name, journal}: StoredJournal, recover: Recover) {
    const {vhost} = await withoutMissingVhosts(client, journal)
    await waitForLeaseRelease(client, {vhost, name})
    const lease = await acquireLease(client, vhost, name)
    if (!lease) return false
    try {
      // The run may have resumed in the meantime and completed normally.
      const latestJournal = await findJournal(client, name)
      if (!latestJournal) return true
      const run = new ReplacementRun(client, name, lease, await withoutMissingVhosts(client, latestJournal))
      await run.execute(() => recover(run))
      return true
    } finally {
      await lease.release()
    }
  }

  /** Writes the journal. Writes are serialized, and all calls made during one request share the next request. */
  saveJournal = async (): Promise<void> => {
    this.journal.owner = this.lease.owner
    const write = () => {
      this.#isWriteQueued = false
      return parameters.setGlobal(this.client, {name: this.name, value: this.journal as unknown as Json})
    }
    if (!this.#isWriteQueued) this.#lastWrite = this.#lastWrite.then(write, write)
    this.#isWriteQueued = true
    await this.#lastWrite
  }

  /**
   * Runs `work` and deletes the journal if it succeeds; otherwise the journal remains for the next run. Always releases
   * the lease.
   */
  async execute<T>(work: () => Promise<T>): Promise<T> {
    try {
      const result = await work()
      if (!this.keepsJournal) await parameters.clearGlobal(this.client, this.name)
      return result
    } finally {
      await this.lease.release()
    }
  }
}

const acquireLease = (client: HttpClient, vhost: string, name: string): Promise<Lease | undefined> =>
  Lease.acquire(client, {vhost, name}, async () => (await findJournal(client, name))?.owner)

const findJournal = async (client: HttpClient, name: string) =>
  (await listJournals(client)).find((storedJournal) => storedJournal.name === name)?.journal

/**
 * Drops the items and shovels of virtual hosts that have been deleted.
 *
 * @throws ForeignRunError (77) if one is not listed and the user is not an administrator, for whom it may merely be hidden
 */
async function withoutMissingVhosts(client: HttpClient, journal: Journal): Promise<Journal> {
  const vhostNames = (await vhosts.list(client, ['name'])).map(({name}) => name)
  const missing = [journal, ...journal.shovels].find(({vhost}) => !vhostNames.includes(vhost))
  if (!missing) return journal
  const caller = await session.whoami(client)
  if (!session.isAdministrator(caller))
    throw new ForeignRunError(
      `${describeJournal(journal)} needs vhost '${missing.vhost}', to which user '${caller.name}' has no access: ask an administrator.`,
      'noPermission',
    )
  const shovels = journal.shovels.filter(({vhost}) => vhostNames.includes(vhost))
  if (vhostNames.includes(journal.vhost)) return {...journal, shovels}
  return {vhost: vhostNames[0] ?? journal.vhost, items: [], shovels, keptOut: journal.keptOut}
}

/**
 * Lists the journals of active and interrupted runs, sorted by name. Returns an empty array for users who may not read
 * global parameters; they cannot write a journal either.
 */
export async function listJournals(client: HttpClient): Promise<StoredJournal[]> {
  const globalParameters = await parameters.listGlobal(client).catch((error) => {
    if (HttpError.is(error, 401, 403)) return []
    throw error
  })
  return globalParameters
    .filter(({name}) => name.startsWith(journalPrefix))
    .sort((a, b) => compareBytes(a.name, b.name))
    .map(({name, value}) => ({name, journal: value as unknown as Journal}))
}

/** Describes a run, such as `the replacement of 'orders' and 'invoices' in vhost '/'`. */
export const describeJournal = ({vhost, items}: Journal): string =>
  `the replacement of ${
    formatList(
      items.map(({name}) => `'${name}'`),
      3,
    ) || 'objects'
  } in vhost '${vhost}'`
