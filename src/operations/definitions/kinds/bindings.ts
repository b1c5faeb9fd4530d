import * as bindings from '../../../client/api/bindings/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {withNullsAsText} from '../../../client/table_values.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {bindingFields} from '../../../model/routing.ts'
import {createWithoutImport} from '../../state/topic_bindings.ts'
import {itemKeyOf, itemSchema, type Kind, listAcrossVhosts} from './kind.ts'
import {formatFieldValue, toMap} from './values.ts'

/** A binding has no name: all of its fields identify it. */
export const binding: Kind = {
  name: 'binding',
  plural: 'bindings',
  category: 'bindings',
  identity: ['vhost', 'source', 'destination_type', 'destination', 'routing_key', 'arguments'],
  access: 'management',
  title: ({source, destination}) => `${source} → ${destination}`,
  detail: ({routing_key, arguments: args}) => {
    const formattedArgs = Object.entries(toMap(args)).map(([name, value]) => `${name}: ${formatFieldValue(value)}`)
    return [...(routing_key === '' ? [] : [String(routing_key)]), ...formattedArgs].join(', ')
  },
  schema: itemSchema(['source', 'destination'], {
    vhost: {$ref: '#/definitions/vhost'},
    source: {type: 'string', description: 'Source exchange'},
    destination: {type: 'string', description: 'Destination queue or exchange'},
    destination_type: {enum: ['queue', 'exchange'], default: 'queue'},
    routing_key: {type: ['string', 'null'], default: ''},
    arguments: {$ref: '#/definitions/binding_arguments'},
    properties_key: {type: 'string', description: 'Ignored'},
  }),
  normalize: ({vhost, source, destination_type = 'queue', destination, routing_key, arguments: args}) =>
    ({
      vhost,
      source,
      destination_type,
      destination,
      routing_key: routing_key ?? '',
      arguments: toMap(args),
    }) as JsonObject,
  list: (client, vhosts) => listAcrossVhosts(vhosts, (vhost) => listWith(bindings.listDeclared, client, vhost)),
  listAll: (client, vhosts) => listAcrossVhosts(vhosts, (vhost) => listWith(bindings.list, client, vhost)),
  async find(client, item) {
    const liveBindings = await bindings.listBetween(client, item as bindings.BindingIdentity)
    const liveItems = liveBindings.map((each) => binding.normalize({...each, vhost: item.vhost ?? ''}))
    const isSame = (each: JsonObject) => itemKeyOf(binding, each) === itemKeyOf(binding, item)
    // An export has text for a null argument.
    return liveItems.find(isSame) ?? liveItems.find((each) => isSame(withNullsAsText(each)))
  },
  isBuiltIn: ({source}) => source === '',
  // MQTT and STOMP clients bind their queues to the `amq.*` exchanges.
  isExemptFromPrune: ({source}) => String(source).startsWith('amq.'),
  isImportable: true,
  create: (client, item) => createWithoutImport(client, item as bindings.BindingIdentity),
  remove: (client, item) => bindings.remove(client, item as bindings.BindingIdentity),
}

async function listWith(list: typeof bindings.listDeclared, client: HttpClient, vhost: string): Promise<JsonObject[]> {
  const liveBindings = await list(client, vhost, bindingFields)
  return liveBindings.filter(({source}) => source !== '').map((each) => binding.normalize({...each, vhost}))
}
