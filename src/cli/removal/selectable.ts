import type {HttpClient} from '../../client/http/client.ts'
import {MissingPermission} from '../../client/http/missing_permission.ts'
import {listInAllVhosts, type VhostList} from '../lists/all_vhosts.ts'

/**
 * Lists the objects that a removal with --all-vhosts selects from, in batches. Each has a `vhost` field.
 *
 * @param noun the objects in the plural, for the error
 * @throws MissingPermission (77) if the selection would omit a virtual host that the user can see to exist
 */
export function listSelectable<R extends object>(
  client: HttpClient,
  noun: string,
  listing: Omit<VhostList<R>, 'onOmitted'>,
): AsyncGenerator<R[]> {
  const onOmitted = ([vhost]: string[]) => {
    if (vhost !== undefined)
      throw new MissingPermission(
        client.url,
        vhost,
        `the user cannot see the ${noun} of vhost '${vhost}': leave it out with --where 'vhost!=NAME'.`,
      )
  }
  return listInAllVhosts(client, {...listing, onOmitted})
}
