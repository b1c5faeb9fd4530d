import {gzipSync} from 'node:zlib'

import {describe, expect, it} from 'vitest'

import {HttpError} from '../../../../src/lib/errors.ts'
import {brokerHeaders, expectToolError, useConnections} from '../../../helpers/connections.ts'

const {servers, open} = useConnections()
const megabytes = 30

/** Repeats a text until it is long, and compresses it. Each part is a whole gzip file. */
function long(part: string): Buffer {
  const block = part.repeat(Math.ceil(1e6 / part.length))
  return Buffer.concat(Array(megabytes).fill(gzipSync(block)))
}

const between = (start: string, middle: Buffer, end: string) => Buffer.concat([gzipSync(start), middle, gzipSync(end)])

async function openWithResponse(body: Buffer, status = 200) {
  const port = await servers.http((_request, response) => {
    response.writeHead(status, {...brokerHeaders, 'content-encoding': 'gzip'}).end(body)
  })
  return open(`http://127.0.0.1:${port}`)
}

describe('a response that would take gigabytes to read', () => {
  it('is refused if it is decompressed to over 100 MB', async () => {
    const body = between('[', Buffer.concat(Array(4).fill(long('{},'))), '{}]')
    expect(await expectToolError((await openWithResponse(body)).list('/queues'))).toMatchObject({
      exit: 'unavailable',
      message: expect.stringContaining('100 MB'),
    })
  })

  it('is not parsed if it is an error', async () => {
    const body = between('{"reason":[', long('{},'), '{}]}')
    expect(await expectToolError((await openWithResponse(body, 400)).get('/x'))).toMatchObject({
      status: 400,
      reason: '',
    })
  })
})

describe('a response', () => {
  it('may contain 20,000 queues with all their data', async () => {
    const rates = Object.fromEntries(Array.from({length: 20}, (_, n) => [`messages_${n}_details`, {rate: 0.5}]))
    const numbers = Object.fromEntries(Array.from({length: 40}, (_, n) => [`message_bytes_${n}`, n]))
    const queues = Array.from({length: 20_000}, (_, n) => ({name: `queue ${n}`, arguments: {}, ...rates, ...numbers}))
    const client = await openWithResponse(gzipSync(JSON.stringify(queues), {level: 1}))
    expect(await client.list('/queues')).toHaveLength(queues.length)
  })

  it('may have a reason that is nested too deeply, which is omitted', async () => {
    const reason = '['.repeat(100_000) + ']'.repeat(100_000)
    const error = await expectToolError(
      (await openWithResponse(gzipSync(`{"error":"x","reason":${reason}}`), 400)).put('/x', {}),
    )
    expect(error).toBeInstanceOf(HttpError)
    expect(error).toMatchObject({status: 400, reason: ''})
  })
})
