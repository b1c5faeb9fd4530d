import {inspect} from 'node:util'

import {afterEach, expect} from 'vitest'
import type {HttpClient} from '../../src/client/http/client.ts'
import type {ConnectionLimits} from '../../src/client/http/options.ts'
import {connect} from '../../src/config/connect.ts'
import {ToolError} from '../../src/lib/errors.ts'
import {createTestContext} from './context.ts'
import {Servers} from './servers.ts'
import {createSettings, type SettingsOverrides} from './settings.ts'

export interface StubResponse {
  status?: number
  headers?: Record<string, string>
  body?: string
}

interface RecordedRequest {
  method: string | undefined
  url: string | undefined
  authorization: string | undefined
  body: string
}

/** The response headers of a broker. Different headers would look like a reverse proxy. */
export const brokerHeaders = {
  'content-type': 'application/json',
  date: 'Thu, 01 Jan 2026 00:00:00 GMT',
  server: 'Cowboy',
  vary: 'origin',
}

/**
 * Opens servers and clients that are closed after each test, and records the requests to the servers started by
 * `client`.
 */
export function useConnections() {
  const servers = new Servers()
  const clients: HttpClient[] = []
  const seen: RecordedRequest[] = []

  afterEach(async () => {
    await Promise.all(clients.splice(0).map((client) => client.close()))
    await servers.close()
    seen.length = 0
  })

  function open(
    url: string | readonly string[],
    overrides: SettingsOverrides = {},
    limits: Partial<ConnectionLimits> = {},
  ): HttpClient {
    const client = connect(createTestContext(), createSettings(url, overrides), limits)
    clients.push(client)
    return client
  }

  /** Opens a client whose server always sends the same response. */
  async function client(
    {status = 200, headers = brokerHeaders, body = '{}'}: StubResponse = {},
    prefix = '',
    overrides: SettingsOverrides = {},
  ) {
    const port = await servers.http(async (request, response) => {
      let text = ''
      for await (const chunk of request) text += chunk
      const {method, url} = request
      seen.push({method, url, authorization: request.headers.authorization, body: text})
      response.writeHead(status, headers).end(body)
    })
    return open(`http://127.0.0.1:${port}${prefix}`, overrides)
  }

  return {servers, seen, open, client}
}

const secretPattern = new RegExp(`s3cret|Basic |${Buffer.from('guest:s3cret').toString('base64')}`)

/**
 * Returns the error of a rejected promise. It must be a one-line `ToolError`, and neither it nor its cause may contain
 * the client's credentials.
 */
export async function expectToolError(promise: Promise<unknown>): Promise<ToolError> {
  const error = await promise.catch((thrown: unknown) => thrown)
  expect(error).toBeInstanceOf(ToolError)
  const {message} = error as ToolError
  expect(message).toMatch(/^[^\n]+[.?]$/)
  expect(message).not.toMatch(/UND_ERR/)
  expect(inspect(error, {depth: 10, showHidden: true})).not.toMatch(secretPattern)
  return error as ToolError
}
