import {UnexpectedResponse} from '../../lib/errors.ts'
import {Float} from '../../lib/float.ts'
import {isResponseObject} from '../old_responses.ts'

type FieldType = 'string' | 'number' | 'boolean' | 'list' | 'object'

/**
 * The response fields that an API function relies on, and their JSON types. `?` marks a field that may be absent or
 * null. Fields that are only printed are not listed.
 */
export type ResponseShape<T> = {readonly [field in keyof T]?: FieldType | `${FieldType}?`}

/** The start of an error message, such as `http://mq:15672 responded to GET /api/overview`. */
export type ResponseSource = string

/** Returns a body as `T`, or throws UnexpectedResponse (69) unless it is an object of the given shape. */
export function validateObject<T>(value: unknown, shape: ResponseShape<T>, source: ResponseSource): T {
  assertShape(value, shape, source, '')
  return value as T
}

/** Returns a body as `T[]`, or throws UnexpectedResponse (69) unless it is an array of objects of the given shape. */
export function validateList<T>(value: unknown, shape: ResponseShape<T>, source: ResponseSource): T[] {
  if (!Array.isArray(value)) throw shapeError(source, 'the body', value, 'a list')
  value.forEach((item, index) => void assertShape(item, shape, source, `item ${index + 1}`))
  return value as T[]
}

function assertShape<T>(value: unknown, shape: ResponseShape<T>, source: ResponseSource, location: string): void {
  if (!isResponseObject(value)) throw shapeError(source, location || 'the body', value, 'an object')
  for (const field in shape) {
    const expected = shape[field] as string
    const type = expected.replace('?', '') as FieldType
    const actual = (value as Record<string, unknown>)[field]
    const isAbsent = actual === undefined || actual === null
    if (isAbsent ? expected === type : !typeGuards[type](actual)) {
      throw shapeError(source, `${field}${location && ` of ${location}`}`, actual, typeDescriptions[type])
    }
  }
}

const typeGuards: Record<FieldType, (value: unknown) => boolean> = {
  string: (value) => typeof value === 'string',
  number: (value) => typeof value === 'number' || typeof value === 'bigint' || value instanceof Float,
  boolean: (value) => typeof value === 'boolean',
  list: Array.isArray,
  object: isResponseObject,
}

const typeDescriptions: Record<FieldType, string> = {
  string: 'a string',
  number: 'a number',
  boolean: 'true or false',
  list: 'a list',
  object: 'an object',
}

const shapeError = (source: ResponseSource, subject: string, actual: unknown, expected: string) =>
  new UnexpectedResponse({
    summary: `${source} with unexpected JSON`,
    detail: `${subject} is ${describeType(actual)}, not ${expected}.`,
  })

function describeType(value: unknown): string {
  if (value === undefined) return 'missing'
  if (value === null) return 'null'
  const type = (['string', 'number', 'list', 'object'] as const).find((candidate) => typeGuards[candidate](value))
  return type ? typeDescriptions[type] : String(value)
}

/** Removes from an expected response shape the fields that the `columns` query parameter does not request. */
export function omitUnrequestedFields<T>(
  shape: ResponseShape<T>,
  query: Record<string, string> = {},
): ResponseShape<T> {
  const columns = query.columns?.split(',').map((column) => column.split('.', 1)[0])
  if (!columns) return shape
  return Object.fromEntries(Object.entries(shape).filter(([field]) => columns.includes(field))) as ResponseShape<T>
}
