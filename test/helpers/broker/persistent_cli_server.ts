import {once} from 'node:events'
import {createServer} from 'node:http'
import type {AddressInfo} from 'node:net'
import {json} from 'node:stream/consumers'

import type {BrokerInfo, CommandOutcome} from './index.ts'
import {PersistentCliPool} from './persistent_cli.ts'

/**
 * Serves a broker's persistent CLI tools over HTTP to persistent_cli_client.js, which other programs call instead of
 * rabbitmqctl.
 */
export async function startCliServer(broker: BrokerInfo) {
  const pool = new PersistentCliPool()
  const server = createServer(async (request, response) => {
    try {
      const {tool, args} = (await json(request)) as {tool: string; args: string[]}
      response.end(JSON.stringify(await pool.run(broker, tool, args)))
    } catch (error) {
      response.writeHead(500).end((error as Error).message)
    }
  }).listen(0, '127.0.0.1')
  // A test file may send no request for a long time.
  server.keepAliveTimeout = 0
  await once(server, 'listening')
  const close = async () => {
    server.close()
    server.closeAllConnections()
    await pool.close()
  }
  return {url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close}
}

/** Runs a CLI tool on a server started by `startCliServer`. */
export async function runOnCliServer(url: string, tool: string, args: string[]): Promise<CommandOutcome> {
  const response = await fetch(url, {method: 'POST', body: JSON.stringify({tool, args})})
  if (!response.ok) throw new Error(await response.text())
  return (await response.json()) as CommandOutcome
}
