import * as parameters from '../../client/api/parameters.ts'
import * as policies from '../../client/api/policies/index.ts'
import {ignoreNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {ToolError} from '../../lib/errors.ts'
import {omitUndefined} from '../../lib/json.ts'
import {awaitInOrder} from '../../lib/parallel.ts'
import {ChecksumWriter, computeChecksum, createUserStore} from '../checksums.ts'
import type {ResourceRef} from '../state/counts.ts'
import {generateTemporaryName, journalPrefix, journalPurpose} from '../temporary.ts'
import {LeaseLostError} from './errors.ts'
import type {ReplacementItem} from './item.ts'
import {
  checksumOf,
  checksumStoreOf,
  describeJournal,
  describeUnknownFormat,
  findVerified,
  isEmptyJournal,
  type Journal,
  listJournals,
  type StoredJournal,
} from './journal.ts'
import {encodeJournal} from './journal_encoding.ts'
import {Lease, waitForLeaseRelease} from './lease.ts'
import type {UnfinishedRun} from './recovery.ts'
import {runTestShovel} from './shovels.ts'

/** One command's replacement of queues and exchanges in a virtual host, with its journal and its lease. */
export class ReplacementRun {
  /** The client for all requests. Its writes fail with LeaseLostError once another command has taken over. */
  readonly client: HttpClient
  /** Whether this command took over. The temporary queues may then hold messages that its risk check did not count. */
  readonly isRecovered: boolean
  /** Whether the journal stays after a successful `execute`, because items are left for a later command. */
  keepsJournal = false
  /** The `clock.now()` time from which the blocked users and the stopped shovels publish nothing. */
  clientsStoppedAt = clock.now()
  /** The end of the latest `blockNewUsers`. Until then, the journal may have users that are not blocked. */
  newBlocks: Promise<void> = Promise.resolve()
  /** Whether a check has found that the counter of the default exchange has risen, or has a blind spot. */
  isExchangeActive = false
  #shovelProof: Promise<void> | undefined
  readonly #checksums: ChecksumWriter
  #lastWrite: Promise<unknown> = Promise.resolve()
  #isWriteQueued = false
  readonly #lease: Lease
  readonly name: string
  readonly journal: Journal

  private constructor(client: HttpClient, name: string, lease: Lease, journal: Journal, recoveredChecksum?: string) {
    this.name = name
    this.journal = journal
    this.#lease = lease
    this.client = client.withGuard(lease.assertHeld)
    this.isRecovered = recoveredChecksum !== undefined
    this.#checksums = new ChecksumWriter(recoveredChecksum)
  }

  /**
   * Starts a replacement, once no other conflicts with it.
   *
   * @throws ToolError (75) if the other is still active after a timeout, (2) if it was interrupted
   */
  static async start(client: HttpClient, journal: Journal): Promise<ReplacementRun> {
    const name = generateTemporaryName(journalPurpose)
    for (const other of await listConflicts(client, {name, journal})) {
      await waitForLeaseRelease(client, {vhost: other.journal.vhost, name: other.name})
      if (!(await findJournal(client, other.name))) continue
      if (other.hasUnknownFormat) throw new ToolError(`${describeUnknownFormat(other.name)}.`, 'differs')
      throw new ToolError(`${describeJournal(other.journal)} is unfinished: resume or abort it first.`, 'differs')
    }
    const lease = await acquireLease(client, journal.vhost, name, true)
    if (!lease) throw new LeaseLostError()
    const run = new ReplacementRun(client, name, lease, journal)
    if (await run.#isOnlyRun()) return run
    await run.execute(async () => {})
    await clock.sleep(1000 * Math.random())
    return ReplacementRun.start(client, journal)
  }

  /** The journal is written first, so that of two replacements that start together, at least one sees the other. */
  async #isOnlyRun(): Promise<boolean> {
    try {
      await this.#writeEmptyJournal()
      await this.saveJournal()
      return !(await this.hasConflict())
    } catch (error) {
      await this.execute(async () => {}).catch(() => {})
      throw error
    }
  }

  /** Whether another run needs the same objects or users. Save the journal first. */
  async hasConflict(): Promise<boolean> {
    return (await listConflicts(this.client, this)).length > 0
  }

  /**
   * Takes over an interrupted replacement once its lease has expired, and runs `work`. Consent to message loss is not
   * inherited from the interrupted command.
   *
   * @returns `undefined` if another process has finished the replacement in the meantime
   * @throws ToolError (75) if it is still active after a timeout, or if its journal has changed since `inspectRun`
   */
  static async recover<T>(
    client: HttpClient,
    {name, journal, checksum, leaseVhost, objects, isReconstructed}: UnfinishedRun,
    work: (run: ReplacementRun) => Promise<T>,
  ): Promise<T | undefined> {
    let lease: Lease | undefined
    while (!lease) {
      await waitForLeaseRelease(client, {vhost: leaseVhost, name})
      lease = await acquireLease(client, leaseVhost, name)
    }
    try {
      const latest = (await findJournal(client, name)) ?? (isReconstructed && journal)
      if (!latest) return undefined
      if (computeChecksum(latest) !== computeChecksum(journal))
        throw new ToolError(`the journal '${name}' has changed since it was read: run the command again.`, 'temporary')
      const items = objects.map(({item}) => ({...item, allowsLoss: false, discardsIfUnavailable: false}))
      const run = new ReplacementRun(client, name, lease, {...latest, items}, checksum)
      return await run.execute(() => work(run))
    } finally {
      await lease.release()
    }
  }

  /** Checks that the broker can run shovels in the virtual host of `queue`. Later calls reuse the first result. */
  proveShovels(queue: ResourceRef): Promise<void> {
    this.#shovelProof ??= runTestShovel(this.client, queue)
    return this.#shovelProof
  }

  /** Stores the journal and its checksum. Calls made during a write are combined into one further write. */
  saveJournal = async (): Promise<void> => {
    const write = () => {
      this.#isWriteQueued = false
      // Other steps may change their items between the two requests.
      const journal = {...this.journal, items: this.journal.items.map((item) => ({...item}))}
      return this.#checksums.write(checksumStoreOf(this.client, this), checksumOf(this), () => this.#write(journal))
    }
    if (!this.#isWriteQueued) this.#lastWrite = this.#lastWrite.then(write, write)
    this.#isWriteQueued = true
    await this.#lastWrite
  }

  #write = (journal: Journal) =>
    parameters.setGlobal(this.client, {
      name: this.name,
      value: encodeJournal({...omitUndefined(journal), vhost: journal.vhost, owner: this.#lease.owner}),
    })

  /**
   * An empty journal needs no checksum. Write it before creating or deleting the checksum store, so that a later
   * command can find the store if rmqctl is killed.
   */
  #writeEmptyJournal = () => this.#write({vhost: this.journal.vhost, items: [], blockedUsers: []})

  /** Runs `work`, and releases the lease. Deletes the journal unless `work` fails or `keepsJournal` is set. */
  async execute<T>(work: () => Promise<T>): Promise<T> {
    try {
      const result = await work()
      if (!this.keepsJournal) await this.#deleteJournal()
      return result
    } finally {
      await this.#lease.release()
    }
  }

  async #deleteJournal(): Promise<void> {
    const {client, name, journal} = this
    const userStore = createUserStore(client, name)
    const [, checksums] = await awaitInOrder([this.#writeEmptyJournal(), userStore.read()])
    const isOwn = (runName: string) => runName === name
    await awaitInOrder([checksums.length > 0 && userStore.remove(), clearRunPolicies(client, journal.vhost, isOwn)])
    await ignoreNotFound(parameters.clearGlobal(client, name))
  }
}

/** Deletes the temporary policies, named `JOURNAL` or `JOURNAL.SUFFIX`, of the replacements that have ended. */
export async function clearRunPolicies(
  client: HttpClient,
  vhost: string,
  hasEnded: (runName: string) => boolean | Promise<boolean>,
) {
  for (const {name} of (await ignoreNotFound(policies.listInVhost(client, 'policies', vhost))) ?? []) {
    const [runName = ''] = name.split('.')
    if (runName.startsWith(journalPrefix) && (await hasEnded(runName)))
      await ignoreNotFound(policies.clear(client, 'policies', vhost, name))
  }
}

const acquireLease = (client: HttpClient, vhost: string, name: string, isNew = false): Promise<Lease | undefined> =>
  Lease.acquire(client, {vhost, name}, async () => (await findJournal(client, name))?.owner, isNew)

const findJournal = async (client: HttpClient, name: string) =>
  (await listJournals(client)).find((storedJournal) => storedJournal.name === name)?.journal

/** Whether two replacements must not run together. */
export function areConflicting(a: Journal, b: Journal): boolean {
  // The bindings of a replaced exchange are moved away from all queues of the virtual host.
  const sharesObject = (item: ReplacementItem) =>
    b.items.some((other) => item.kind === 'exchange' || other.kind === 'exchange' || item.name === other.name)
  // A shovel that one run restores may use a queue of the other, and would declare it while it is missing.
  const mayShareShovel = [a, b].some((each) => each.hasStoppedShovels) && ![a, b].some(isEmptyJournal)
  return (
    (a.vhost === b.vhost && (a.items.some(sharesObject) || mayShareShovel)) ||
    a.blockedUsers.some(({user}) => b.blockedUsers.some((other) => other.user === user))
  )
}

async function listConflicts(client: HttpClient, {name, journal}: StoredJournal): Promise<StoredJournal[]> {
  const conflicts: StoredJournal[] = []
  for (const other of await listJournals(client)) {
    const mayConflict = other.hasUnknownFormat || areConflicting(journal, other.journal)
    if (other.name === name || !mayConflict) continue
    if (other.journal.vhost === journal.vhost || (await isGenuine(client, other))) conflicts.push(other)
  }
  return conflicts
}

/** For an unknown format, any checksum in the user store is enough, because only an administrator can create users. */
async function isGenuine(client: HttpClient, stored: StoredJournal): Promise<boolean> {
  if (stored.hasUnknownFormat) return (await createUserStore(client, stored.name).read()).length > 0
  return (await findVerified(client, stored)) !== undefined
}
