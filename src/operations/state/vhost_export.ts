import {getItems, mapItems, vhostCategories} from '../../client/api/definitions/items.js'
import {listUris, parseUri} from '../../lib/amqp_uri.js'
import {ToolError} from '../../lib/errors.js'
import type {JsonObject} from '../../lib/json.js'

/**
 * Renames the only virtual host of an export to `vhost`.
 *
 * @returns `undefined` unless the definitions list exactly one other virtual host, and have no objects elsewhere
 * @throws ToolError (65) if a shovel's URI names the old virtual host, whose messages the copy might then move
 */
export function renameOnlyVhost(definitions: JsonObject, vhost: string): JsonObject | undefined {
  const [old, ...others] = getItems(definitions, 'vhosts')
  const items = vhostCategories.flatMap((category) => getItems(definitions, category))
  if (!old || old.name === vhost || others.length > 0 || items.some((item) => item.vhost !== old.name)) return undefined
  for (const {component, name, value} of items)
    if (component === 'shovel' && listUris(value).some(({uri}) => parseUri(uri)?.vhost === old.name))
      throw new ToolError(
        `the shovel ${JSON.stringify(name)} would still use vhost ${JSON.stringify(old.name)}: change its URIs, or remove it from the file.`,
        'dataError',
      )
  const maps = vhostCategories.map((category) => [category, (item: JsonObject) => ({...item, vhost})])
  return {...mapItems(definitions, Object.fromEntries(maps)), vhosts: [{...old, name: vhost}]}
}
