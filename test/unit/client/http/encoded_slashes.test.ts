import {describe, expect, it} from 'vitest'
import {brokerHeaders, useConnections} from '../../../helpers/connections.ts'

const {servers, open} = useConnections()

/** Opens a client of a server that has the headers of a broker, and responds to the probe with `probeStatus`. */
async function connect(probeStatus: number) {
  const requests: string[] = []
  const port = await servers.decodingProxy(({method, url}, response) => {
    requests.push(`${method} ${url}`)
    response.writeHead(url?.endsWith('whoami%2F') ? probeStatus : 200, brokerHeaders).end('{}')
  })
  return {client: open(`http://127.0.0.1:${port}`), requests}
}

describe('the probe for an expected write', () => {
  it('is sent once, with the first reads', async () => {
    const {client, requests} = await connect(400)
    client.expectWrite('/')
    await Promise.all([client.get('/nodes'), client.get('/overview')])
    expect(requests.splice(0).sort()).toEqual(['GET /api/nodes', 'GET /api/overview', 'GET /api/whoami%2F'])
    await client.delete('/queues/%2F/a')
    expect(requests).toEqual(['DELETE /api/queues/%2F/a'])
  })

  it('prevents the write if it fails, but not a read without a slash', async () => {
    const {client, requests} = await connect(200)
    client.expectWrite('/')
    expect(await client.get('/nodes')).toEqual({})
    await expect(client.delete('/queues/%2F/a')).rejects.toMatchObject({exitCode: 78})
    expect(requests).not.toContain('DELETE /api/queues/%2F/a')
  })

  it('is not sent for a virtual host without a slash', async () => {
    const {client, requests} = await connect(400)
    client.expectWrite('shop')
    await client.get('/nodes')
    expect(requests).toEqual(['GET /api/nodes'])
  })
})
