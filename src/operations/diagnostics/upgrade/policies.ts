import {groupValues} from '../../../lib/collections.ts'
import {formatList, selectPlural} from '../../../lib/text.ts'
import {findUnknownPolicy, findUnsupportedSettings, resolvePossiblePolicies} from '../../../model/effective_policy.ts'
import {findingsByVhost} from '../finding.ts'
import {listMirroredQueues, toConversionCommand} from './queues.ts'
import {crossesVersion, type UpgradeRule} from './rule.ts'

export const locatorPoliciesRule: UpgradeRule = {
  name: 'locator-policies',
  since: '4.3',
  source: 'seen on 4.3.6',
  find({cluster, permittedFeatures}) {
    if (permittedFeatures?.has('queue_master_locator')) return []
    const affected = cluster.snapshot.policies.filter(({definition}) => 'queue-master-locator' in definition)
    return findingsByVhost('policy', affected, (policies) => ({
      message: `${selectPlural(policies, 'has', 'have')} queue-master-locator: 4.3 keeps such policies, but does not let you set or import them. Use queue-leader-locator`,
      command: ['list_policies', '-p', policies[0].vhost],
    }))
  },
}

/**
 * Reports policies that will stop applying to their queues, if the queues lose a supported setting as a result. A
 * policy does not apply to a queue at all if it has one key that the queue type does not support. The supported keys
 * vary by version, and a mirrored queue changes type when it is converted to a quorum queue.
 */
export const inapplicablePoliciesRule: UpgradeRule = {
  name: 'inapplicable-policies',
  source: 'seen on 3.10.8, 4.0.5 and 4.3.6',
  find({cluster, from, to}) {
    const converted = new Set(crossesVersion({from, to}, '4.0') ? listMirroredQueues(cluster) : [])
    const affected = cluster.snapshot.queues.flatMap((queue) => {
      const {policy} = cluster.resolvePolicy(queue)
      if (!policy) return []
      const isConverted = converted.has(queue)
      const type = isConverted ? 'quorum' : queue.type
      const unsupportedKeys = findUnsupportedSettings(policy, type, to)
      if (unsupportedKeys.length === 0) return []
      // The next matching policy applies instead.
      const target = {queue: queue.name, type}
      const rules = {...cluster.policyRules(queue.vhost), version: to}
      const successors = findUnknownPolicy(target, rules) ? [{definition: {}}] : resolvePossiblePolicies(target, rules)
      const lostKeys = Object.keys(policy.definition).filter(
        (name) => !unsupportedKeys.includes(name) && successors.some(({definition}) => !(name in definition)),
      )
      return lostKeys.length > 0 ? [{policy, type, isConverted, unsupportedKeys, lostKeys}] : []
    })
    const groups = groupValues(affected, ({policy, type, isConverted}) =>
      JSON.stringify([policy.vhost, policy.name, type, isConverted]),
    )
    return groups.map(([{policy, type, isConverted, unsupportedKeys, lostKeys}]) => ({
      objects: [{kind: 'policy', vhost: policy.vhost, name: policy.name}],
      message: isConverted
        ? `has no effect on quorum queues, because it has ${formatList(unsupportedKeys)}: convert_queues adds a policy with its ${formatList(lostKeys)}`
        : `will have no effect on ${type} queues, because it has ${formatList(unsupportedKeys)}: set ${formatList(lostKeys)} in another policy`,
      command: isConverted
        ? [...toConversionCommand(cluster, policy.vhost), '--dry-run']
        : ['list_policies', '-p', policy.vhost],
    }))
  },
}
