import * as exchanges from '../../../client/api/exchanges.js'
import {type FindableKind, listEach} from './kind.js'
import {toMap} from './values.js'

/** The broker cannot change an exchange. It takes a PUT with other arguments, and ignores them. */
export const exchange: FindableKind = {
  name: 'exchange',
  plural: 'exchanges',
  category: 'exchanges',
  identity: ['vhost', 'name'],
  access: 'management',
  detail: ({type}) => String(type),
  schema: {
    type: 'object',
    required: ['name'],
    additionalProperties: false,
    properties: {
      vhost: {$ref: '#/definitions/vhost'},
      name: {type: 'string'},
      type: {type: 'string', default: 'direct', description: 'direct, fanout, topic, headers or that of a plugin'},
      durable: {type: 'boolean', default: true},
      auto_delete: {type: 'boolean', default: false, description: 'Delete it when its last binding is gone'},
      internal: {type: 'boolean', default: false, description: 'Take messages only from other exchanges'},
      arguments: {$ref: '#/definitions/exchange_arguments'},
    },
  },
  // 3.10 says `undefined` of an exchange that it has imported without `auto_delete`.
  normalise: ({
    vhost,
    name,
    type = 'direct',
    durable = true,
    auto_delete = false,
    internal = false,
    arguments: more,
  }) => ({
    vhost: vhost ?? '',
    name: name ?? '',
    type,
    durable,
    auto_delete: auto_delete === 'undefined' ? false : auto_delete,
    internal,
    arguments: toMap(more),
  }),
  list: (client, vhosts) =>
    listEach(vhosts, async (vhost) => {
      const all = await exchanges.list(client, vhost, [
        'name',
        'type',
        'durable',
        'auto_delete',
        'internal',
        'arguments',
      ])
      return all.map((each) => exchange.normalise({...each, vhost}))
    }),
  async find(client, {vhost, name}) {
    const found = await exchanges.find(client, String(vhost), String(name))
    return found && exchange.normalise({...found, vhost: vhost ?? ''})
  },
  isBuiltIn: ({name}) => name === '' || String(name).startsWith('amq.'),
  isSpared: ({internal, auto_delete}) => internal === true || auto_delete === true,
  isImported: true,
  create: (client, {vhost, name, ...members}) =>
    exchanges.declare(client, String(vhost), String(name), members as unknown as exchanges.Declaration),
  remove: (client, {vhost, name}) => exchanges.remove(client, String(vhost), String(name)),
}
