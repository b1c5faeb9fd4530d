import {getItems, mapItems, vhostCategories} from '../../client/api/definitions/items.ts'
import type {JsonObject} from '../../lib/json.ts'

/**
 * Renames the only virtual host of an export to `vhost`, and keeps its old name in `original_vhost_name`, as RabbitMQ does.
 *
 * @returns `undefined` unless the definitions list exactly one other virtual host, and have no objects elsewhere
 */
export function renameOnlyVhost(definitions: JsonObject, vhost: string): JsonObject | undefined {
  const [old, ...others] = getItems(definitions, 'vhosts')
  const items = vhostCategories.flatMap((category) => getItems(definitions, category))
  if (!old || old.name === vhost || others.length > 0 || items.some((item) => item.vhost !== old.name)) return undefined
  const maps = vhostCategories.map((category) => [category, (item: JsonObject) => ({...item, vhost})])
  return {
    ...mapItems(definitions, Object.fromEntries(maps)),
    vhosts: [{...old, name: vhost}],
    original_vhost_name: String(old.name),
  }
}
