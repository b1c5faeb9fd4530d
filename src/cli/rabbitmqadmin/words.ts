import {assertNoNewline} from '../../client/api/session.js'
import {path} from '../../client/http/client.js'
import {isObject, type Json, parseUserJson} from '../../lib/json.js'
import {redactSecrets} from '../../lib/redact.js'
import {Refusal} from './failures.js'
import type {Syntax} from './objects.js'

/** The words of a command with their defaults, as they are sent to the broker. */
export type Body = Record<string, Json>

/** The virtual host that was chosen, and the one to use otherwise. */
interface Vhosts {
  vhost: string | undefined
  declareVhost: string
}

/**
 * Reads words such as `name=orders durable=true`.
 * @throws Refusal
 */
export async function parseWords(
  words: readonly string[],
  syntax: Syntax,
  {vhost, declareVhost}: Vhosts,
): Promise<Body> {
  const {mandatory, optional = {}, json = []} = syntax
  const known = new Set([...mandatory.flat(), ...Object.keys(optional)])
  const body: Body = {}
  for (const [name, value] of Object.entries(optional)) if (value !== undefined) body[name] = value
  for (const [at, word] of words.entries()) {
    const [, name, value = ''] = /^([^=]*)=(.*)$/s.exec(word) ?? []
    if (name === undefined)
      throw new Refusal(`Argument "${hideSecret(word, words[at - 1])}" not in the name=value format`)
    if (!known.has(name)) throw new Refusal(`Argument "${name}" is not recognised`)
    body[name] = json.includes(name) ? await parseJson(value) : value
  }
  for (const each of mandatory) {
    const names = [each].flat()
    if (names.some((name) => name in body)) continue
    throw new Refusal(
      names.length === 1
        ? `mandatory argument "${names[0]}" is required`
        : `one of mandatory arguments "[${names.map((name) => `'${name}'`).join(', ')}]" is required`,
    )
  }
  return mandatory.includes('vhost') ? body : {...body, vhost: vhost || declareVhost}
}

/** A word without an equals sign may be a password, as in `password= hunter2` or `password hunter2`. */
const hideSecret = (word: string, previous = '') => redactSecrets(word, previous.replace(/=.*$/s, ''))

async function parseJson(text: string): Promise<Json> {
  try {
    return (await parseUserJson(text)) as Json
  } catch {
    throw new InvalidJson(redactSecrets(text))
  }
}

class InvalidJson extends Refusal {
  override get report() {
    return `ERROR: Could not parse JSON:\n  ${this.message}`
  }
}

/**
 * Fills in the names of a path.
 * @throws InvalidName if one is missing or cannot be part of a path
 */
export function fillIn(template: string, body: Body): string {
  const type = body.destination_type
  const values: Body = {...body, ...(typeof type === 'string' && {destination_letter: type.slice(0, 1)})}
  const isAmqp = /^\/(queues|exchanges|bindings)\//.test(template)
  return template.replace(/\/\{(\w+)\}/g, (_, name: string) => {
    const value = String(values[name] ?? '')
    if (isAmqp && name !== 'vhost') assertNoNewline(value)
    return path`/${value}`
  })
}

/** Adds the type of a new queue to its arguments, where the broker looks for it. */
export function withQueueType(body: Body): Body {
  const {queue_type: type, arguments: given} = body
  if (type === undefined) return body
  if (!isObject(given)) throw new Refusal('arguments must be a JSON object')
  return {...body, arguments: {...given, 'x-queue-type': type}}
}
