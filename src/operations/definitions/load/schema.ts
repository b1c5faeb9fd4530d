import {format, type OutputUnit, Validator} from '@cfworker/json-schema'

import {isBytePattern} from '../../../client/api/byte_pattern.js'
import {parseMaxAgeMs} from '../../../client/api/stream_arguments.js'
import {isObject, type Json, type JsonObject} from '../../../lib/json.js'
import {kinds} from '../kinds/index.js'
import {categories, type Kind} from '../kinds/kind.js'
import {exchangeArguments, limits, policyMembers, policySettings, queueArguments} from '../kinds/known_settings.js'
import type {Path} from './documents.js'

/** Formats of strings that only RabbitMQ knows. Editors leave them unchecked. */
const formats: Readonly<Record<string, {isValid: (text: string) => boolean; message: string}>> = {
  'rabbitmq-pattern': {isValid: isBytePattern, message: 'is not a regular expression'},
  'rabbitmq-age': {
    isValid: (text) => parseMaxAgeMs(text) !== undefined,
    message: 'must be a number with Y, M, D, h, m or s, such as 7D',
  },
  // Those of MD5, SHA-256 and SHA-512, each after a salt of four bytes.
  'rabbitmq-password-hash': {
    isValid: (text) => /^(?:[a-z\d+/]{27}=|[a-z\d+/]{48}|[a-z\d+/]{91}=)?$/i.test(text),
    message: 'is not a hash, as hash_password prints it: for the password itself, use the member password',
  },
}
for (const [name, {isValid}] of Object.entries(formats)) format[name] = isValid

/** A map, which some exports of RabbitMQ 3.x have as a list of pairs. */
const map = {type: ['object', 'array']}

const listOf = (category: string) => ({
  type: 'array',
  items: kinds.find((kind) => kind.category === category)?.schema ?? {},
})

/** An item of which only the members are needed that identify it. */
function identityIn(category: string) {
  const own = kinds.filter((kind) => kind.category === category)
  const {schema} = own.at(-1) as Kind
  const isNeeded = (name: string) => own.some(({identity}) => identity.includes(name)) || name === 'component'
  return {...schema, required: (schema.required as string[]).filter(isNeeded)}
}

/** Our own settings in a file; RabbitMQ's import ignores them. */
const settings = {
  type: 'object',
  additionalProperties: false,
  properties: {
    cluster: {type: 'string', description: 'Refuse to touch a cluster of another name'},
    vhost: {type: 'string', minLength: 1, description: 'Virtual host of all items that name none; -p overrides it'},
    owns: {
      type: 'object',
      description: 'The part of the virtual host that these files own',
      required: ['name'],
      additionalProperties: false,
      properties: {
        name: {type: 'string', description: 'A regular expression for names of queues, exchanges and so on'},
      },
    },
    absent: {
      type: 'object',
      description: 'Objects to delete if they are there, each with the members that identify it',
      additionalProperties: false,
      properties: Object.fromEntries(
        categories.map((category) => [category, {type: 'array', items: identityIn(category)}]),
      ),
    },
  },
}

/** The members that RabbitMQ adds to an export. */
export const ofExports = [
  'rabbit_version',
  'rabbitmq_version',
  'product_name',
  'product_version',
  'rabbitmq_definition_format',
  'original_cluster_name',
  'original_vhost_name',
  'explanation',
  'metadata',
]

/** The JSON Schema of a definitions file, which is published too, so that editors complete and check such files. */
export const schema = {
  $schema: 'http://json-schema.org/draft-07/schema#',
  title: 'Definitions of a RabbitMQ broker, as rmqctl apply takes them',
  type: 'object',
  additionalProperties: false,
  properties: {
    rmqctl: settings,
    ...Object.fromEntries(categories.map((category) => [category, listOf(category)])),
    ...Object.fromEntries(ofExports.map((name) => [name, {description: 'Part of an export'}])),
  },
  definitions: {
    vhost: {type: 'string', minLength: 1, description: 'By default that of rmqctl.vhost'},
    map,
    policy_settings: {...map, properties: policySettings},
    queue_arguments: {...map, properties: queueArguments},
    operator_policy: {...map, properties: policyMembers},
    limits: {...map, properties: limits},
    exchange_arguments: {...map, properties: exchangeArguments},
    tags: {type: ['array', 'string'], items: {type: 'string'}},
  },
}

