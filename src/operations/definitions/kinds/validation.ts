import {format, type OutputUnit, type Schema, Validator} from '@cfworker/json-schema'
import {parseMaxAgeMs} from '../../../client/api/streams/arguments.js'
import {getOrCompute} from '../../../lib/collections.js'
import {isObject, type Json} from '../../../lib/json.js'
import {isValidBytePattern} from '../../../model/byte_pattern.js'
import type {DocumentPath} from './values.js'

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

export interface SchemaViolation {
  path: DocumentPath
  /** The keyword of JSON Schema that is violated, such as `maximum`; `false` for an unknown field. */
  keyword: string
  /** A predicate such as `must be a list`. It does not quote the value, which may be a secret. */
  message: string
}

const validators = new WeakMap<object, Validator>()

/**
 * Validates a value against a JSON Schema.
 *
 * @param isPatch whether required fields may be missing and fields may be `null`
 */
export function validate(schema: object, value: Json, isPatch = false): SchemaViolation[] {
  const validator = getOrCompute(validators, schema, () => new Validator(schema as Schema, '7', false))
  return validator.validate(toValidatorInput(value, isPatch)).errors.flatMap((error) => {
    const message = isPatch && error.keyword === 'required' ? undefined : describeValidationError(error)
    return message === undefined ? [] : {path: toDocumentPath(error), keyword: error.keyword, message}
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
  number: 'a number',
  object: 'an object',
  string: 'a string',
}

/** Rewords a schema error, such as `must be a list`. Returns `undefined` for an error that only wraps a nested error. */
function describeValidationError({keyword, error}: OutputUnit): string | undefined {
  if (keyword === 'type') {
    const [, type = ''] = /"(\w+)"/.exec(error.slice(error.indexOf('Expected'))) ?? []
    const cure = type === 'string' && /^Instance type "(number|boolean|null)"/.test(error) ? ': put it in quotes' : ''
    return `must be ${typeDescriptions[type]}${cure}`
  }
  if (keyword === 'enum')
    return `must be one of ${(JSON.parse(error.slice(error.indexOf('['), -1)) as unknown[]).join(', ')}`
  if (keyword === 'format') return formats[/"(.+)"/.exec(error)?.[1] ?? '']?.message
  if (keyword === 'minimum' || keyword === 'maximum')
    return `must be ${keyword === 'minimum' ? 'at least' : 'at most'} ${/\d+(?=\.$)/.exec(error)}`
  if (keyword === 'minLength') return 'must not be empty'
  if (keyword === 'required') return `has no ${/"(.+)"/.exec(error)?.[1]}`
  return keyword === 'false' ? 'is unknown' : undefined
}
