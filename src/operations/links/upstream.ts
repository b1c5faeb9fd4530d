import * as federation from '../../client/api/federation.js'
import {PluginDisabled} from '../../client/broker_errors.js'
import {ignoreError, ignoreStatus} from '../../lib/errors.js'
import type {LinkKind} from './declare.js'

/** @see https://www.rabbitmq.com/docs/federation-reference#upstreams */
export const upstream: LinkKind = {
  noun: 'federation upstream',
  component: 'federation-upstream',
  plugin: 'rabbitmq_federation',
  defaults: {'ack-mode': 'on-confirm', 'prefetch-count': 1000, 'max-hops': 1, 'trust-user-id': false},

  /** The broker restarts the links of all upstreams with this name, even in other virtual hosts (seen on 4.2.5). */
  async check(client, {vhost, name}) {
    const namesakes = (await federation.listUpstreamsWithCleanup(client)).filter((each) => each.name === name)
    if (namesakes.length === 0) return undefined
    const links = await federation.list(client, 'all').catch(ignoreError(PluginDisabled)).catch(ignoreStatus(401, 403))
    const exchangeLinks = links?.filter((link) => link.upstream === name && link.type === 'exchange')
    const affected = namesakes.find((each) => exchangeLinks?.some((link) => link.vhost === each.vhost) ?? true)
    if (!affected) return undefined
    const owner =
      affected.vhost === vhost ? 'the upstream' : `the upstream of the same name in vhost '${affected.vhost}'`
    return `the broker would restart ${links ? 'the' : 'any'} exchange links of ${owner}, which may delete their buffered messages`
  },
}
