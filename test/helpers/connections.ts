import {inspect} from 'node:util'

import {afterEach, expect} from 'vitest'
import type {HttpClient} from '../../src/client/http/client.js'
import type {ConnectionLimits} from '../../src/client/http/endpoint.js'
import {connect} from '../../src/config/connect.js'
import {ToolError} from '../../src/lib/errors.js'
import {testContext} from './context.js'
import {Servers} from './servers.js'
import {type More, settings} from './settings.js'

export interface Reply {
  status?: number
  headers?: Record<string, string>
  body?: string
}

interface Seen {
  method: string | undefined
  url: string | undefined
  authorization: string | undefined
  body: string
}

/** These headers are those of a broker. Other headers would look like a gateway. */
export const json = {
  'content-type': 'application/json',
  date: 'Thu, 01 Jan 2026 00:00:00 GMT',
  server: 'Cowboy',
  vary: 'origin',
}

/** Opens servers and clients that close after each test, and records the requests to the servers of `client`. */
export function connections() {
  const servers = new Servers()
  const clients: HttpClient[] = []
  const seen: Seen[] = []

  afterEach(async () => {
    await Promise.all(clients.splice(0).map((each) => each.close()))
    await servers.close()
    seen.length = 0
  })

  function open(url: string | readonly string[], more: More = {}, limits: Partial<ConnectionLimits> = {}): HttpClient {
    const client = connect(testContext().io, settings(url, more), limits)
    clients.push(client)
    return client
  }

  /** Opens a client whose server always gives the same answer. */
  async function client({status = 200, headers = json, body = '{}'}: Reply = {}, prefix = '', more: More = {}) {
    const port = await servers.client(async (request, response) => {
      let text = ''
      for await (const chunk of request) text += chunk
      const {method, url} = request
      seen.push({method, url, authorization: request.headers.authorization, body: text})
      response.writeHead(status, headers).end(body)
    })
    return open(`http://127.0.0.1:${port}${prefix}`, more)
  }

  return {servers, seen, open, client}
}

const secret = new RegExp(`s3cret|Basic |${Buffer.from('guest:s3cret').toString('base64')}`)

/**
 * Returns the error of a rejected promise. It must be an error for the user in one sentence, and neither it nor its cause
 * may contain the secret of the client.
 */
export async function failure(promise: Promise<unknown>): Promise<ToolError> {
  const error = await promise.catch((thrown: unknown) => thrown)
  expect(error).toBeInstanceOf(ToolError)
  const {message} = error as ToolError
  expect(message).toMatch(/^[^\n]+[.?]$/)
  expect(message).not.toMatch(/UND_ERR/)
  expect(inspect(error, {depth: 10, showHidden: true})).not.toMatch(secret)
  return error as ToolError
}
