import {isObject, type Json} from '../../../lib/json.ts'
import type {NamedPolicy} from '../../../model/policy.ts'
import {keyOf} from '../../../model/topology.ts'
import {type ClusterView, healthRule} from '../cluster_view.ts'
import type {FindingSubject, RuleFinding} from '../finding.ts'
import {deadLettersRule} from './dead_letters.ts'

type Owner = Required<FindingSubject>

const listCommands: Partial<Record<Owner['kind'], string>> = {policy: 'list_policies', exchange: 'describe_exchange'}

function toFinding(owner: Owner, role: string, name: Json, consequence: string): RuleFinding {
  const command = listCommands[owner.kind] ?? 'list_parameters'
  return {
    objects: [owner],
    message: `names the ${role} ${JSON.stringify(name)}, which does not exist, so ${consequence}: create it, or correct the ${owner.kind}`,
    command: [command, '-p', owner.vhost, ...(owner.kind === 'exchange' ? ['--', owner.name] : [])],
  }
}

const toOwner = (kind: Owner['kind'], {vhost, name}: {vhost: string; name: string}): Owner => ({kind, vhost, name})

/**
 * Reports policies and upstream sets that name a missing upstream or set. The broker then starts no link, and reports nothing.
 * It is an error if a queue or an exchange is meant to be federated.
 */
export const missingUpstreamRule = healthRule('missing-upstream', 'down', (cluster) => {
  const {policies, upstreams, queues, exchanges} = cluster.snapshot
  if (!upstreams) return []
  const isMissing = (vhost: string, component: string, name: Json | undefined): name is string =>
    typeof name === 'string' &&
    !cluster.inVhost(upstreams, vhost).some((each) => each.component === component && each.name === name)
  const isApplied = ({vhost, name}: NamedPolicy) =>
    [...cluster.inVhost(exchanges, vhost), ...cluster.inVhost(queues, vhost)].some(({policy}) => policy === name)
  const report = (owner: Owner, role: string, name: string, users: NamedPolicy[]): RuleFinding => ({
    ...toFinding(owner, role, name, 'nothing is federated from it'),
    severity: users.some(isApplied) ? 'error' : 'warning',
  })
  const inPolicies = policies.flatMap((policy) => {
    const {'federation-upstream': upstream, 'federation-upstream-set': set} = policy.definition
    const owner = toOwner('policy', policy)
    if (isMissing(policy.vhost, 'federation-upstream', upstream)) return report(owner, 'upstream', upstream, [policy])
    return set !== 'all' && isMissing(policy.vhost, 'federation-upstream-set', set)
      ? report(owner, 'upstream set', set, [policy])
      : []
  })
  const inSets = upstreams.flatMap((set) => {
    const users = cluster
      .inVhost(policies, set.vhost)
      .filter(({definition}) => definition['federation-upstream-set'] === set.name)
    const members = Array.isArray(set.value) ? set.value.filter(isObject).map(({upstream}) => upstream) : []
    return [...new Set(members)]
      .filter((name) => isMissing(set.vhost, 'federation-upstream', name))
      .map((name) => report(toOwner('upstream set', set), 'upstream', name, users))
  })
  return [...inPolicies, ...inSets]
})

/** Reports alternate exchanges that do not exist, and the dead-letter targets of policies that no other rule reports. */
export const missingTargetRule = healthRule('missing-target', 'data-loss', (cluster) => {
  const {policies, exchanges} = cluster.snapshot
  const settings = [
    ...policies.map((policy) => ({owner: toOwner('policy', policy), name: policy.definition['alternate-exchange']})),
    ...exchanges.map((each) => ({owner: toOwner('exchange', each), name: each.arguments['alternate-exchange']})),
  ]
  const alternates = settings.flatMap(({owner, name}) =>
    typeof name === 'string' && lacksExchange(cluster, owner.vhost, name)
      ? toFinding(owner, 'alternate exchange', name, 'unroutable messages would be dropped')
      : [],
  )
  return [...alternates, ...findMissingDeadLetterTargets(cluster)]
})

/** Every virtual host has the default exchange, unless its exchanges are hidden. */
function lacksExchange(cluster: ClusterView, vhost: string, name: string): boolean {
  const {routing} = cluster.state(vhost)
  return routing.findExchange('') !== undefined && !routing.findExchange(name)
}

function findMissingDeadLetterTargets(cluster: ClusterView): RuleFinding[] {
  const targets = cluster.snapshot.policies.flatMap((policy) => {
    const {vhost, definition} = policy
    const {'dead-letter-exchange': exchange, 'dead-letter-routing-key': key} = definition
    if (exchange === '' && typeof key === 'string' && !cluster.findQueue({vhost, name: key}))
      return {policy, kind: 'queue', vhost, name: key}
    return typeof exchange === 'string' && lacksExchange(cluster, vhost, exchange)
      ? {policy, kind: 'exchange', vhost, name: exchange}
      : []
  })
  if (targets.length === 0) return []
  const reported = new Set(
    deadLettersRule.find(cluster).flatMap(({objects}) => objects.map((each) => keyOf({vhost: '', ...each}))),
  )
  const isStuck = ({vhost, name}: NamedPolicy) =>
    cluster.inVhost(cluster.snapshot.queues, vhost).some((queue) => queue.messages_dlx && queue.policy === name)
  return targets
    .filter((target) => !reported.has(keyOf(target)) && !isStuck(target.policy))
    .map(({policy, kind, name}) =>
      toFinding(toOwner('policy', policy), `dead-letter ${kind}`, name, 'dead letters would reach no queue'),
    )
}
