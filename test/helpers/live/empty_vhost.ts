import type {Broker} from '../broker/index.ts'
import {sendRequest} from './requests.ts'

const encode = encodeURIComponent

/**
 * Deletes the parameters, limits, policies, queues and exchanges of a virtual host, which is faster than recreating it.
 */
export async function emptyVhost(broker: Broker, vhost: string): Promise<void> {
  for (const parameter of await sendRequest(broker, 'GET', '/parameters'))
    if (parameter.vhost === vhost && parameter.component !== 'operator_policy')
      await sendRequest(
        broker,
        'DELETE',
        `/parameters/${parameter.component}/${encode(vhost)}/${encode(parameter.name)}`,
      )
  for (const kind of ['policies', 'operator-policies', 'queues', 'exchanges']) {
    const path = `/${kind}/${encode(vhost)}`
    for (const {name} of await sendRequest(broker, 'GET', `${path}?columns=name&disable_stats=true`))
      if (kind !== 'exchanges' || !/^(amq\.|$)/.test(name))
        await sendRequest(broker, 'DELETE', `${path}/${encode(name)}`)
  }
}
