import * as exchanges from '../../../client/api/exchanges/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {listExchangeProblems} from './arguments.ts'
import {type FindableKind, itemSchema, type Kind, listAcrossVhosts} from './kind.ts'
import {toMap} from './values.ts'

const exchangeFields = ['name', 'type', 'durable', 'auto_delete', 'internal', 'arguments']

/** Exchanges are immutable. The broker may accept a PUT with different arguments, but does not apply them. */
export const exchange: FindableKind = {
  name: 'exchange',
  plural: 'exchanges',
  category: 'exchanges',
  identity: ['vhost', 'name'],
  access: 'management',
  detail: ({type}) => String(type),
  schema: itemSchema(['name'], {
    vhost: {$ref: '#/definitions/vhost'},
    name: {type: 'string'},
    type: {type: 'string', default: 'direct', description: 'direct, fanout, topic, headers or a plugin type'},
    durable: {type: 'boolean', default: true},
    auto_delete: {type: 'boolean', default: false, description: 'Delete the exchange when its last binding is removed'},
    internal: {type: 'boolean', default: false, description: 'Accept messages only from other exchanges'},
    arguments: {$ref: '#/definitions/exchange_arguments'},
  }),
  normalize: ({
    vhost,
    name,
    type = 'direct',
    durable = true,
    auto_delete = false,
    internal = false,
    arguments: args,
  }) => ({
    vhost: vhost ?? '',
    name: name ?? '',
    type,
    durable,
    auto_delete,
    internal,
    arguments: toMap(args),
  }),
  list: (client, vhosts) =>
    listAcrossVhosts(vhosts, async (vhost) => {
      const liveExchanges = await exchanges.list(client, vhost, exchangeFields)
      return liveExchanges.map((liveExchange) => exchange.normalize({...liveExchange, vhost}))
    }),
  find: (client, item) => findWith(exchanges.find, client, item),
  isBuiltIn: ({name}) => name === '' || String(name).startsWith('amq.'),
  isExemptFromPrune: ({internal, auto_delete, arguments: args}) =>
    internal === true || auto_delete === true || 'x-internal-purpose' in toMap(args),
  listArgumentProblems: listExchangeProblems,
  findBlocker: (item) => listExchangeProblems(item)[0]?.message,
  isImportable: true,
  create: (client, {vhost, name, ...declaration}) =>
    exchanges.declare(client, String(vhost), String(name), declaration as exchanges.ExchangeDeclaration),
  remove: (client, {vhost, name}) => exchanges.remove(client, String(vhost), String(name)),
}

/** For `fetchItems`, if the caller has just found the virtual hosts: a missing exchange does not read its own again. */
export const knownVhostExchange: Kind = {...exchange, find: (...args) => findWith(exchanges.findInKnownVhost, ...args)}

async function findWith(find: typeof exchanges.find, client: HttpClient, {vhost, name}: JsonObject) {
  const liveExchange = await find(client, String(vhost), String(name))
  return liveExchange && exchange.normalize({...liveExchange, vhost: vhost ?? ''})
}
