import * as permissions from '../../../client/api/permissions/index.js'
import type {JsonObject} from '../../../lib/json.js'
import {itemSchema, type Kind, listAcrossVhosts} from './kind.js'
import {patternSchema} from './known_settings.js'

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
  list: (client, vhosts) => listAcrossVhosts(vhosts, (vhost) => permissions.listInVhost(client, vhost)),
  create: (client, item) => permissions.set(client, String(item.vhost), String(item.user), toPermissions(item)),
  update: (client, item) => permissions.set(client, String(item.vhost), String(item.user), toPermissions(item)),
  remove: (client, {vhost, user}) => permissions.clear(client, String(vhost), String(user)),
}
