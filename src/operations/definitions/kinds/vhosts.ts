import * as session from '../../../client/api/session.js'
import {isAtLeast} from '../../../client/api/versions.js'
import * as vhosts from '../../../client/api/vhosts.js'
import type {Json, JsonObject} from '../../../lib/json.js'
import type {Kind} from './kind.js'
import {defined} from './values.js'

const members = {
  description: {type: 'string'},
  tags: {$ref: '#/definitions/tags'},
  default_queue_type: {type: 'string', description: 'classic, quorum or stream'},
  protected_from_deletion: {type: 'boolean', default: false, description: 'From RabbitMQ 4.0.6 on'},
}

/** Members that a file leaves out stay as they are. Up to 4.0 exports have them beside the name, later in `metadata`. */
export const vhost: Kind = {
  name: 'vhost',
  plural: 'vhosts',
  category: 'vhosts',
  identity: ['name'],
  access: 'administrator',
  schema: {
    type: 'object',
    required: ['name'],
    additionalProperties: false,
    properties: {
      name: {type: 'string', minLength: 1},
      ...members,
      metadata: {type: 'object', properties: members, description: 'The same members, as exports have them'},
      limits: {description: 'Ignored, as by RabbitMQ: a parameter vhost-limits sets them'},
    },
  },
  normalise({name, metadata, ...beside}) {
    const all = {...beside, ...(metadata as JsonObject)}
    const {description, tags, default_queue_type: type, protected_from_deletion} = all
    return defined({
      name,
      description,
      tags: tags === undefined ? undefined : session.parseTags(tags as string).toSorted(),
      default_queue_type: type && type !== 'undefined' ? type : undefined,
      protected_from_deletion,
    })
  },
  async list(client) {
    const members = ['name', 'description', 'tags', 'default_queue_type', 'metadata', 'protected_from_deletion']
    const all = (await vhosts.list(client, members)) as unknown as JsonObject[]
    return all.map((each) => ({description: '', tags: [], protected_from_deletion: false, ...vhost.normalise(each)}))
  },
  align: ({default_queue_type: type, ...wanted}, live) =>
    type === undefined || isSameType(type, live) ? wanted : {...wanted, default_queue_type: type},
  isSpared: ({name, protected_from_deletion}) => name === '/' || protected_from_deletion === true,
  objection({protected_from_deletion, default_queue_type: type}, live, release) {
    if (protected_from_deletion === true && !isAtLeast(release, '4.0.6'))
      return `RabbitMQ ${release} cannot protect a virtual host from deletion`
    if (live && type !== undefined && !isSameType(type, live) && !isAtLeast(release, '3.11.17'))
      return `RabbitMQ ${release} cannot change the default queue type of a virtual host`
    return undefined
  },
  async create(client, {name, description = '', tags = [], default_queue_type: type, protected_from_deletion}) {
    await vhosts.create(client, String(name), {
      description: String(description),
      tags: tags as string[],
      ...(type !== undefined && {default_queue_type: String(type)}),
    })
    if (protected_from_deletion === true) await vhosts.protect(client, String(name), true)
  },
  async update(client, {name, protected_from_deletion: isProtected, ...change}, live) {
    const protection = isProtected === live.protected_from_deletion ? undefined : (isProtected as boolean | undefined)
    const {default_queue_type: type, ...rest} = change
    const members = type === undefined || isSameType(type, live) ? rest : change
    await vhosts.updateMetadata(client, String(name), members as vhosts.VhostChange, protection)
  },
  remove: (client, {name}) => vhosts.remove(client, String(name)),
}

/** Releases that name no default queue type mean classic queues. */
const isSameType = (type: Json, {default_queue_type: present = 'classic'}: JsonObject) => type === present
