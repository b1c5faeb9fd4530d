import type {JsonObject} from '../../../lib/json.ts'
import {kinds} from '../kinds/index.ts'
import {categories, type Kind} from '../kinds/kind.ts'
import {exchangeArguments, limits, policyFields, policySettings, queueArguments} from '../kinds/known_settings.ts'
import {type SchemaViolation, validate} from '../kinds/validation.ts'
import type {DocumentPath} from '../kinds/values.ts'

/** The schema of a map. Some exports of RabbitMQ 3.x represent a map as a list of pairs. */
const map = {type: ['object', 'array']}

/** `arguments:` without a value means none. */
const argumentMap = {type: [...map.type, 'null']}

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
    allow_invalid_arguments: {
      type: 'boolean',
      description: 'Accept invalid arguments that a broker can hold, with a note; dump sets it if it finds any',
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
    binding_arguments: argumentMap,
    policy_settings: {...map, properties: policySettings},
    queue_arguments: {...argumentMap, properties: queueArguments},
    operator_policy: {...map, properties: policyFields},
    limits: {...map, properties: limits},
    exchange_arguments: {...argumentMap, properties: exchangeArguments},
    tags: {type: ['array', 'string'], items: {type: 'string'}},
  },
}

/** `Kind.listArgumentProblems` checks arguments, once overrides have been merged and the type of a queue is known. */
const documentSchema = {
  ...schema,
  definitions: {...schema.definitions, queue_arguments: argumentMap, exchange_arguments: argumentMap},
}

/**
 * Validates a document against the schema. Returns an empty array if it is valid.
 *
 * @param isPatch whether required fields may be missing and fields may be `null`, as in an override file
 */
export const findSchemaViolations = (value: JsonObject, isPatch = false): SchemaViolation[] =>
  validate(documentSchema, value, isPatch)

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
export const expectsString = (path: DocumentPath): boolean => [schemaAt(path).type].flat()[0] === 'string'
