import * as permissions from '../../../client/api/permissions/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {itemSchema, type Kind, listAcrossVhosts} from './kind.js'
import {patternSchema} from './known_settings.js'

const pattern = {...patternSchema, description: 'A regular expression for routing keys'}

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
    write: pattern,
    read: pattern,
  }),
  normalize: ({vhost, user, exchange, write, read}) => ({vhost, user, exchange, write, read}) as JsonObject,
  async list(client, vhosts) {
    const grants = await listAcrossVhosts(vhosts, (vhost) => permissions.listTopicsInVhost(client, vhost))
    return grants
  },
  create: set,
  update: set,
  remove: (client, {vhost, user, exchange}) =>
    permissions.clearTopics(client, String(vhost), String(user), String(exchange)),
}

function set(client: HttpClient, {vhost, user, ...grant}: JsonObject): Promise<void> {
  return permissions.setTopic(client, String(vhost), String(user), grant as permissions.TopicPermissions)
}
