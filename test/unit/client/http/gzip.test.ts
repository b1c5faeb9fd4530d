import {gzipSync} from 'node:zlib'

import {describe, expect, it} from 'vitest'

import {brokerHeaders, expectToolError, useConnections} from '../../../helpers/connections.ts'

const {servers, open} = useConnections()
const value = {name: 'ä'.repeat(1000)}
const packed = gzipSync(JSON.stringify(value))

/**
 * Opens a client of a server that sends these bytes as gzip, and records the encodings that the client accepts.
 *
 * @param host the default is this machine, under an address that rmqctl does not recognise as such
 */
async function compressed(bytes: Uint8Array, limits: {maxResponseBytes?: number} = {}, host = '0.0.0.0') {
  const encodings: unknown[] = []
  const port = await servers.http((request, response) => {
    encodings.push(request.headers['accept-encoding'])
    response.writeHead(200, {...brokerHeaders, 'content-encoding': 'gzip'}).end(bytes)
  })
  return {http: open(`http://${host}:${port}`, {}, limits), encodings}
}

describe('a compressed response', () => {
  it('is requested and decompressed', async () => {
    const {http: client, encodings} = await compressed(packed)
    expect(await client.get('/queues')).toEqual(value)
    await client.put('/x', value)
    expect(encodings).toEqual(['gzip', undefined])
  })

  it('is not requested over loopback, where it would be slower', async () => {
    for (const host of ['127.0.0.1', 'localhost']) {
      const {http: client, encodings} = await compressed(packed, {}, host)
      expect(await client.get('/queues')).toEqual(value)
      expect(encodings).toEqual([undefined])
    }
  })

  it('may contain a broker error', async () => {
    const body = gzipSync(JSON.stringify({error: 'bad_request', reason: 'No way'}))
    const port = await servers.http((_request, response) => {
      response.writeHead(400, {...brokerHeaders, 'content-encoding': 'gzip'}).end(body)
    })
    expect(await expectToolError(open(`http://127.0.0.1:${port}`).get('/x'))).toMatchObject({
      status: 400,
      reason: 'No way',
    })
  })

  it('is limited by its decompressed size', async () => {
    const bomb = gzipSync(Buffer.alloc(1_000_000, 'x'))
    expect(bomb.length).toBeLessThan(10_000)
    const {http: client, encodings} = await compressed(bomb, {maxResponseBytes: 10_000})
    const error = await expectToolError(client.get('/queues'))
    expect(error).toMatchObject({exit: 'unavailable', message: expect.stringMatching(/sent more than 0\.01 MB/)})
    expect(encodings).toHaveLength(1)
  })

  for (const [name, bytes] of [
    ['cut off', packed.subarray(0, -9)],
    ['garbled', Buffer.concat([packed.subarray(0, 12), Buffer.from('garbage')])],
    ['not compressed at all', Buffer.from('{}')],
    ['empty', Buffer.alloc(0)],
  ] as const) {
    it(`that is ${name} is an error`, async () => {
      const error = await expectToolError((await compressed(bytes)).http.get('/queues'))
      expect(error).toMatchObject({
        exit: 'unavailable',
        message: expect.stringMatching(/sent an incomplete response|not a management/),
      })
    })
  }
})
