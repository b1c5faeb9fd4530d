import {type JsonObject, toCanonicalJson} from '../../../lib/json.ts'
import {describeForeignUri, describeStaleUri} from '../../state/link_uris.ts'
import {isInVhost, type Kind} from '../kinds/kind.ts'
import type {DesiredItem, DesiredState} from './desired_state.ts'
import {describeItem, quote} from './naming.ts'

/** Returns the virtual host that an object is or belongs to, or `undefined` for users and global parameters. */
export const vhostOf = (kind: Kind, item: JsonObject) =>
  isInVhost(kind) ? item.vhost : kind.category === 'vhosts' ? item.name : undefined

/**
 * Lists the objects that `--vhost` forbids: those that do not belong to `vhost`, and shovels and federation upstreams
 * with an invalid URI or a local URI of another virtual host, or that are copies and still use the original.
 *
 * @param isSelected whether `--only` selects an object. The URIs of the others may have unresolved references.
 */
export function listOverreaches(
  {present, absent}: DesiredState,
  vhost: string,
  isSelected: (kind: Kind, item: JsonObject) => boolean,
  isValidationOnly: boolean,
): {desiredItem: DesiredItem; problem: string}[] {
  const describeOverreach = (desiredItem: DesiredItem) => {
    const {kind, item} = desiredItem
    if (vhostOf(kind, item) !== vhost) return `it does not belong to vhost ${quote(vhost)}`
    const mayBeUnresolved = isValidationOnly || !isSelected(kind, item)
    if (mayBeUnresolved && toCanonicalJson(item).includes('${')) return undefined
    const stale = isSelected(kind, item) ? describeStaleUri(item, vhost, desiredItem.originalVhost) : undefined
    return stale ?? describeForeignUri(item, vhost)
  }
  return [...present.values(), ...absent.values()].flatMap((desiredItem) => {
    const reason = describeOverreach(desiredItem)
    return reason ? {desiredItem, problem: `--vhost does not allow ${describeItem(desiredItem)}: ${reason}`} : []
  })
}