/** Something in a document that the schema does not allow. */
export interface Violation {
  path: Path
  message: string
}

/**
 * Checks a document.
 * @param allowed what is no mistake: in an export an `unknown` member may be that of another release, and what overrides other
 * files may be `incomplete`
 */
export function violationsOf(value: JsonObject, allowed?: 'unknown' | 'incomplete'): Violation[] {
  const {errors} = new Validator(schema as never, '7', false).validate(simplified(value, allowed === 'incomplete'))
  const ignored = allowed && {unknown: 'false', incomplete: 'required'}[allowed]
  // Brokers take any value for an argument that they do not know.
  const isOfBroker = (path: Path) => allowed === 'unknown' && path[2] === 'arguments' && path.length > 3
  return errors.flatMap((error) => {
    const message = messageOf(error)
    const path = pathOf(error)
    return message === undefined || error.keyword === ignored || isOfBroker(path) ? [] : [{path, message}]
  })
}

/**
 * The validator takes no bigints; whether a number is in its range does not change.
 * @param isPatch whether `null` stands for a member that is to go, and not for a value
 */
function simplified(value: Json, isPatch: boolean): Json {
  if (typeof value === 'bigint') return Number(value)
  if (Array.isArray(value)) return value.map((item) => simplified(item, isPatch))
  if (!isObject(value)) return value
  const members = Object.entries(value).filter(([, item]) => !isPatch || item !== null)
  return Object.fromEntries(members.map(([name, item]) => [name, simplified(item, isPatch)]))
}

/** `#/queues/3/name` as `['queues', 3, 'name']`. */
const pathOf = ({instanceLocation}: OutputUnit): Path =>
  instanceLocation
    .split('/')
    .slice(1)
    .map((part) => decodeURIComponent(part).replaceAll('~1', '/').replaceAll('~0', '~'))
    .map((part) => (/^\d+$/.test(part) ? Number(part) : part))

const types: Readonly<Record<string, string>> = {
  array: 'a list',
  boolean: 'true or false',
  integer: 'a whole number',
  object: 'an object',
  string: 'a string',
}

/** For members that people expect where they are not. */
const advice: Readonly<Record<string, string>> = {
  '#/absent': 'belongs below rmqctl',
  '#/vhosts/*/limits': 'is ignored by RabbitMQ: use a parameter with the component vhost-limits and the name limits',
}

/** What is wrong; nothing for an error that only says that there is another one further inside. */
function messageOf({instanceLocation, keyword, error}: OutputUnit): string | undefined {
  if (keyword === 'type') {
    const expected = [...error.slice(error.indexOf('Expected')).matchAll(/"(\w+)"/g)].map(
      ([, type = '']) => types[type],
    )
    return `must be ${expected[0]}`
  }
  if (keyword === 'enum')
    return `must be one of ${(JSON.parse(error.slice(error.indexOf('['), -1)) as unknown[]).join(', ')}`
  if (keyword === 'format') return formats[/"(.+)"/.exec(error)?.[1] ?? '']?.message
  if (keyword === 'minimum' || keyword === 'maximum')
    return `must be ${keyword === 'minimum' ? 'at least' : 'at most'} ${/\d+(?=\.$)/.exec(error)}`
  if (keyword === 'minLength') return 'must not be empty'
  if (keyword === 'required') return `has no ${/"(.+)"/.exec(error)?.[1]}`
  return keyword === 'false' ? (advice[instanceLocation.replaceAll(/\d+/g, '*')] ?? 'is unknown') : undefined
}

interface Subschema {
  type?: unknown
  $ref?: string
  items?: Subschema
  properties?: Record<string, Subschema>
}

/** What the schema says of a value at a path. */
function schemaAt(path: Path): Subschema {
  const {definitions} = schema as {definitions: Record<string, Subschema>}
  let at = schema as Subschema
  for (const part of path) {
    at = (typeof part === 'number' ? at.items : at.properties?.[part]) ?? {}
    at = definitions[at.$ref?.replace('#/definitions/', '') ?? ''] ?? at
  }
  return at
}

/** The members that an object at a path may have. */
export const membersAt = (path: Path): string[] => Object.keys(schemaAt(path).properties ?? {})

/** Whether a string is wanted at a path, also where a value reads like a number. */
export const isText = (path: Path): boolean => schemaAt(path).type === 'string'
