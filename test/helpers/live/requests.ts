import {callApi} from '../broker/api.ts'
import type {Broker} from '../broker/index.ts'

/** Sends a request that must succeed, and returns the response body. */
export async function sendRequest(broker: Broker, method: string, path: string, body?: unknown) {
  const {status, body: responseBody} = await callApi(broker, method, path, body)
  if (status >= 300) throw new Error(`${method} ${path}: ${status} ${JSON.stringify(responseBody)}`)
  return responseBody
}

/**
 * Creates an empty virtual host and grants the users full permissions. It replaces one left over from an earlier
 * attempt.
 */
export async function createVhost(broker: Broker, vhost: string, users = ['guest']): Promise<void> {
  const segment = encodeURIComponent(vhost)
  await callApi(broker, 'DELETE', `/vhosts/${segment}`)
  await sendRequest(broker, 'PUT', `/vhosts/${segment}`, {})
  for (const user of users)
    await sendRequest(broker, 'PUT', `/permissions/${segment}/${user}`, {configure: '.*', write: '.*', read: '.*'})
}

/** Serialises a body in which `'unreadable'` stands for an object that is nested too deeply for rmqctl to parse. */
export const withUnreadableValue = (body: object) =>
  Buffer.from(JSON.stringify(body).replace('"unreadable"', `${'{"a":'.repeat(20_000)}1.0${'}'.repeat(20_000)}`))

/** Fetches a user with its password hash, which from 4.4 on only the export has. */
export async function getExportedUser(broker: Broker, name: string) {
  const {users} = await sendRequest(broker, 'GET', '/definitions')
  return users.find((user: {name: string}) => user.name === name)
}
