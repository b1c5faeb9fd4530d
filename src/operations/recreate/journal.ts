import {setTimeout} from 'node:timers/promises'

import * as parameters from '../../client/api/parameters.js'
import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import {byBytes} from '../../lib/byte_order.js'
import {HttpError} from '../../lib/errors.js'
import type {Json} from '../../lib/json.js'
import type {Io} from '../../output/io.js'
import {temporaryName} from '../messages/move/temporary.js'
import type {Item} from './item.js'
import {Lease, waitForEnd} from './lease.js'

/** What another run needs to finish this one. It stands in the broker, as a global parameter, before the first change. */
export interface Notes {
  /** The virtual host of the items, in which the run shows that it lives. */
  vhost: string
  items: Item[]
  /** Shovels that are stopped meanwhile. They would declare a missing queue again, in their own way. */
  shovels: parameters.Parameter[]
  /** Users who may not connect meanwhile, with the limit of their connections that they had before; `null` for none. */
  keptOut: {user: string; limit?: Json}[]
  /** The default queue type that the virtual host gets when all queues are replaced, before users come back. */
  defaultType?: string | undefined
  /** The run that has written the notes last. Each run writes them before it changes anything else. */
  owner?: number
}

/** A run as the broker knows it. Its notes and its lease have the same name. */
interface Run {
  name: string
  notes: Notes
}

const purpose = 'replacing'
const jobPrefix = `rmqctl-${purpose}-`

/** The notes of one run, which others can finish once its lease has ended. */
export class Job {
  /** The client for all work of the run. Its changes fail with Overtaken once another run has taken over. */
  readonly client: HttpClient
  #written: Promise<unknown> = Promise.resolve()
  #isWriteWaiting = false

  private constructor(
    client: HttpClient,
    private readonly name: string,
    private readonly lease: Lease,
    readonly notes: Notes,
  ) {
    this.client = client.guardedBy(lease.expectHeld)
  }

  /**
   * Begins a run, once nobody else replaces anything.
   * @param finish called before, for each run that was killed
   * @throws ToolError (75) if another run goes on for long
   */
  static async start(client: HttpClient, io: Io, notes: Notes, finish: (left: Job) => Promise<unknown>): Promise<Job> {
    await Job.finishLeft(client, io, finish)
    const name = temporaryName(purpose)
    const job = new Job(client, name, await takeLease(client, notes.vhost, name), notes)
    if (await job.#isAlone()) return job
    await job.whileOpen(async () => {})
    await setTimeout(1000 * Math.random())
    return Job.start(client, io, notes, finish)
  }

  /** Of two runs that begin at the same time, at least one sees the other, and has to try again later. */
  async #isAlone(): Promise<boolean> {
    try {
      await this.write()
      return (await listRuns(this.client)).every(({name}) => name === this.name)
    } catch (error) {
      await this.lease.end()
      throw error
    }
  }

  /**
   * Calls a function for each run that was killed, once it is sure that the run is dead.
   * @returns whether there were any
   */
  static async finishLeft(client: HttpClient, io: Io, finish: (left: Job) => Promise<unknown>): Promise<boolean> {
    const all = await listRuns(client)
    for (const run of all) while (!(await Job.#finishOne(client, io, run, finish)));
    return all.length > 0
  }

  /** @returns whether nothing is left of the run. Otherwise yet another one is finishing it. */
  static async #finishOne(
    client: HttpClient,
    io: Io,
    {name, notes}: Run,
    finish: (left: Job) => Promise<unknown>,
  ): Promise<boolean> {
    const {vhost} = await withoutMissingVhosts(client, notes)
    await waitForEnd(client, io, {vhost, name})
    const lease = await takeLease(client, vhost, name).catch((error) => {
      if (HttpError.is(error, 400)) return undefined
      throw error
    })
    if (!lease) return false
    try {
      // The run may have gone on in the meantime, and ended as it should.
      const last = await findNotes(client, name)
      if (!last) return true
      const job = new Job(client, name, lease, await withoutMissingVhosts(client, last))
      await job.whileOpen(() => finish(job))
      return true
    } finally {
      await lease.end()
    }
  }

  /** Writes the notes, one version after the other. All who ask during one request share the next. */
  write = async (): Promise<void> => {
    this.notes.owner = this.lease.owner
    const write = () => {
      this.#isWriteWaiting = false
      return parameters.setGlobal(this.client, {name: this.name, value: this.notes as unknown as Json})
    }
    if (!this.#isWriteWaiting) this.#written = this.#written.then(write, write)
    this.#isWriteWaiting = true
    await this.#written
  }

  /** Does the work, and removes the notes if it is done. Otherwise the next run goes on. */
  async whileOpen<T>(work: () => Promise<T>): Promise<T> {
    try {
      const result = await work()
      await parameters.clearGlobal(this.client, this.name)
      return result
    } finally {
      await this.lease.end()
    }
  }
}

const takeLease = (client: HttpClient, vhost: string, name: string): Promise<Lease> =>
  Lease.take(client, {vhost, name}, async () => (await findNotes(client, name))?.owner)

const findNotes = async (client: HttpClient, name: string) =>
  (await listRuns(client)).find((each) => each.name === name)?.notes

/** A virtual host that somebody has deleted took everything with it. */
async function withoutMissingVhosts(client: HttpClient, notes: Notes): Promise<Notes> {
  const names = (await vhosts.list(client, ['name'])).map(({name}) => name)
  const {vhost, shovels, keptOut} = notes
  if (names.includes(vhost)) return {...notes, shovels: shovels.filter((each) => names.includes(each.vhost))}
  return {vhost: names[0] ?? vhost, items: [], shovels: shovels.filter((each) => names.includes(each.vhost)), keptOut}
}

/** Lists the runs that are at work or were killed. Users who may not see notes get none, and cannot write any either. */
export async function listRuns(client: HttpClient): Promise<Run[]> {
  const all = await parameters.listGlobal(client).catch((error) => {
    if (HttpError.is(error, 401, 403)) return []
    throw error
  })
  return all
    .filter(({name}) => name.startsWith(jobPrefix))
    .sort((one, other) => byBytes(one.name, other.name))
    .map(({name, value}) => ({name, notes: value as unknown as Notes}))
}

/** What is left of runs that were killed, or of those that are still at work. */
export const listLeft = async (client: HttpClient): Promise<Item[]> =>
  (await listRuns(client)).flatMap(({notes}) => notes.items)
