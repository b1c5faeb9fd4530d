import {toPrefixPattern} from '../../model/byte_pattern.ts'
import type {HttpClient} from '../http/client.ts'
import {path} from '../http/path.ts'
import {noStatistics} from './statistics.ts'

export type NameKind =
  | 'connections'
  | 'exchanges'
  | 'feature-flags'
  | 'global-parameters'
  | 'nodes'
  | 'operator-policies'
  | 'policies'
  | 'queues'
  | 'shovels'
  | 'streams'
  | 'upstreams'
  | 'users'
  | 'vhosts'

interface NamedObject {
  name: string
  type?: string
}

const namePageSize = 500

/**
 * Lists the names that start with a prefix: `GET /api/{kind}[/{vhost}]` or `GET /api/parameters/{component}/{vhost}`.
 * Connections, exchanges and queues are limited to one page, and streams are selected from that page of queues.
 */
export async function listNames(client: HttpClient, kind: NameKind, vhost: string, prefix: string): Promise<string[]> {
  const objects = await fetchObjects(client, kind, vhost, prefix)
  const isMatch = ({name, type}: NamedObject) => name.startsWith(prefix) && (kind !== 'streams' || type === 'stream')
  return objects.filter(isMatch).map(({name}) => name)
}

function fetchObjects(client: HttpClient, kind: NameKind, vhost: string, prefix: string): Promise<NamedObject[]> {
  const list = (requestPath: string) => client.list<NamedObject>(requestPath, {columns: 'name'}, {name: 'string'})
  switch (kind) {
    case 'connections':
      return fetchFirstPage(client, '/connections', prefix)
    case 'exchanges':
      return fetchFirstPage(client, path`/exchanges/${vhost}`, prefix)
    case 'queues':
    case 'streams':
      return fetchFirstPage(client, path`/queues/${vhost}`, prefix)
    case 'policies':
    case 'operator-policies':
      return list(path`/${kind}/${vhost}`)
    case 'shovels':
      return list(path`/parameters/shovel/${vhost}`)
    case 'upstreams':
      return list(path`/parameters/federation-upstream/${vhost}`)
    default:
      return list(`/${kind}`)
  }
}

async function fetchFirstPage(client: HttpClient, requestPath: string, prefix: string): Promise<NamedObject[]> {
  // The broker's filter is case-insensitive.
  const filter = prefix !== '' && {name: toPrefixPattern(prefix), use_regex: 'true'}
  const query = {page: '1', page_size: `${namePageSize}`, ...filter, ...noStatistics, columns: 'name,type'}
  return (await client.get<{items: NamedObject[]}>(requestPath, query)).items
}
