import {describe, expect, it} from 'vitest'

import * as connections from '../../../../src/client/api/connections/index.ts'
import {brokerHeaders, useConnections as clients} from '../../../helpers/connections.ts'

const {servers, open} = clients()

/** Returns the bytes of the header X-Reason that a broker of this version gets, as characters up to U+00FF. */
async function headerOn(version: string, explanation: string) {
  const headers: unknown[] = []
  const port = await servers.http((request, response) => {
    if (request.method === 'DELETE') headers.push(request.headers['x-reason'])
    response.writeHead(200, brokerHeaders).end(JSON.stringify({node: 'rabbit@one', rabbitmq_version: version}))
  })
  const client = open(`http://127.0.0.1:${port}`)
  const reason = await connections.toCloseReason(client, explanation)
  await connections.close(client, 'name', reason)
  return {header: headers[0], text: reason.text}
}

describe('the reason of a closed connection', () => {
  for (const [version, explanation, header, text] of [
    ['3.8.9', 'ä', 'Ã¤', 'ä'],
    ['3.11.28', 'ä\nÿ', 'Ã¤ Ã¿', 'ä ÿ'],
    ['3.12.0', 'ä ÿ', 'ä ÿ', 'ä ÿ'],
    ['4.3.6', 'ä ключ 🐰', 'ä ???? ?', 'ä ???? ?'],
    ['10.0.0', 'ä', 'ä', 'ä'],
  ] as const) {
    it(`is sent to ${version} as ${JSON.stringify(header)} for ${JSON.stringify(explanation)}`, async () => {
      expect(await headerOn(version, explanation)).toEqual({header, text})
    })
  }

  it('keeps all characters on 3.10.8', async () => {
    const {header, text} = await headerOn('3.10.8', 'ключ 🐰')
    expect(Buffer.from(String(header), 'latin1').toString()).toBe('ключ 🐰')
    expect(text).toBe('ключ 🐰')
  })
})
