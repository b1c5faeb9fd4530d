import * as permissions from '../../../client/api/permissions/index.ts'
import {findLasting, omitTemporary} from '../../../client/api/permissions/marker.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {itemSchema, type Kind, listAcrossVhosts} from './kind.ts'
import {patternSchema} from './known_settings.ts'

const pattern = {...patternSchema, description: 'A regular expression; an empty one denies everything'}

const toPermissions = ({configure, write, read}: JsonObject) => ({configure, write, read}) as permissions.Permissions

export const permission: Kind = {
  name: 'permission',
  plural: 'permissions',
  category: 'permissions',
  identity: ['vhost', 'user'],
  access: 'administrator',
  title: ({user}) => String(user),
  schema: itemSchema(['user', 'configure', 'write', 'read'], {
    vhost: {$ref: '#/definitions/vhost'},
    user: {type: 'string'},
    configure: pattern,
    write: pattern,
    read: pattern,
  }),
  normalize: ({vhost, user, configure, write, read}) => ({vhost, user, configure, write, read}) as JsonObject,
  list: (client, vhosts) =>
    listAcrossVhosts(vhosts, (vhost) => permissions.listInVhost(client, vhost).then(omitTemporary)),
  listAll: (client) => permissions.list(client).then(omitTemporary),
  find: (client, {vhost, user}) => findLasting(client, String(vhost), String(user)),
  create: (client, item) => permissions.set(client, String(item.vhost), String(item.user), toPermissions(item)),
  update: (client, item) => permissions.set(client, String(item.vhost), String(item.user), toPermissions(item)),
  remove: (client, {vhost, user}) => permissions.clear(client, String(vhost), String(user)),
}

const keyPattern = {...patternSchema, description: 'A regular expression for routing keys'}

export const topicPermission: Kind = {
  name: 'topic permission',
  plural: 'topic_permissions',
  category: 'topic_permissions',
  identity: ['vhost', 'user', 'exchange'],
  access: 'administrator',
  title: ({user, exchange}) => `${user} on ${exchange}`,
  schema: itemSchema(['user', 'exchange', 'write', 'read'], {
    vhost: {$ref: '#/definitions/vhost'},
    user: {type: 'string'},
    exchange: {type: 'string'},
    write: keyPattern,
    read: keyPattern,
  }),
  normalize: ({vhost, user, exchange, write, read}) => ({vhost, user, exchange, write, read}) as JsonObject,
  list: (client, vhosts) => listAcrossVhosts(vhosts, (vhost) => permissions.listTopicsInVhost(client, vhost)),
  listAll: permissions.listTopics,
  create: setTopic,
  update: setTopic,
  remove: (client, {vhost, user, exchange}) =>
    permissions.clearTopics(client, String(vhost), String(user), String(exchange)),
}

function setTopic(client: HttpClient, {vhost, user, ...grant}: JsonObject): Promise<void> {
  return permissions.setTopic(client, String(vhost), String(user), grant as permissions.TopicPermissions)
}
