import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {text} from 'node:stream/consumers'

import {onTestFinished} from 'vitest'

import {Servers} from './servers.ts'

/** Writes a file that exists until the test ends, and returns its path. */
export function writeTemporaryFile(name: string, content: string | Buffer): string {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-test-'))
  onTestFinished(() => rmSync(directory, {recursive: true}))
  writeFileSync(join(directory, name), content, {mode: 0o600})
  return join(directory, name)
}

const defaultResponses = {
  'GET /overview': {node: 'rabbit@one', rabbitmq_version: '4.2.5', cluster_name: 'mq'},
  'GET /nodes': [],
  'GET /whoami': {name: 'guest', tags: ['administrator']},
  'GET /global-parameters': [],
  'GET /vhosts': [{name: '/'}],
}

/**
 * Starts an HTTP server that records requests until the test ends. Its `env` selects a config file whose profiles
 * `default`, `eu` and `us` all point to it.
 *
 * @param responses response bodies by method and path, such as `GET /users`; a string is sent verbatim. Other GET
 *   requests get 404, and other methods get 204.
 */
export async function startStubBroker(responses: Record<string, unknown> = {}) {
  const bodies: Record<string, unknown> = {...defaultResponses, ...responses}
  const requests: {route: string; body: string; authorization: string | undefined}[] = []
  const servers = new Servers()
  onTestFinished(() => servers.close())
  const port = await servers.http(async (request, response) => {
    const route = `${request.method} ${request.url?.replace(/^\/api|\?.*/g, '')}`
    requests.push({route, body: await text(request), authorization: request.headers.authorization})
    const body = bodies[route]
    const headers = {vary: 'origin', 'content-type': 'application/json'}
    if (body !== undefined) response.writeHead(200, headers).end(typeof body === 'string' ? body : JSON.stringify(body))
    else if (request.method !== 'GET') response.writeHead(204, headers).end()
    else response.writeHead(404, headers).end('{"error":"Object Not Found","reason":"Not Found"}')
  })
  const url = `http://127.0.0.1:${port}`
  const profiles = ['default', 'eu', 'us'].map((name) => `[${name}]\nurl = "${url}"\n`)
  return {
    url,
    requests,
    env: {RMQCTL_CONFIG: writeTemporaryFile('config.toml', profiles.join(''))},
    writes: () => requests.filter(({route}) => !route.startsWith('GET ')),
  }
}
