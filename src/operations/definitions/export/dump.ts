import type {HttpClient} from '../../../client/http/client.js'
import {byBytes} from '../../../lib/byte_order.js'
import {isObject, type Json, type JsonObject} from '../../../lib/json.js'
import {login, withoutSecrets} from '../../../lib/redact.js'
import {grouped} from '../apply/undo.js'
import {binding, exchange, kinds, queue, user, vhost} from '../kinds/index.js'
import {definitionOf, isInVhost, isUsual, type Kind, keyOf} from '../kinds/kind.js'
import {holdsSecrets} from '../load/secrets.js'
import {type Live, readLive} from '../plan/live_state.js'
import {escaped, WithReferences} from './definitions_text.js'

export interface Dump {
  definitions: JsonObject
  /** Queues and exchanges that are not in it, because they delete themselves. */
  leftOut: {kind: Kind; item: JsonObject}[]
}

/**
 * What a broker has as definitions to start from: without what RabbitMQ makes itself, without defaults, and with references
 * in the place of secrets.
 *
 * @param only the virtual host to dump alone, whose items then do not name it
 */
export async function dump(client: HttpClient, only?: string): Promise<Dump> {
  const vhosts = only === undefined ? (await vhost.list(client, [])).map(({name}) => String(name)) : [only]
  const live = await readLive(client, kinds, vhosts)
  const references = new References()
  const all = kinds
    .filter((kind) => only === undefined || isInVhost(kind))
    .flatMap((kind) =>
      live
        .all(kind)
        .map((item) => ({kind, item}))
        .sort((one, other) => byBytes(keyOf(kind, one.item), keyOf(kind, other.item))),
    )
  const items = all
    .filter(({kind, item}) => isKept(kind, item, live))
    .map(({kind, item}) => {
      const home = only === undefined ? live.find(vhost, {name: item.vhost as Json}) : undefined
      const {vhost: own, ...rest} = withoutDefaults(kind, spelt(kind, item, references, home))
      return [kind.category, own === undefined || only !== undefined ? rest : {...rest, vhost: own}] as const
    })
  return {
    definitions: {...(only !== undefined && {rmqctl: {vhost: only}}), ...grouped(items)},
    leftOut: all.filter(
      ({kind, item}) => (kind === queue || kind === exchange) && isShortLived(item) && !kind.isBuiltIn?.(item),
    ),
  }
}

/** Whether a queue or an exchange deletes itself, and is not gone with its connection anyway. */
const isShortLived = ({auto_delete, exclusive, arguments: more}: JsonObject) =>
  exclusive !== true && (auto_delete === true || (isObject(more) && 'x-expires' in more))

/** Whether an object is of people, and not of RabbitMQ, a plugin or a client that makes it again. */
function isKept(kind: Kind, item: JsonObject, live: Live): boolean {
  if (kind.isBuiltIn?.(item)) return false
  if (kind === queue) return !queue.isSpared?.(item)
  if (kind === exchange) return item.auto_delete !== true && !('x-internal-purpose' in (item.arguments as JsonObject))
  if (kind !== binding) return true
  const {vhost: own, source, destination, destination_type: type} = item as Record<string, string>
  const isEndKept = (end: Kind, name = '') => {
    // Every virtual host has the exchanges of RabbitMQ. A queue such as `amq.gen-…` is only on this broker.
    if (end === exchange && exchange.isBuiltIn?.({name})) return true
    const found = live.find(end, {vhost: own ?? '', name})
    return found !== undefined && isKept(end, found, live)
  }
  return isEndKept(exchange, source) && isEndKept(type === 'queue' ? queue : exchange, destination)
}

/**
 * An item as a person would write it.
 * @param home its virtual host, if that is in the file too
 */
function spelt(kind: Kind, item: JsonObject, references: References, home: JsonObject | undefined): JsonObject {
  if (kind === user) {
    const {password_hash: hash, hashing_algorithm: _, ...rest} = item
    return hash === '' ? rest : {...rest, password: references.to(`${item.name}_password`) as unknown as Json}
  }
  if (kind === queue) {
    // RabbitMQ's own import reads the type from the arguments alone.
    const {type, ...rest} = definitionOf(kind, item)
    return type === 'classic' && home?.default_queue_type === 'classic'
      ? {...rest, arguments: item.arguments as Json}
      : rest
  }
  const whole = definitionOf(kind, item)
  return holdsSecrets(kind.category) ? (references.within(whole, String(item.name)) as JsonObject) : whole
}

/** Without what is the same when a file leaves it out; the name comes first. */
function withoutDefaults(kind: Kind, item: JsonObject): JsonObject {
  const isNeeded = ([name, value]: readonly [string, Json]) =>
    (kind.schema.required as string[]).includes(name) || !isUsual(kind, name, value)
  const {name, ...rest} = item
  const members: (readonly [string, Json])[] = name === undefined ? [] : [['name', name]]
  return Object.fromEntries([...members, ...Object.entries(rest)].filter(isNeeded))
}

/** References to variables whose names say what they are for, each for one secret. */
class References {
  readonly #taken = new Set<string>()

  to(purpose: string): WithReferences {
    const name = purpose.toUpperCase().replace(/[^A-Z0-9]+/g, '_')
    const isFree = (each: string) => !this.#taken.has(each)
    const numbered = Array.from({length: this.#taken.size + 1}, (_, at) => `${name}_${at + 2}`)
    const free = [name, ...numbered].find(isFree) ?? name
    this.#taken.add(free)
    return new WithReferences(`\${env:${free}}`)
  }

  /** A value with references in the place of its secrets, such as the passwords in URIs. */
  within(value: Json, purpose: string, name = ''): Json {
    if (typeof value === 'string') {
      const text = withoutSecrets(escaped(value), name, (secretName, secret) => {
        if (secretName !== login)
          return this.to(purpose.endsWith(secretName) ? purpose : `${purpose}_${secretName}`).text
        const [user = '', ...password] = secret.split(':')
        return password.length === 0 ? user : `${user}:${this.to(`${purpose}_password`).text}`
      })
      return text === escaped(value) ? value : (new WithReferences(text) as unknown as Json)
    }
    if (Array.isArray(value)) return value.map((item) => this.within(item, purpose, name))
    if (!isObject(value)) return value
    return Object.fromEntries(
      Object.entries(value).map(([member, item]) => [
        member,
        // The value of a parameter is what its name says.
        member === 'value' ? this.within(item, purpose, purpose) : this.within(item, `${purpose}_${member}`, member),
      ]),
    )
  }
}
