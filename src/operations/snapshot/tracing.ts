import {listBySource} from '../../client/api/bindings/index.ts'
import {listNamedVhosts} from '../../client/api/lookup.ts'
import * as vhosts from '../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {traceExchange} from '../messages/trace/sources.ts'
import {findIfVisible} from './snapshot.ts'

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
