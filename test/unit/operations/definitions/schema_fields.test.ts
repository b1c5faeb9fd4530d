import {describe, expect, it} from 'vitest'
import {HttpError} from '../../../../src/lib/errors.ts'
import type {Json, JsonObject} from '../../../../src/lib/json.ts'
import type {kinds} from '../../../../src/operations/definitions/kinds/index.ts'
import {toDesiredState} from '../../../../src/operations/definitions/load/reader.ts'
import {schema} from '../../../../src/operations/definitions/load/schema.ts'
import {Redactor} from '../../../../src/output/redactor.ts'

interface Schema {
  $ref?: string
  type?: string | string[]
  enum?: Json[]
  format?: string
  required?: string[]
  items?: Schema
  properties?: Record<string, Schema>
  additionalProperties?: false
  allOf?: {if: {properties: {component: {not: {const: string}}}}; else: Schema}[]
}

/** Two values that differ only in the field at `path`. */
interface Variation {
  path: string
  values: Json[]
}

const samples: Record<string, Json[]> = {
  string: ['a', 'b'],
  integer: [20, 21],
  number: [20, 21],
  boolean: [true, false],
  'rabbitmq-age': ['1D', '2D'],
  'rabbitmq-password-hash': ['a'.repeat(48), 'b'.repeat(48)],
}

/** Lists a variation for every field that a schema accepts, including an unknown one wherever it allows that. */
function listVariations(node: Schema, fixedFields: JsonObject = {}): Variation[] {
  if (node.$ref) return listVariations(schema.definitions[node.$ref.split('/').at(-1) as 'limits'])
  const [type = 'string'] = [node.type].flat()
  if (type === 'array')
    return listVariations(node.items ?? {}).map(({path, values}) => ({path, values: values.map((value) => [value])}))
  if (type !== 'object')
    return [{path: '', values: node.enum?.slice(0, 2) ?? samples[node.format ?? ''] ?? samples[type] ?? []}]

  const properties: Record<string, Schema> = {
    ...node.properties,
    ...(node.additionalProperties !== false && {unknown: {}}),
  }
  const required = (node.required ?? []).map((name) => [name, listVariations(properties[name] ?? {})[0]?.values[0]])
  const fields = Object.entries(properties).flatMap(([name, field]) =>
    listVariations(field).map(({path, values}) => ({
      path: `${fixedFields.component ? `[${fixedFields.component}]` : ''}.${name}${path}`,
      values: values.map((value) => ({...Object.fromEntries(required), ...fixedFields, [name]: value})),
    })),
  )
  const components = (node.allOf ?? []).flatMap((branch) =>
    listVariations(
      {...node, allOf: [], properties: {...properties, ...branch.else.properties}},
      {component: branch.if.properties.component.not.const},
    ),
  )
  return [...fields, ...components]
}

const context = {env: {}, io: {redactor: new Redactor(), requestRedactor: new Redactor()}} as never
const load = (definitions: JsonObject) =>
  toDesiredState('file', definitions, {context, defaultVhost: '/', isValidationOnly: true})

/** Returns the requests that create an object. */
async function listRequests(kind: (typeof kinds)[number], item: JsonObject): Promise<unknown[]> {
  const requests: unknown[] = []
  const record = async (...request: unknown[]) => requests.push(request) && 201
  const get = async (path = '') => {
    if (/^\/(vhosts|permissions)\//.test(path)) throw new HttpError(404, '', '')
    return {rabbitmq_version: '4.4.2', name: 'guest', tags: ['administrator']}
  }
  const client: object = {
    withGuard: () => client,
    recall: (_: unknown, load: () => unknown) => load(),
    put: record,
    post: record,
    delete: record,
    get,
    getServingNode: get,
    list: async () => [],
    changes: {},
    account: {},
    warn() {},
  }
  await kind.create(client as never, item)
  return requests
}

/** Describes what `apply` does with a document. Its settings need a list and a virtual host to act on. */
async function evaluate({queues = [{name: 'ab'}], ...definitions}: JsonObject) {
  const withDeadLetterExchange = ({arguments: args, ...queue}: JsonObject) => ({
    ...queue,
    ...(args && {arguments: {'x-dead-letter-exchange': 'a', ...(args as JsonObject)}}),
  })
  const {present, absent, scopes, cluster, version, notes} = await load({
    vhosts: [{name: 'v'}],
    queues: (queues as JsonObject[]).map(withDeadLetterExchange),
    ...definitions,
  })
  const requests = await Promise.all([...present.values()].map(({kind, item}) => listRequests(kind, item)))
  const pruned = scopes.map(({owns, ...scope}) => [scope, owns?.('a')])
  return {effect: JSON.stringify([requests, [...absent.keys()], pruned, cluster, version]), notes}
}

describe('the fields of the definitions schema', () => {
  it('each take effect or cause a warning, never both', async () => {
    const variations = listVariations(schema as Schema)
    const violations: string[] = []
    for (const {path, values} of variations) {
      const [first, second] = await Promise.all(values.map((value) => evaluate(value as JsonObject)))
      const ignoredFields = first?.notes.map((note) => /([\w-]+) has no effect/.exec(note)?.[1])
      const hasWarning = path.split('.').some((field) => ignoredFields?.includes(field))
      if (hasWarning === (first?.effect !== second?.effect)) violations.push(path)
    }
    // This setting only decides whether a file is valid.
    expect(violations).toEqual(['.rmqctl.allow_invalid_arguments'])
    expect(variations.length).toBeGreaterThan(250)
  })

  const policy = {component: 'operator_policy', name: 'a', value: {vhost: 'other', pattern: 'a', definition: {}}}
  it.each<[string, JsonObject]>([
    ['arguments has no effect', {queues: [{name: 'a', arguments: [{'x-max-length': 5}]}]}],
    ['description has no effect', {vhosts: [{name: 'a', description: 'x', metadata: {description: 'y'}}]}],
    ['value.vhost has no effect', {parameters: [policy]}],
    ['policies has no effect', {policies: []}],
    ['owner has no effect', {rabbit_version: '4.2.5', owner: 'a'}],
    ['limits has no effect', {rabbit_version: '4.2.5', vhosts: [{name: 'a', limits: {'max-queues': 1}}]}],
    ['"cluster_name" has no effect', {global_parameters: [{name: 'cluster_name', value: 'a'}]}],
  ])('warn that %s', async (note, definitions) => {
    expect((await load(definitions)).notes).toEqual([expect.stringContaining(note)])
  })

  it.each(['delayed-retry-type', 'delayed-retry-min', 'delayed-retry-max', 'consumer-disconnected-timeout'])(
    'include %s',
    async (key) => {
      await expect(load({policies: [{name: 'a', pattern: 'a', definition: {[key]: 'soon'}}]})).rejects.toThrow(key)
      await expect(load({queues: [{name: 'a', arguments: {[`x-${key}`]: 'soon'}}]})).rejects.toThrow(key)
    },
  )
})
