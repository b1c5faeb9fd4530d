import {describe, expect, it, onTestFinished} from 'vitest'
import {HttpClient} from '../../../../src/client/http/client.ts'
import {Login} from '../../../../src/client/http/login.ts'
import {addQueueHistories, type QueueSnapshot} from '../../../../src/operations/snapshot/history.ts'
import {brokerHeaders} from '../../../helpers/connections.ts'
import {Servers} from '../../../helpers/servers.ts'

const vhost = 'orders'
const listing = [
  {vhost, name: 'down'},
  {vhost, name: '..', messages_ready: 2, message_bytes_ready: 20},
]

/** Starts a broker that lists queues, and responds to all other requests with 404. */
async function connect() {
  const servers = new Servers()
  const port = await servers.http(({url}, response) => {
    const isListing = url?.startsWith(`/api/queues/${vhost}?`)
    const body = isListing ? listing : {error: 'Object Not Found', reason: 'Not Found'}
    response.writeHead(isListing ? 200 : 404, brokerHeaders).end(JSON.stringify(body))
  })
  const login = new Login(async () => ({username: 'alice', password: 's3cret'}))
  const target = {url: new URL(`http://127.0.0.1:${port}`), login, tls: {rejectUnauthorized: true}}
  const client = HttpClient.connect({targets: [target], retries: 0})
  onTestFinished(() => client.close().then(() => servers.close()))
  return client
}

describe('a queue whose history is not found', () => {
  it.each([
    ['is marked if it is listed without statistics', 'down', {lacksHistory: true}],
    ['gets it from the listing', '..', {message_bytes_ready: 20, averageMessageBytes: 10}],
  ])('%s', async (_, name, added) => {
    const queue = {vhost, name, messages: 2, message_stats: {}} as QueueSnapshot
    expect(await addQueueHistories(await connect(), [queue], new Set([queue]))).toEqual([{...queue, ...added}])
  })

  it('is omitted if it has been deleted', async () => {
    const queue = {vhost, name: 'deleted', messages: 2, message_stats: {}} as QueueSnapshot
    expect(await addQueueHistories(await connect(), [queue], new Set([queue]))).toEqual([])
  })
})
