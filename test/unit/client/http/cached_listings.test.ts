import {describe, expect, it} from 'vitest'
import {brokerHeaders, useConnections} from '../../../helpers/connections.js'

const {servers, open} = useConnections()

/** Opens a client whose broker fails the first requests with 500, and then lists one object. */
async function openFailing(failureCount: number, retries = 2, body = '') {
  let requestCount = 0
  const port = await servers.http((_, response) => {
    const isFailure = requestCount++ < failureCount
    response.writeHead(isFailure ? 500 : 200, brokerHeaders).end(isFailure ? body : '[{"name":"a"}]')
  })
  return open(`http://127.0.0.1:${port}`, {retries})
}

describe('a listing that the broker caches', () => {
  it.each(['/queues', '/queues/orders', '/channels'])('is retried after an empty 500: %s', async (path) => {
    expect(await (await openFailing(1)).list(path)).toEqual([{name: 'a'}])
  })

  it.each([
    ['a second 500', () => openFailing(2)],
    ['--retries 0', () => openFailing(1, 0)],
    ['a 500 with a reason', () => openFailing(1, 2, '{"error":"internal","reason":"boom"}')],
  ])('fails after %s', async (_, openClient) => {
    await expect((await openClient()).list('/queues')).rejects.toMatchObject({status: 500})
  })
})
