import {type JsonObject, toCanonicalJson} from '../../../lib/json.js'
import {describeForeignUri} from '../../state/link_uris.js'
import {isInVhost, type Kind} from '../kinds/kind.js'
import type {DesiredItem, DesiredState} from './desired_state.js'
import {describeItem, quote} from './naming.js'

/** Returns the virtual host that an object is or belongs to, or `undefined` for users and global parameters. */
export const vhostOf = (kind: Kind, item: JsonObject) =>
  isInVhost(kind) ? item.vhost : kind.category === 'vhosts' ? item.name : undefined

/**
 * Lists the objects that `--vhost` forbids: those that do not belong to `vhost`, and shovels and federation upstreams
 * with an invalid URI or a local URI of another virtual host.
 *
 * @param mayBeUnresolved selects the objects that will not be applied, whose URIs may have unresolved references
 */
export function listOverreaches(
  {present, absent}: DesiredState,
  vhost: string,
  mayBeUnresolved: (desiredItem: DesiredItem) => boolean,
): {desiredItem: DesiredItem; problem: string}[] {
  const describeOverreach = (desiredItem: DesiredItem) => {
    const {kind, item} = desiredItem
    if (vhostOf(kind, item) !== vhost) return `it does not belong to vhost ${quote(vhost)}`
    const isUnresolved = mayBeUnresolved(desiredItem) && toCanonicalJson(item).includes('${')
    return isUnresolved ? undefined : describeForeignUri(item, vhost)
  }
  return [...present.values(), ...absent.values()].flatMap((desiredItem) => {
    const reason = describeOverreach(desiredItem)
    return reason ? {desiredItem, problem: `--vhost does not allow ${describeItem(desiredItem)}: ${reason}`} : []
  })
}
