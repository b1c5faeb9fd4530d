import {propertyNames, type ShownMessage} from '../../client/api/messages/index.ts'
import {getProperties} from '../../client/api/messages/losses.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {UsageError} from '../../lib/errors.ts'
import type {Json, JsonObject} from '../../lib/json.ts'
import type {VhostState} from '../../model/vhost_state.ts'
import {Origins} from '../../operations/messages/move/origins.ts'
import {classify, type Traits, toIsoTime} from '../../operations/messages/summary.ts'
import {loadVhost} from '../../operations/state/load.ts'
import {type Columns, column, findKey, fromJson} from '../../output/columns.ts'
import {type Condition, parseCondition} from './conditions.ts'
import {KeyTypos} from './key_typos.ts'
import {concatPayloads} from './messages.ts'

type Field = (message: ShownMessage, getTraits: () => Traits) => Json | undefined

const fields: Record<string, Field> = {
  // Text within a binary payload is still found.
  payload: (message) => concatPayloads([message], '').toString(),
  payload_bytes: (message) => message.payload_bytes,
  routing_key: (_, getTraits) => getTraits().routing_key,
  exchange: (message) => message.exchange,
  offset: (message) => ('offset' in message ? message.offset : undefined),
  ...Object.fromEntries(propertyNames.map((name): [string, Field] => [name, (each) => getProperties(each)[name]])),
  origin: (_, getTraits) => getTraits().origin,
  reason: (_, getTraits) => getTraits().reason,
  died_at: (_, getTraits) => getTraits().diedAtMs,
}

/** The fields that depend on the topology of the virtual host. */
const traitFields = ['routing_key', 'origin', 'reason', 'died_at']

/** @throws UsageError */
function getField(name: string): Field {
  const [, header] = /^headers\.(.+)$/s.exec(name) ?? []
  if (header !== undefined) return (message) => findKey(getProperties(message).headers, header)
  if (Object.hasOwn(fields, name)) return fields[name] as Field
  throw new UsageError(`a message has no field '${name}': use one of ${Object.keys(fields).join(', ')}, headers.NAME`)
}

interface QueryFlags {
  where?: string[] | undefined
  by?: string[] | undefined
  summary?: boolean
}

/** Selects messages by the conditions of --where, and groups them by the fields of --by. */
export class MessageQuery {
  readonly conditions: readonly Condition[]
  readonly by: readonly string[]
  /** Has observed the messages that were passed to `includes`. */
  readonly typos: KeyTypos
  readonly #fields: ReadonlyMap<string, Field>
  readonly #originsByQueue = new Map<string, Origins>()
  readonly #isSummary: boolean
  #state: VhostState | undefined

  /** @throws UsageError */
  constructor({where = [], by = [], summary = false}: QueryFlags) {
    this.by = by.flatMap((text) => text.split(','))
    const names = [...where.flatMap((text) => /^[^!<>=~]+(?=[!<>=~])/.exec(text)?.[0].trimEnd() ?? []), ...this.by]
    this.#fields = new Map(names.map((name) => [name, getField(name)]))
    const columns: Columns<never> = Object.fromEntries(
      names.map((name) => [name, {...column([], fromJson), ...(name === 'died_at' && {displayFormat: 'time'})}]),
    )
    this.conditions = where.map((text) => parseCondition(text, columns, Date.now()))
    this.typos = new KeyTypos(names)
    this.#isSummary = summary
  }

  get isSearch(): boolean {
    return this.conditions.length > 0
  }

  /** Whether --where or --by names a field. */
  uses = (name: string): boolean => this.#fields.has(name)

  /** Reads the topology, if the query depends on it. Call it before `includes` and `classify`. */
  async load(client: HttpClient, vhost: string): Promise<void> {
    if (this.#isSummary || traitFields.some(this.uses))
      this.#state ??= await loadVhost(client, vhost, {queues: 'all', exchanges: 'all'})
  }

  /** A dead letter has two routing keys: its own, and the original one that a summary shows. `!=` excludes both, and any element of a list. */
  includes(message: ShownMessage): boolean {
    this.typos.observe(() => getProperties(message).headers)
    return this.conditions.every(({column, operator, findViolation}) => {
      const read = this.#read(column, message)
      const values = [
        read,
        ...(Array.isArray(read) ? read : []),
        ...(column === 'routing_key' ? [message.routing_key] : []),
      ]
      const holds = (value: Json | undefined) => findViolation(fromJson(value)) === undefined
      return operator === '!=' ? values.every(holds) : values.some(holds)
    })
  }

  /** Returns what the messages of a group in a summary have in common, and when this one was dead-lettered. */
  classify(message: ShownMessage): {group: JsonObject; diedAtMs: number | undefined} {
    const {diedAtMs, ...traits} = this.#getTraits(message)
    const read = (name: string) => {
      const value = this.#read(name, message) ?? null
      return name === 'died_at' && value !== null ? toIsoTime(Number(value)) : value
    }
    const group = this.by.length > 0 ? Object.fromEntries(this.by.map((name) => [name, read(name)])) : traits
    return {group, diedAtMs}
  }

  #read(name: string, message: ShownMessage): Json | undefined {
    return this.#fields.get(name)?.(message, () => this.#getTraits(message))
  }

  #getTraits(message: ShownMessage): Traits {
    const create = (queue: string) => new Origins(this.#state as VhostState, queue)
    return classify(message, this.#originsByQueue.getOrInsertComputed(message.queue, create))
  }
}
