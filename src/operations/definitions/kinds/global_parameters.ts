import * as parameters from '../../../client/api/parameters.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {isObject, type Json, type JsonObject} from '../../../lib/json.ts'
import type {Kind} from './kind.ts'
import {itemSchema} from './kind.ts'
import {fromPairs} from './values.ts'

/** Global parameters that identify the cluster or record the definitions that it imported at boot. */
const builtInNames = new Set(['internal_cluster_id', 'cluster_name', 'cluster_tags', 'imported_definition_hash_value'])

export const globalParameter: Kind = {
  name: 'global parameter',
  plural: 'global_parameters',
  category: 'global_parameters',
  identity: ['name'],
  access: 'administrator',
  schema: itemSchema(['name', 'value'], {name: {type: 'string', minLength: 1}, value: {description: 'Any JSON'}}),
  normalize: ({name, value}) => ({name, value}) as JsonObject,
  // rabbitmqctl 3.x exports a map as a list of pairs.
  align: (desired, live) => (isObject(live.value) ? {...desired, value: fromPairs(desired.value as Json)} : desired),
  list: async (client) =>
    (await parameters.listGlobal(client)).map((liveParameter) => globalParameter.normalize({...liveParameter})),
  isBuiltIn: ({name}) => builtInNames.has(String(name)),
  create: set,
  update: set,
  remove: (client, {name}) => parameters.clearGlobal(client, String(name)),
}

function set(client: HttpClient, item: JsonObject): Promise<unknown> {
  return parameters.setGlobal(client, item as parameters.GlobalParameter)
}
