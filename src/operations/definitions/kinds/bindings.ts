import * as bindings from '../../../client/api/bindings/index.js'
import type {JsonObject} from '../../../lib/json.js'
import {itemSchema, type Kind, listAcrossVhosts} from './kind.js'
import {formatValue, toMap} from './values.js'

/** A binding has no name: all of its fields identify it. */
export const binding: Kind = {
  name: 'binding',
  plural: 'bindings',
  category: 'bindings',
  identity: ['vhost', 'source', 'destination_type', 'destination', 'routing_key', 'arguments'],
  access: 'management',
  title: ({source, destination}) => `${source} → ${destination}`,
  detail: ({routing_key, arguments: args}) => {
    const formattedArgs = Object.entries(toMap(args)).map(([name, value]) => `${name}: ${formatValue(value)}`)
    return [...(routing_key === '' ? [] : [String(routing_key)]), ...formattedArgs].join(', ')
  },
  schema: itemSchema(['source', 'destination'], {
    vhost: {$ref: '#/definitions/vhost'},
    source: {type: 'string', description: 'Source exchange'},
    destination: {type: 'string', description: 'Destination queue or exchange'},
    destination_type: {enum: ['queue', 'exchange'], default: 'queue'},
    routing_key: {type: 'string', default: ''},
    arguments: {$ref: '#/definitions/map'},
    properties_key: {type: 'string', description: 'Ignored'},
  }),
  normalize: ({vhost, source, destination_type = 'queue', destination, routing_key = '', arguments: args}) =>
    ({vhost, source, destination_type, destination, routing_key, arguments: toMap(args)}) as JsonObject,
  list: (client, vhosts) =>
    listAcrossVhosts(vhosts, async (vhost) => {
      const fields = ['source', 'destination', 'destination_type', 'routing_key', 'arguments']
      const liveBindings = await bindings.listDeclared(client, vhost, fields)
      return liveBindings.map((liveBinding) => binding.normalize({...liveBinding, vhost}))
    }),
  isBuiltIn: ({source}) => source === '',
  // MQTT and STOMP clients bind their queues to the `amq.*` exchanges.
  isExemptFromPrune: ({source}) => String(source).startsWith('amq.'),
  isImportable: true,
  create: (client, item) => bindings.create(client, item as bindings.BindingIdentity),
  remove: (client, item) => bindings.remove(client, item as bindings.BindingIdentity),
}
