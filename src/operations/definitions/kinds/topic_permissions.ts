import * as permissions from '../../../client/api/permissions.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {type Kind, listAcrossVhosts} from './kind.js'
import {patternSchema} from './known_settings.js'

const pattern = {...patternSchema, description: 'A regular expression for routing keys'}

export const topicPermission: Kind = {
  name: 'topic permission',
  plural: 'topic_permissions',
  category: 'topic_permissions',
  identity: ['vhost', 'user', 'exchange'],
  access: 'administrator',
  title: ({user, exchange}) => `${user} on ${exchange}`,
  schema: {
    type: 'object',
    required: ['user', 'exchange', 'write', 'read'],
    additionalProperties: false,
    properties: {
      vhost: {$ref: '#/definitions/vhost'},
      user: {type: 'string'},
      exchange: {type: 'string'},
      write: pattern,
      read: pattern,
    },
  },
  normalize: ({vhost, user, exchange, write, read}) => ({vhost, user, exchange, write, read}) as JsonObject,
  list: (client, vhosts) =>
    listAcrossVhosts(vhosts, (vhost) => permissions.listTopicsInVhost(client, vhost)) as unknown as Promise<
      JsonObject[]
    >,
  create: set,
  update: set,
  remove: (client, {vhost, user, exchange}) =>
    permissions.clearTopics(client, String(vhost), String(user), String(exchange)),
}

function set(client: HttpClient, {vhost, user, ...permission}: JsonObject): Promise<void> {
  return permissions.setTopic(
    client,
    String(vhost),
    String(user),
    permission as unknown as permissions.TopicPermissions,
  )
}
