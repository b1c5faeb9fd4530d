import {callApi} from '../broker/api.js'
import type {Broker} from '../broker/index.js'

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

/** Returns an object that the broker stores, but that has more distinct fields than rmqctl reads in a response. */
export const createUnreadableValue = () =>
  Object.fromEntries(Array.from({length: 20_000}, (_, index) => [`field-${index}`, 'x'.repeat(40)]))
