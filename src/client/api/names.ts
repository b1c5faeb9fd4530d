import {type HttpClient, path} from '../http/client.js'
import {startingWith} from './byte_pattern.js'
import {noStatistics} from './statistics.js'

/** Kinds of objects, named as in the API. */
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
  | 'users'
  | 'vhosts'

interface Named {
  name: string
  type?: string
}

/** How many names are asked for where the API has pages. */
export const mostNames = 500

/** Lists the names of objects that start with a prefix, without any statistics. */
export async function listNames(client: HttpClient, kind: NameKind, vhost: string, prefix: string): Promise<string[]> {
  const found = await ask(client, kind, vhost, prefix)
  const isWanted = ({name, type}: Named) => name.startsWith(prefix) && (kind !== 'streams' || type === 'stream')
  return found.filter(isWanted).map(({name}) => name)
}

function ask(client: HttpClient, kind: NameKind, vhost: string, prefix: string): Promise<Named[]> {
  const list = (where: string) => client.list<Named>(where, {columns: 'name'}, {name: 'string'})
  switch (kind) {
    case 'connections':
      return askPage(client, '/connections', prefix)
    case 'exchanges':
      return askPage(client, path`/exchanges/${vhost}`, prefix)
    case 'queues':
    case 'streams':
      return askPage(client, path`/queues/${vhost}`, prefix)
    case 'policies':
      return list(path`/policies/${vhost}`)
    case 'operator-policies':
      return list(path`/operator-policies/${vhost}`)
    case 'shovels':
      return list(path`/parameters/shovel/${vhost}`)
    default:
      return list(`/${kind}`)
  }
}

async function askPage(client: HttpClient, where: string, prefix: string): Promise<Named[]> {
  const {items} = await client.get<{items: Named[]}>(
    where,
    {
      page: '1',
      page_size: `${mostNames}`,
      // The broker ignores case here.
      ...(prefix !== '' && {name: startingWith(prefix), use_regex: 'true'}),
      ...noStatistics,
      columns: 'name,type',
    },
    {},
  )
  return items
}
