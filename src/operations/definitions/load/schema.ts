import {format, type OutputUnit, type Schema, Validator} from '@cfworker/json-schema'
import {parseMaxAgeMs} from '../../../client/api/streams/arguments.js'
import {isObject, type Json, type JsonObject} from '../../../lib/json.js'
import {isValidBytePattern} from '../../../model/byte_pattern.js'
import {kinds} from '../kinds/index.js'
import {categories, type Kind} from '../kinds/kind.js'
import {exchangeArguments, limits, policyFields, policySettings, queueArguments} from '../kinds/known_settings.js'
import type {DocumentPath} from '../kinds/values.js'

/** RabbitMQ-specific string formats. Editors do not validate them. */
const formats: Readonly<Record<string, {isValid: (text: string) => boolean; message: string}>> = {
  'rabbitmq-pattern': {isValid: isValidBytePattern, message: 'is not a valid regular expression'},
  'rabbitmq-age': {
    isValid: (text) => parseMaxAgeMs(text) !== undefined,
    message: 'must be a number with Y, M, D, h, m or s, such as 7D',
  },
  // MD5, SHA-256 and SHA-512 digests, each preceded by a four-byte salt.
  'rabbitmq-password-hash': {
    isValid: (text) => /^(?:[a-z\d+/]{27}=|[a-z\d+/]{48}|[a-z\d+/]{91}=)?$/i.test(text),
    message: 'is not a hash from hash_password: for a plaintext password, use the password field',
  },
}
for (const [name, {isValid}] of Object.entries(formats)) format[name] = isValid

/** The schema of a map. Some exports of RabbitMQ 3.x represent a map as a list of pairs. */
const map = {type: ['object', 'array']}

const listSchema = (category: string) => ({
  type: 'array',
  items: kinds.find((kind) => kind.category === category)?.schema ?? {},
})

function identitySchema(category: string) {
  const categoryKinds = kinds.filter((kind) => kind.category === category)
  const {schema} = categoryKinds.at(-1) as Kind
  const isIdentityField = (name: string) =>
    categoryKinds.some(({identity}) => identity.includes(name)) || name === 'component'
  return {...schema, required: (schema.required as string[]).filter(isIdentityField)}
}

/** The schema of the `rmqctl` section of a definitions file. RabbitMQ's import ignores that section. */
const settingsSchema = {
  type: 'object',
  additionalProperties: false,
  properties: {
    cluster: {type: 'string', description: 'Apply only to the cluster with this name'},
    vhost: {type: 'string', minLength: 1, description: 'Default virtual host of all items; -p overrides it'},
    covers_vhosts: {
      type: 'boolean',
      description:
        'Each list of this document is complete for every virtual host under vhosts, so --prune applies there',
    },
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
      description: 'Objects to delete if they exist, each with its identifying fields',
      additionalProperties: false,
      properties: Object.fromEntries(
        categories.map((category) => [category, {type: 'array', items: identitySchema(category)}]),
      ),
    },
  },
}

/** The fields that say where an export comes from. */
export const provenanceFields = [
  'rabbit_version',
  'rabbitmq_version',
  'product_name',
  'product_version',
  'rabbitmq_definition_format',
  'original_cluster_name',
  'original_vhost_name',
  'explanation',
]

/** The JSON Schema of a definitions file. It is also published, for completion and validation in editors. */
export const schema = {
  $schema: 'http://json-schema.org/draft-07/schema#',
  title: 'RabbitMQ definitions for rmqctl apply',
  type: 'object',
  additionalProperties: false,
  properties: {
    rmqctl: settingsSchema,
    ...Object.fromEntries(categories.map((category) => [category, listSchema(category)])),
    ...Object.fromEntries([...provenanceFields, 'metadata'].map((name) => [name, {description: 'Part of an export'}])),
  },
  definitions: {
    vhost: {type: 'string', minLength: 1, description: 'Defaults to rmqctl.vhost'},
    map,
    policy_settings: {...map, properties: policySettings},
    queue_arguments: {...map, properties: queueArguments},
    operator_policy: {...map, properties: policyFields},
    limits: {...map, properties: limits},
    exchange_arguments: {...map, properties: exchangeArguments},
    tags: {type: ['array', 'string'], items: {type: 'string'}},
  },
}

export interface SchemaViolation {
  path: DocumentPath
  message: string
}

