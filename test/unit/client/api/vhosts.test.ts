import {describe, expect, it} from 'vitest'
import * as vhosts from '../../../../src/client/api/vhosts/index.ts'
import {brokerHeaders, useConnections} from '../../../helpers/connections.ts'

const {servers, open} = useConnections()

/** Lists the virtual hosts of a broker that responds with the items that `respond` returns for the requested columns. */
async function list(fields: string[], respond: (columns: string[]) => unknown[]) {
  const port = await servers.http(({url = ''}, response) => {
    const columns = new URL(url, 'http://localhost').searchParams.get('columns')?.split(',') ?? []
    response.writeHead(200, brokerHeaders).end(JSON.stringify(respond(columns)))
  })
  return vhosts.list(await open(`http://127.0.0.1:${port}`), fields)
}

const defaults = {metadata: {default_queue_type: 'classic'}, default_queue_type: 'classic'}

describe('the listing of virtual hosts', () => {
  it.each([
    ['3.10.8', []],
    ['4.2.5', defaults],
  ])('omits one that was deleted during the request on %s', async (_, deleted) => {
    expect(await list(['name'], () => [deleted, {name: 'orders'}])).toEqual([{name: 'orders'}])
  })

  it('includes one whose name the caller does not need', async () => {
    const respond = (columns: string[]) => [{...defaults, ...(columns.includes('name') && {name: 'orders'})}]
    expect(await list(['default_queue_type'], respond)).toMatchObject([defaults])
  })

  it.each([{}, null, {...defaults, tracing: false}])('rejects any other item without a name: %j', async (item) => {
    await expect(list(['name'], () => [item])).rejects.toThrow('unexpected JSON')
  })
})
