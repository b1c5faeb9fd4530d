// A validator that compiles its schema takes as long to load and compile as it saves on 20,000 objects.
import {type OutputUnit, type Schema, type SchemaObject, Validator} from '@cfworker/json-schema'
import {parseMaxAgeMs} from '../../../client/api/streams/arguments.ts'
import {mapValues} from '../../../lib/collections.ts'
import {Float} from '../../../lib/float.ts'
import {isObject, type Json, someScalar} from '../../../lib/json.ts'
import {isValidBytePattern} from '../../../model/byte_pattern.ts'
import type {DocumentPath} from './values.ts'

/** RabbitMQ-specific string formats. Editors do not validate them. */
const formats: Readonly<Record<string, {isValid: (text: string) => boolean; message: string}>> = {
  'rabbitmq-pattern': {isValid: isValidBytePattern, message: 'is not a valid regular expression'},
  'rabbitmq-age': {
    isValid: (text) => parseMaxAgeMs(text) !== undefined,
    message: 'must be a number with Y, M, D, h, m or s, such as 7D',
  },
  // The lengths of salted MD5, SHA-256, PBKDF2 and SHA-512 hashes.
  'rabbitmq-password-hash': {
    isValid: (text) => /^(?:[a-z\d+/]{27}=|[a-z\d+/]{48}|[a-z\d+/]{64}|[a-z\d+/]{91}=)?$/i.test(text),
    message: 'is not a hash from hash_password: for a plaintext password, use the password field',
  },
}
const options = {defaultDraft: '7', shortCircuit: false, formats: mapValues(formats, ({isValid}) => isValid)} as const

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
  const validator = validators.getOrInsertComputed(schema, () => new Validator(schema as Schema, options))
  const needsCopy = isPatch || someScalar(value, (scalar) => typeof scalar === 'bigint')
  const input = needsCopy ? toValidatorInput(value, isPatch) : value
  // This is faster, because it tracks no locations.
  if (validator.is(input)) return []
  return validator.validate(input).errors.flatMap((error) => {
    if (isPatch && error.keyword === 'required') return []
    const path = toDocumentPath(error)
    const found = path.reduce<unknown>((parent, segment) => Object(parent)[segment], input)
    const message = describeValidationError(error, validator, found)
    return message === undefined ? [] : {path, keyword: error.keyword, message}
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

/** Returns the subschema that has a keyword, such as `#/items/$ref/properties/overflow/enum`. */
function findSubschema(validator: Validator, keywordLocation: string): SchemaObject {
  const resolve = (pointer: string) => validator.resolve(pointer) as SchemaObject
  const paths = keywordLocation.replace(/\/\w+$/, '').split('/$ref')
  return resolve(paths.reduce((pointer, path) => `${resolve(pointer).$ref}${path}`))
}

const typeDescriptions: Readonly<Record<string, string>> = {
  array: 'a list',
  boolean: 'true or false',
  integer: 'an integer',
  number: 'a number',
  object: 'an object',
  string: 'a string',
}

function describeTypeError(type: string, value: unknown): string {
  // To the validator, a whole float such as `1.0` is no number.
  if (type === 'number' && value instanceof Float) return 'must be an integer'
  const isScalar = !Array.isArray(value) && !isObject(value)
  return `must be ${typeDescriptions[type]}${type === 'string' && isScalar ? ': put it in quotes' : ''}`
}

/** Rewords a schema error, such as `must be a list`. Returns `undefined` for an error that only wraps a nested error. */
function describeValidationError(
  {keyword, keywordLocation, params = {}}: OutputUnit,
  validator: Validator,
  value: unknown,
): string | undefined {
  if (value === null && (keyword === 'type' || keyword === 'enum')) return 'has no value'
  if (keyword === 'type') return describeTypeError([params.expectedType].flat()[0] ?? '', value)
  if (keyword === 'enum') return `must be one of ${findSubschema(validator, keywordLocation).enum?.join(', ')}`
  if (keyword === 'format') return formats[params.format ?? '']?.message
  if (keyword === 'minimum') return `must be at least ${params.limit}`
  if (keyword === 'maximum') return `must be at most ${params.limit}`
  if (keyword === 'minLength') return 'must not be empty'
  if (keyword === 'required') return `has no ${params.missingProperty}`
  return keyword === 'false' ? 'is unknown' : undefined
}
