import {listBySource} from '../../client/api/bindings/index.js'
import {listNamedVhosts} from '../../client/api/lookup.js'
import * as vhosts from '../../client/api/vhosts/index.js'
import type {HttpClient} from '../../client/http/client.js'
import {mapConcurrently} from '../../lib/parallel.js'
import {traceExchange} from '../messages/trace/sources.js'
import {findIfVisible} from './snapshot.js'

/**
 * Lists the virtual hosts in which the serving node traces messages for nobody: `GET /api/vhosts[/{vhost}]`, and the
 * bindings of the firehose wherever tracing is on. It may include those in which the user has no permissions.
 */
export async function listIdlyTracedVhosts(client: HttpClient, vhost: string | undefined): Promise<string[]> {
  const fields = ['name', 'tracing']
  const listed = await (vhost === undefined ? vhosts.list(client, fields) : listNamedVhosts(client, [vhost], fields))
  const idle = await mapConcurrently(
    listed.filter(({tracing}) => tracing),
    async ({name}) => {
      const bindings = await findIfVisible('bindings', listBySource(client, name, traceExchange), [])
      return bindings?.length === 0 ? [name] : []
    },
  )
  return idle.flat()
}
