import {describe, expect, it} from 'vitest'
import {brokerHeaders, useConnections} from '../../../helpers/connections.ts'

const {servers, open} = useConnections()

/** Opens a client whose broker fails the first requests with 500, and then lists one object. */
async function openFailing(failureCount: number, retries = 2, body = '') {
  let requestCount = 0
  const port = await servers.http(({url}, response) => {
    const items = [{name: 'a'}]
    const isFailure = requestCount++ < failureCount
    response
      .writeHead(isFailure ? 500 : 200, brokerHeaders)
      .end(isFailure ? body : JSON.stringify(url?.includes('page=') ? {items} : items))
  })
  return open(`http://127.0.0.1:${port}`, {retries})
}

describe('a listing', () => {
  it.each(['/queues', '/queues/orders', '/bindings/orders', '/channels', '/users'])(
    'is retried after an empty 500: %s',
    async (path) => {
      expect(await (await openFailing(1)).list(path)).toEqual([{name: 'a'}])
    },
  )

  it('is retried if it is paginated, as often as --retries allows', async () => {
    expect(await (await openFailing(2)).get('/queues/orders', {page: '1'})).toEqual({items: [{name: 'a'}]})
  })

  it.each([
    ['the last retry', () => openFailing(2, 1)],
    ['--retries 0', () => openFailing(1, 0)],
    ['a 500 with a reason', () => openFailing(1, 2, '{"error":"internal","reason":"boom"}')],
  ])('fails after %s', async (_, openClient) => {
    await expect((await openClient()).list('/queues')).rejects.toMatchObject({status: 500})
  })
})
