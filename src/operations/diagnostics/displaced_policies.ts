import * as overview from '../../client/api/overview.ts'
import * as policies from '../../client/api/policies/index.ts'
import * as queues from '../../client/api/queues/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {groupBy} from '../../lib/collections.ts'
import {formatList} from '../../lib/text.ts'
import {resolvePossiblePolicies} from '../../model/effective_policy.ts'
import type {NamedPolicy} from '../../model/policy.ts'
import type {Queue} from '../../model/queue.ts'

const setsDeadLetterExchange = (policy: NamedPolicy | undefined) =>
  policy?.definition['dead-letter-exchange'] !== undefined

/**
 * Describes the queues that may lose their dead-letter exchange because `policy` displaces the policy that sets it:
 * `GET /api/policies/{vhost}`, and `GET /api/queues/{vhost}` if another policy has that setting.
 *
 * @returns a sentence without a full stop for each displaced policy
 * @throws ToolError (65) if too many patterns cannot be evaluated
 * @see https://www.rabbitmq.com/docs/policies#priorities
 */
export async function describeDisplacedDeadLettering(client: HttpClient, policy: NamedPolicy): Promise<string[]> {
  if (setsDeadLetterExchange(policy)) return []
  const others = (await policies.listInVhost(client, 'policies', policy.vhost)).filter(({name}) => name !== policy.name)
  if (!others.some(setsDeadLetterExchange)) return []
  const [{rabbitmq_version: version}, listed] = await Promise.all([
    overview.get(client),
    queues.list(client, policy.vhost, ['name', 'type', 'arguments'], {source: 'metadata'}),
  ])
  const all = [...others, policy]
  const listCandidates = ({name, type}: Queue, policies: readonly NamedPolicy[]) =>
    resolvePossiblePolicies({queue: name, type}, {policies, operatorPolicies: [], version}).map((each) => each.policy)
  const affected = listed.filter(
    (queue) => queue.arguments['x-dead-letter-exchange'] === undefined && listCandidates(queue, all).includes(policy),
  )
  const byDisplaced = groupBy(affected, (queue) => listCandidates(queue, others).find(setsDeadLetterExchange))
  return [...byDisplaced].flatMap(([displaced, group]) => {
    if (!displaced) return []
    const names = group.map(({name}) => `'${name}'`).sort()
    const verb = Number(displaced.priority) < Number(policy.priority) ? 'replaces' : 'is either ignored or replaces'
    return `only one policy applies to a queue, so '${policy.name}' ${verb} '${displaced.name}' and its dead-letter-exchange for ${formatList(names, 3)}`
  })
}