/**
 * Validates a document against the schema. Returns an empty array if it is valid.
 *
 * @param tolerance `unknown` accepts unknown fields and any values in `arguments`, as an export may have; `incomplete`
 *   accepts missing required fields and `null` fields, as in an override file
 */
export function findSchemaViolations(value: JsonObject, tolerance?: 'unknown' | 'incomplete'): SchemaViolation[] {
  const input = toValidatorInput(value, tolerance === 'incomplete')
  const {errors} = new Validator(schema as Schema, '7', false).validate(input)
  const ignoredKeyword = tolerance && {unknown: 'false', incomplete: 'required'}[tolerance]
  // The broker accepts any value for an argument that it does not know.
  const isExportedArgument = (path: DocumentPath) =>
    tolerance === 'unknown' && path[2] === 'arguments' && path.length > 3
  return errors.flatMap((error) => {
    const message = describeValidationError(error)
    const path = toDocumentPath(error)
    if (message === undefined || error.keyword === ignoredKeyword || isExportedArgument(path)) return []
    return [{path, message}]
  })
}

/** The validator accepts no bigints. Converting them to numbers does not affect range checks. */
function toValidatorInput(value: Json, isPatch: boolean): Json {
  if (typeof value === 'bigint') return Number(value)
  if (Array.isArray(value)) return value.map((item) => toValidatorInput(item, isPatch))
  if (!isObject(value)) return value
  const entries = Object.entries(value).filter(([, item]) => !isPatch || item !== null)
  return Object.fromEntries(entries.map(([name, item]) => [name, toValidatorInput(item, isPatch)]))
}

/** Converts `#/queues/3/name` to `['queues', 3, 'name']`. */
const toDocumentPath = ({instanceLocation}: OutputUnit): DocumentPath =>
  instanceLocation
    .split('/')
    .slice(1)
    .map((segment) => decodeURIComponent(segment).replaceAll('~1', '/').replaceAll('~0', '~'))
    .map((segment) => (/^\d+$/.test(segment) ? Number(segment) : segment))

const typeDescriptions: Readonly<Record<string, string>> = {
  array: 'a list',
  boolean: 'true or false',
  integer: 'an integer',
  object: 'an object',
  string: 'a string',
}

/** Messages for fields that users commonly put in the wrong place. */
const misplacedFieldHints: Readonly<Record<string, string>> = {
  '#/absent': 'must be nested under rmqctl',
}

/** Rewords a schema error, such as `must be a list`. Returns `undefined` for an error that only wraps a nested error. */
function describeValidationError({instanceLocation, keyword, error}: OutputUnit): string | undefined {
  if (keyword === 'type') {
    const [, type = ''] = /"(\w+)"/.exec(error.slice(error.indexOf('Expected'))) ?? []
    return `must be ${typeDescriptions[type]}`
  }
  if (keyword === 'enum')
    return `must be one of ${(JSON.parse(error.slice(error.indexOf('['), -1)) as unknown[]).join(', ')}`
  if (keyword === 'format') return formats[/"(.+)"/.exec(error)?.[1] ?? '']?.message
  if (keyword === 'minimum' || keyword === 'maximum')
    return `must be ${keyword === 'minimum' ? 'at least' : 'at most'} ${/\d+(?=\.$)/.exec(error)}`
  if (keyword === 'minLength') return 'must not be empty'
  if (keyword === 'required') return `has no ${/"(.+)"/.exec(error)?.[1]}`
  if (keyword !== 'false') return undefined
  return misplacedFieldHints[instanceLocation] ?? 'is unknown'
}

interface Subschema {
  type?: unknown
  $ref?: string
  items?: Subschema
  properties?: Record<string, Subschema>
}

function schemaAt(path: DocumentPath): Subschema {
  const {definitions} = schema as {definitions: Record<string, Subschema>}
  let subschema = schema as Subschema
  for (const segment of path) {
    subschema = (typeof segment === 'number' ? subschema.items : subschema.properties?.[segment]) ?? {}
    subschema = definitions[subschema.$ref?.replace('#/definitions/', '') ?? ''] ?? subschema
  }
  return subschema
}

/** Lists the fields that the schema defines for the object at a path. */
export const listFieldsAt = (path: DocumentPath): string[] => Object.keys(schemaAt(path).properties ?? {})

/** Whether the schema requires a string at a path, even if the value looks like a number. */
export const expectsString = (path: DocumentPath): boolean => schemaAt(path).type === 'string'
