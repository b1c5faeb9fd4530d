import * as bindings from '../../../client/api/bindings.js'
import type {JsonObject} from '../../../lib/json.js'
import {type Kind, listEach} from './kind.js'
import {textOf, toMap} from './values.js'

/** A binding has no name: it is told from others by all that it has. */
export const binding: Kind = {
  name: 'binding',
  plural: 'bindings',
  category: 'bindings',
  identity: ['vhost', 'source', 'destination_type', 'destination', 'routing_key', 'arguments'],
  access: 'management',
  title: ({source, destination}) => `${source} → ${destination}`,
  detail: ({routing_key, arguments: more}) => {
    const all = Object.entries(toMap(more)).map(([name, value]) => `${name}: ${textOf(value)}`)
    return [...(routing_key === '' ? [] : [String(routing_key)]), ...all].join(', ')
  },
  schema: {
    type: 'object',
    required: ['source', 'destination'],
    additionalProperties: false,
    properties: {
      vhost: {$ref: '#/definitions/vhost'},
      source: {type: 'string', description: 'An exchange'},
      destination: {type: 'string', description: 'A queue, or another exchange'},
      destination_type: {enum: ['queue', 'exchange'], default: 'queue'},
      routing_key: {type: 'string', default: ''},
      arguments: {$ref: '#/definitions/map'},
      properties_key: {type: 'string', description: 'Ignored'},
    },
  },
  normalise: ({vhost, source, destination_type = 'queue', destination, routing_key = '', arguments: more}) =>
    ({vhost, source, destination_type, destination, routing_key, arguments: toMap(more)}) as JsonObject,
  list: (client, vhosts) =>
    listEach(vhosts, async (vhost) => {
      const members = ['source', 'destination', 'destination_type', 'routing_key', 'arguments']
      const all = await bindings.listDeclared(client, vhost, members)
      return all.map((each) => binding.normalise({...(each as unknown as JsonObject), vhost}))
    }),
  isBuiltIn: ({source}) => source === '',
  // Clients of MQTT and STOMP bind their queues to these.
  isSpared: ({source}) => String(source).startsWith('amq.'),
  isImported: true,
  create: (client, item) => bindings.create(client, item as unknown as bindings.Identity),
  remove: (client, item) => bindings.remove(client, item as unknown as bindings.Identity),
}
