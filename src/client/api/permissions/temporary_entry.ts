import {ignoreError, ignoreStatus, onStatus, ToolError, UnknownOutcome} from '../../../lib/errors.js'
import {Mutex} from '../../../lib/parallel.js'
import type {HttpClient} from '../../http/client.js'
import {path} from '../../http/path.js'
import {writeIf} from '../../http/revalidation.js'
import {find, type Grant} from './grant.js'
import {defineTemporary, findTemporaryId, isLeftover, leaseMs, type Rights} from './marker.js'

/**
 * One run's part in the temporary permissions of a user in a virtual host: `GET`, `PUT` and
 * `DELETE /api/permissions/{vhost}/{user}`.
 *
 * A user has one entry per virtual host, so parallel runs share it. The run that has written it last renews and removes it.
 * The others then find that the broker refuses them, and set their own.
 */
export class TemporaryEntry {
  readonly #idPrefix = Math.random().toString(36).slice(2)
  readonly #lock = new Mutex()
  #writeCount = 0
  #renewal: NodeJS.Timeout | undefined
  /** Set if a write has timed out, and so may still arrive. */
  #lostWrite: UnknownOutcome | undefined

  constructor(
    readonly vhost: string,
    readonly user: string,
  ) {}

  get wasWritten(): boolean {
    return this.#writeCount > 0
  }

  /**
   * Makes sure that the user has an entry, and returns its ID, or `undefined` if a person has set it.
   *
   * @param client for this call; the renewals derive their own from it
   * @param mustOwn takes the entry over from another run, so that the end of that run does not remove it
   */
  hold(client: HttpClient, rights: Rights, mustOwn: boolean): Promise<string | undefined> {
    return this.#lock.run(async () => {
      for (;;) {
        const current = await find(client, this.vhost, this.user)
        const currentId = current && findTemporaryId(current)
        const suffices = (rights === 'none' || current?.write === '.*') && (!mustOwn || this.#isOwn(current))
        if (current && (currentId === undefined || suffices)) return currentId
        const id = `${this.#idPrefix}${this.#writeCount++}`
        this.#renewal ??= setInterval(() => this.#renew(client.detach(leaseMs / 3000)), leaseMs / 3).unref()
        if (await this.#write(client, id, rights, current)) return id
      }
    })
  }

  /** Removes the entry if it is this run's, or that of a run that has ended. @throws ToolError if this run's may be left */
  release(client: HttpClient): Promise<void> {
    return this.#lock.run(async () => {
      clearInterval(this.#renewal)
      const isRemovable = async () => {
        const current = await find(client, this.vhost, this.user)
        return current !== undefined && (this.#isOwn(current) || isLeftover(current, client.brokerTime))
      }
      const wasRemoved = await writeIf(client, isRemovable, (guarded) =>
        guarded.delete(this.#path).catch(ignoreStatus(404)),
      )
      if (this.#lostWrite && !wasRemoved) throw this.#lostWrite
    })
  }

  get #path(): string {
    return path`/permissions/${this.vhost}/${this.user}`
  }

  #isOwn = (entry: Grant | undefined): boolean => Boolean(entry && findTemporaryId(entry)?.startsWith(this.#idPrefix))

  #renew(client: HttpClient): void {
    const renew = async () => {
      const current = await find(client, this.vhost, this.user)
      if (current && this.#isOwn(current))
        await this.#write(client, `${findTemporaryId(current)}`, current.write === '.*' ? 'all' : 'none', current)
    }
    void this.#lock.run(renew).catch(ignoreError(ToolError))
  }

  /** Returns false if another client has created or deleted the entry since `current` was read. */
  async #write(client: HttpClient, id: string, rights: Rights, current: Grant | undefined): Promise<boolean> {
    const headers = {[current ? 'if-match' : 'if-none-match']: '*'}
    try {
      await client.put(this.#path, defineTemporary(id, rights, client.brokerTime), {headers})
      return true
    } catch (error) {
      if (error instanceof UnknownOutcome && !error.isSettled) this.#lostWrite = error
      return onStatus([412], () => false)(error)
    }
  }
}
