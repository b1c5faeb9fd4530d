import type {Broker} from '../broker/index.js'
import {sendTo} from './send.js'

const e = encodeURIComponent

/** Deletes the parameters, limits, policies, queues and exchanges of a virtual host. That is faster than creating it again. */
export async function emptyVhost(broker: Broker, vhost: string): Promise<void> {
  for (const each of await sendTo(broker, 'GET', '/parameters'))
    if (each.vhost === vhost && each.component !== 'operator_policy')
      await sendTo(broker, 'DELETE', `/parameters/${each.component}/${e(vhost)}/${e(each.name)}`)
  for (const kind of ['policies', 'operator-policies', 'queues', 'exchanges']) {
    const path = `/${kind}/${e(vhost)}`
    for (const {name} of await sendTo(broker, 'GET', `${path}?columns=name&disable_stats=true`))
      if (kind !== 'exchanges' || !/^(amq\.|$)/.test(name)) await sendTo(broker, 'DELETE', `${path}/${e(name)}`)
  }
}
