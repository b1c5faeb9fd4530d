import {schema} from '../src/operations/definitions/load/schema.ts'
import {commentPattern} from '../src/operations/definitions/load/unknown_fields.ts'

/** rmqctl removes comments and top-level `x-…` fields before it validates a file, but an editor does not. */
const allowComments = (key: string, value: {additionalProperties?: unknown}) =>
  value?.additionalProperties === false
    ? {...value, patternProperties: {[commentPattern.source]: {}, ...(key === '' && {'^x-': {}})}}
    : value

/** The text of docs/definitions.schema.json. */
export const schemaFile = `${JSON.stringify(schema, allowComments, 2)}\n`
