import {listNamedVhosts} from '../../../client/api/lookup.ts'
import * as session from '../../../client/api/session/index.ts'
import * as vhosts from '../../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {isSameJson, type Json, type JsonObject, omitUndefined} from '../../../lib/json.ts'
import {listVhostFeatures} from '../../../model/required_features.ts'
import {itemSchema, type Kind} from './kind.ts'
import {describeMistakenType} from './known_settings.ts'

const vhostFields = ['name', 'description', 'tags', 'default_queue_type', 'metadata', 'protected_from_deletion']

const metadataSchemas = {
  description: {type: ['string', 'null']},
  tags: {$ref: '#/definitions/tags'},
  default_queue_type: {type: 'string', description: 'classic, quorum or stream'},
  protected_from_deletion: {type: 'boolean', default: false, description: 'From RabbitMQ 4.0.6 on'},
}

/**
 * Defines how `apply` validates, reads and changes virtual hosts. Fields that a file omits are left unchanged. Exports have
 * fields such as `description` and `tags` at the top level up to RabbitMQ 4.0, and in `metadata` in later versions.
 */
export const vhost: Kind = {
  name: 'vhost',
  plural: 'vhosts',
  category: 'vhosts',
  identity: ['name'],
  access: 'administrator',
  schema: itemSchema(['name'], {
    name: {type: 'string', minLength: 1},
    ...metadataSchemas,
    metadata: {
      type: 'object',
      properties: metadataSchemas,
      description: 'The same fields, nested as in exported definitions',
    },
    limits: {description: 'Ignored, as in RabbitMQ: use a vhost-limits parameter instead'},
  }),
  normalize({name, metadata, ...topLevelFields}) {
    const fields = {...topLevelFields, ...(metadata as JsonObject)}
    const {description, tags, default_queue_type: type, protected_from_deletion} = fields
    return omitUndefined({
      name,
      description: description ?? undefined,
      tags: tags === undefined ? undefined : session.parseTags(tags as string).toSorted(),
      default_queue_type: type && type !== 'undefined' ? type : undefined,
      protected_from_deletion,
    })
  },
  list: async (client) => (await vhosts.list(client, vhostFields)).map(toLiveItem),
  find: async (client, {name}) => (await fetchVhostItems(client, [String(name)]))[0],
  align: ({default_queue_type: type, ...desired}, live) =>
    type === undefined || matchesDefaultType(type, live) ? desired : {...desired, default_queue_type: type},
  isExemptFromPrune: ({name, protected_from_deletion}) => name === '/' || protected_from_deletion === true,
  findBlocker: ({default_queue_type: type}, live) =>
    type === live?.default_queue_type ? undefined : describeMistakenType(type),
  findRemovalBlocker: ({protected_from_deletion: isProtected}) =>
    isProtected
      ? 'the virtual host is protected from deletion: first use disable_vhost_deletion_protection'
      : undefined,
  listFeatures: (item, live) =>
    live ? listVhostFeatures(pickChangedFields(item, live), 'update') : listVhostFeatures(item, 'create'),
  async create(client, item, keepsGrant) {
    const {name, description = '', tags = [], default_queue_type: type, protected_from_deletion} = item
    const metadata = {
      description: String(description),
      tags: tags as string[],
      ...(type !== undefined && {default_queue_type: String(type)}),
    }
    await vhosts.create(client, String(name), metadata, keepsGrant)
    if (protected_from_deletion === true) await vhosts.setDeletionProtection(client, String(name), true)
  },
  async update(client, item, live) {
    const {protected_from_deletion: isProtected, ...change} = pickChangedFields(item, live)
    await vhosts.updateMetadata(client, String(item.name), change, isProtected as boolean | undefined)
  },
  remove: (client, {name}) => vhosts.remove(client, String(name)),
}

/** An import stores any value as a description or as the protection. */
function toLiveItem(liveVhost: vhosts.Vhost): JsonObject {
  const {description = '', protected_from_deletion: isProtected, ...fields} = vhost.normalize(liveVhost)
  return {description: String(description), tags: [], protected_from_deletion: isProtected === true, ...fields}
}

/** Fetches the named virtual hosts, normalised for comparison with a file. Names that do not exist are omitted. */
export const fetchVhostItems = async (client: HttpClient, names: readonly string[]): Promise<JsonObject[]> =>
  (await listNamedVhosts(client, names, vhostFields)).map(toLiveItem)

const matchesDefaultType = (type: Json, {default_queue_type: liveType = 'classic'}: JsonObject) => type === liveType

function pickChangedFields(item: JsonObject, live: JsonObject): JsonObject {
  const isChanged = ([field, value]: [string, Json]) =>
    field === 'default_queue_type' ? !matchesDefaultType(value, live) : !isSameJson(value, live[field])
  return Object.fromEntries(Object.entries(item).filter(isChanged))
}
