import {describeRisk} from '../../model/risks/risk.ts'
import {fetchUpstreamRisks} from '../state/risks.ts'
import type {LinkKind} from './declare.ts'

/** The defaults and checks of an upstream. @see https://www.rabbitmq.com/docs/federation-reference#upstreams */
export const upstream: LinkKind = {
  noun: 'federation upstream',
  component: 'federation-upstream',
  plugin: 'rabbitmq_federation',
  defaults: {'ack-mode': 'on-confirm', 'prefetch-count': 1000, 'max-hops': 1, 'trust-user-id': false},

  async check(client, {vhost, name}) {
    const [risk] = await fetchUpstreamRisks(client, [{vhost, name, component: upstream.component}])
    const owner = risk?.vhost === vhost ? 'the upstream' : `the upstream of the same name in vhost '${risk?.vhost}'`
    return risk && `${owner} is in use, and ${describeRisk(risk)}`
  },
}
