import {effectivePolicy, findForeignSettings} from '../../../client/api/effective_policy.js'
import type {NamedPolicy} from '../../../client/api/policies.js'
import {agree, groupsOf, listed} from '../../../lib/text.js'
import type {Finding} from '../finding.js'
import {passes, type UpgradeRule} from './facts.js'
import {listMirrored} from './queues.js'

const describePolicies = (
  policies: readonly NamedPolicy[],
  describe: (policies: readonly [NamedPolicy, ...NamedPolicy[]]) => Pick<Finding, 'message' | 'command'>,
) =>
  groupsOf(policies, ({vhost}) => vhost).map((own) => ({
    objects: own.map(({vhost, name}) => ({kind: 'policy', vhost, name}) as const),
    ...describe(own),
  }))

export const locatorPolicies: UpgradeRule = {
  name: 'locator-policies',
  level: 'changes',
  since: '4.3',
  source: 'seen on 4.3.6',
  find: ({cluster, permitted}) =>
    permitted?.has('queue_master_locator')
      ? []
      : describePolicies(
          cluster.now.policies.filter(({definition}) => 'queue-master-locator' in definition),
          (policies) => ({
            message: `${agree(policies, 'has', 'have')} queue-master-locator: 4.3 keeps such policies, but does not let you set or import them. Use queue-leader-locator`,
            command: ['list_policies', '-p', policies[0].vhost],
          }),
        ),
}

/**
 * One setting that a type of queue does not support switches the whole policy off for such queues. What a type supports
 * changes with the release, and a mirrored queue that becomes a quorum queue changes its type.
 */
export const endingPolicies: UpgradeRule = {
  name: 'ending-policies',
  level: 'changes',
  source: 'seen on 3.10.8, 4.0.5 and 4.3.6',
  find({cluster, from, to}) {
    const converted = new Set(passes({from, to}, '4.0') ? listMirrored(cluster) : [])
    const ending = cluster.now.queues.flatMap((queue) => {
      const rules = cluster.policyRules(queue.vhost)
      const {policy} = effectivePolicy({queue: queue.name, type: queue.type}, rules)
      if (!policy) return []
      const isConverted = converted.has(queue)
      const type = isConverted ? 'quorum' : queue.type
      const foreign = findForeignSettings(policy, type, to)
      if (foreign.length === 0) return []
      // The policy that matches next takes its place.
      const {definition: next} = effectivePolicy({queue: queue.name, type}, {...rules, release: to})
      const lost = Object.keys(policy.definition).filter((name) => !foreign.includes(name) && !(name in next))
      return lost.length > 0 ? [{policy, type, isConverted, foreign, lost}] : []
    })
    return groupsOf(ending, ({policy, type, isConverted}) =>
      JSON.stringify([policy.vhost, policy.name, type, isConverted]),
    ).map(
      ([
        {
          policy: {vhost, name},
          type,
          isConverted,
          foreign,
          lost,
        },
      ]) => ({
        objects: [{kind: 'policy', vhost, name}],
        ...(isConverted
          ? {
              message: `has no effect on quorum queues, because it has ${listed(foreign)}: convert_queues adds a policy with its ${listed(lost)}`,
              command: ['convert_queues', '-p', vhost, '--dry-run'],
            }
          : {
              message: `will have no effect on ${type} queues, because it has ${listed(foreign)}: set ${listed(lost)} in another policy`,
              command: ['list_policies', '-p', vhost],
            }),
      }),
    )
  },
}
