import {expect} from 'vitest'

import {api} from '../broker/api.js'
import type {Broker} from '../broker/index.js'

/** Sends a request that has to succeed, and returns the body of the answer. */
export async function sendTo(broker: Broker, method: string, path: string, body?: unknown) {
  const {status, body: answer} = await api(broker, method, path, body)
  if (status >= 300) expect.fail(`${method} ${path}: ${status} ${JSON.stringify(answer)}`)
  return answer
}

/** Makes an empty virtual host in which these users may do everything. It replaces one that an earlier try has left. */
export async function makeVhost(broker: Broker, vhost: string, users = ['guest']): Promise<void> {
  const segment = encodeURIComponent(vhost)
  await api(broker, 'DELETE', `/vhosts/${segment}`)
  await sendTo(broker, 'PUT', `/vhosts/${segment}`, {})
  for (const user of users)
    await sendTo(broker, 'PUT', `/permissions/${segment}/${user}`, {configure: '.*', write: '.*', read: '.*'})
}
