import {selectPlural} from '../../../lib/text.ts'
import {maxPatternBytes} from '../../../model/byte_pattern.ts'
import {type FindingSubject, findingsByVhost, type RuleFinding} from '../finding.ts'
import {gainsCapability, type UpgradeRule} from './rule.ts'

const hasLongPattern = (...patterns: unknown[]): boolean =>
  patterns.some((each) => Buffer.byteLength(String(each)) > maxPatternBytes)

const toFindings = (
  kind: FindingSubject['kind'],
  objects: readonly {vhost: string; name: string}[],
  command: string,
): RuleFinding[] =>
  findingsByVhost(kind, objects, (group) => ({
    message: `${selectPlural(group, 'has', 'have')} a pattern of more than 1,024 bytes: from 4.2.8 and 4.3.2 on it stays, but cannot be set or imported. Shorten it`,
    command: [command, '-p', group[0].vhost],
  }))

export const longPatternsRule: UpgradeRule = {
  name: 'long-patterns',
  source: 'rabbit_re.erl of 4.2.8, seen from 4.2.5 to 4.3.6',
  find(upgrade) {
    if (!gainsCapability(upgrade, 'patternLengthLimit')) return []
    const {cluster, grants = [], topicGrants = []} = upgrade
    const selectPolicies = (policies: typeof cluster.snapshot.policies) =>
      policies.filter(({pattern, definition}) => hasLongPattern(pattern, definition['federation-upstream-pattern']))
    const selectUsers = (
      entries: readonly {vhost: string; user: string; configure?: string; write: string; read: string}[],
    ) =>
      entries
        .filter(({configure, write, read}) => hasLongPattern(configure, write, read))
        .map(({vhost, user}) => ({vhost, name: user}))
    return [
      ...toFindings('policy', selectPolicies(cluster.snapshot.policies), 'list_policies'),
      ...toFindings('operator policy', selectPolicies(cluster.snapshot.operatorPolicies), 'list_operator_policies'),
      ...toFindings('user', selectUsers(grants), 'list_permissions'),
      ...toFindings('user', selectUsers(topicGrants), 'list_topic_permissions'),
    ]
  },
}
