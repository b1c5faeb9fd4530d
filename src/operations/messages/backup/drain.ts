import {createHash} from 'node:crypto'
import {propertiesOf} from '../../../client/api/message_losses.js'
import * as messages from '../../../client/api/messages.js'
import type {HttpClient} from '../../../client/http/client.js'
import {HttpError, TooLarge, ToolError, UnknownOutcome} from '../../../lib/errors.js'
import {canonical, type Json} from '../../../lib/json.js'
import {counted} from '../../../lib/text.js'
import {Keepsakes} from './recovery_buffer.js'

type Received = messages.Received

export interface Order {
  vhost: string
  name: string
  count: number
  fate: Exclude<messages.Fate, 'keep'>
  /** Whether to save some messages at a time. Else all of them are saved together. */
  isInParts: boolean
  /** Writes messages, and returns when they have arrived. */
  save: (messages: Received[]) => Promise<void>
  /** Says why a message has to stay in the queue. */
  findObstacle: (message: Received) => Promise<string | undefined>
}

/** The most that is taken at a time. */
const most = {messages: 100, bytes: 8_000_000}

/**
 * Takes messages out of a queue, some at a time. The API has no request that gives messages and removes them later. So
 * they are read first, which leaves them in the queue, then saved, and only then removed.
 *
 * If others read from the queue too, other messages than those that were saved may be removed. They are saved afterwards.
 */
export class Taking {
  removed = 0
  /** How many of those that were saved are not removed yet, by what identifies them. */
  readonly #saved = new Map<string, number>()
  readonly keepsakes = new Keepsakes()
  /** The last request that removes messages. */
  #removal: Promise<Received[]> | undefined
  #isOver = false

  constructor(
    private readonly client: HttpClient,
    private readonly order: Order,
  ) {}

  /** How many messages were saved, and then taken by somebody else. */
  get missed(): number {
    return [...this.#saved.values()].reduce((sum, count) => sum + count, 0)
  }

  /** Ends after the request that is under way, so that it is known what it has done. The command never returns then. */
  async end(): Promise<void> {
    this.#isOver = true
    await this.#removal?.catch(() => {})
  }

  /** @throws ToolError that says what has become of the messages */
  async run(): Promise<void> {
    const {count, isInParts} = this.order
    let size = isInParts ? 1 : count
    while (this.removed < count) {
      const portion = await this.#read(Math.min(size, count - this.removed))
      if (portion === 'too large') {
        size = 1
        continue
      }
      if (portion.length === 0) return
      await this.#save(portion)
      if (this.#isOver) await new Promise(() => {})
      if ((await this.#remove(portion.length)) === 0) return
      size = isInParts ? nextSize(size, portion) : count
    }
  }

  /** Reads messages, up to the first one that has to stay. */
  async #read(count: number): Promise<Received[] | 'too large'> {
    const {isInParts, findObstacle} = this.order
    try {
      const found = await messages.get(this.client, this.order, {count, fate: 'keep'})
      for (const [at, message] of found.entries()) {
        const obstacle = await findObstacle(message)
        if (obstacle && at > 0) return found.slice(0, at)
        if (obstacle) throw new ToolError(obstacle, 'dataError')
      }
      return found
    } catch (error) {
      if (error instanceof TooLarge && isInParts && count > 1) return 'too large'
      throw this.#withResult(error)
    }
  }

  /** Saves those that were not saved before, when somebody else took them and gave them back. */
  async #save(portion: readonly Received[]): Promise<void> {
    const before = new Map(this.#saved)
    const fresh = portion.filter((message) => !takeOne(before, identityOf(message)))
    if (fresh.length > 0) await this.order.save(fresh)
    for (const message of fresh) addOne(this.#saved, identityOf(message))
  }

  /** @returns how many there were */
  async #remove(count: number): Promise<number> {
    const {name, fate} = this.order
    this.#removal = messages.get(this.client, this.order, {count, fate})
    const gone = await this.#removal.catch((error) => {
      const isUnknown = UnknownOutcome.findBehind(error) || (error instanceof HttpError && error.status >= 500)
      if (!isUnknown) throw this.#withResult(error)
      const {message, exit} = (UnknownOutcome.findBehind(error)?.cause ?? error) as ToolError
      throw new ToolError(
        `${message} The last ${count === 1 ? 'message' : counted(count, 'message')} of the output may still be in '${name}' too: look there before you use them.`,
        exit,
      )
    })
    this.removed += gone.length
    this.keepsakes.add(gone)
    const unsaved = gone.filter((message) => !takeOne(this.#saved, identityOf(message)))
    if (unsaved.length > 0) await this.order.save(unsaved)
    this.keepsakes.release()
    return gone.length
  }

  #withResult(error: unknown): unknown {
    if (this.removed === 0 || !(error instanceof ToolError)) return error
    const {message, exit} = error
    return new ToolError(`${this.removed} messages were taken, then: ${message}`, exit, {cause: error})
  }
}

/** The next portion may be twice as large, if its messages are not larger than those before. */
function nextSize(size: number, portion: readonly Received[]): number {
  const largest = Math.max(...portion.map(({payload}) => payload.length), 1)
  return Math.max(1, Math.min(2 * size, most.messages, Math.floor(most.bytes / largest)))
}

/** The same text for the same message, how often it may have been delivered. */
function identityOf(message: Received): string {
  const {headers, ...properties} = propertiesOf(message)
  const {exchange, routing_key, payload} = message
  const whole = [exchange, routing_key, payload, properties, messages.withoutCounts(headers)] as Json
  return createHash('sha256').update(canonical(whole)).digest('base64')
}

const addOne = (counts: Map<string, number>, key: string) => counts.set(key, (counts.get(key) ?? 0) + 1)

/** @returns whether there was one */
function takeOne(counts: Map<string, number>, key: string): boolean {
  const count = counts.get(key) ?? 0
  if (count > 1) counts.set(key, count - 1)
  else counts.delete(key)
  return count > 0
}
