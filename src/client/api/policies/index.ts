import {isDeepStrictEqual} from 'node:util'
import {HttpError, ignoreError, ToolError} from '../../../lib/errors.ts'
import {consumeConcurrently} from '../../../lib/parallel.ts'
import {type NamedPolicy, type Policy, withoutMirroring} from '../../../model/policy.ts'
import {listPolicyFeatures} from '../../../model/required_features.ts'
import {emptyIfUnsupported, ParameterNotFound, VhostNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {AlreadyApplied} from '../../http/guards.ts'
import {path} from '../../http/path.ts'
import {runCheck} from '../../http/revalidation.ts'
import * as session from '../session/index.ts'
import {assertSupported} from '../versions.ts'
import {listContents} from '../vhosts/contents.ts'

/** Selects policies or operator policies. The value is the path segment of their otherwise identical endpoints. */
export type PolicyKind = 'policies' | 'operator-policies'

const policyShape = {name: 'string', pattern: 'string', definition: 'object'} as const

/** Lists the policies of all virtual hosts visible to the user: `GET /api/policies` or `GET /api/operator-policies`. */
export const list = (client: HttpClient, kind: PolicyKind) =>
  emptyIfUnsupported(client.list<NamedPolicy>(`/${kind}`, {}, policyShape))

/**
 * Lists the policies that mirror classic queues, in all virtual hosts: `GET /api/{kind}`. They exist only before 4.0.
 *
 * @throws ToolError (77) unless the user is an administrator
 */
export async function listMirroring(client: HttpClient, kind: PolicyKind): Promise<NamedPolicy[]> {
  const policies = await list(client, kind)
  await session.assertAdministrator(client, 'policies')
  return policies.filter(({definition}) => 'ha-mode' in definition)
}

/**
 * Removes the mirroring keys from all policies: `PUT /api/{kind}/{vhost}/{name}`, or `DELETE` if no key remains.
 *
 * @throws ToolError (77) unless the user is an administrator
 */
export async function removeMirroring(client: HttpClient, kind: PolicyKind): Promise<void> {
  let current: NamedPolicy[] = []
  const guard = await runCheck(client, async () => (current = await listMirroring(client, kind)))
  await consumeConcurrently([...current], async (listed) => {
    const {vhost, name, definition, ...policy} = listed
    const guarded = client.withGuard(guard).withGuard(() => {
      const live = current.find((each) => each.vhost === vhost && each.name === name)
      if (!live) throw new AlreadyApplied()
      if (!isDeepStrictEqual(live, listed))
        throw new ToolError(
          `another client has changed policy '${name}' in vhost '${vhost}': run the command again.`,
          'temporary',
        )
    })
    const newDefinition = withoutMirroring(definition)
    const write =
      newDefinition === undefined
        ? clear(guarded, kind, vhost, name)
        : set(guarded, kind, vhost, name, {...policy, definition: newDefinition})
    await write.catch(ignoreError(AlreadyApplied))
  })
}

/**
 * Lists the policies of a virtual host, or of all: `GET /api/{kind}[/{vhost}]`.
 *
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export const listInVhost = (client: HttpClient, kind: PolicyKind, vhost: string | undefined) =>
  listContents(client, vhost, kind, (path) => client.list<NamedPolicy>(path, {}, policyShape))

/** Thrown when the broker rejects a policy as invalid (69). Like rabbitmqctl, it prints the reason below `Error:`. */
export class PolicyRejected extends ToolError {
  constructor(reason: string) {
    super(reason, 'unavailable', {layout: 'block'})
  }
}

/**
 * Creates or replaces a policy: `PUT /api/policies/{vhost}/{name}` or `PUT /api/operator-policies/{vhost}/{name}`.
 *
 * @throws VhostNotFound (65)
 * @throws PolicyRejected (69)
 * @throws ToolError (69) if operator policy changes are disabled
 */
export async function set(
  client: HttpClient,
  kind: PolicyKind,
  vhost: string,
  name: string,
  policy: Policy,
): Promise<void> {
  await assertSupported(client, listPolicyFeatures(policy['apply-to'], policy.definition))
  try {
    await client.put(path`/${kind}/${vhost}/${name}`, policy)
  } catch (error) {
    if (HttpError.is(error, 400)) throw new PolicyRejected(error.reason)
    if (HttpError.is(error, 405)) throw changesForbiddenError()
    if (HttpError.is(error, ...unknownVhostStatuses)) await listInVhost(client, kind, vhost)
    throw error
  }
}

/**
 * Deletes a policy: `DELETE /api/policies/{vhost}/{name}` or `DELETE /api/operator-policies/{vhost}/{name}`.
 *
 * @throws ParameterNotFound (69), also for an unknown virtual host
 * @throws ToolError (69) if operator policy changes are disabled, (77) if the virtual host may exist but the user has
 *   no access to it
 */
export async function clear(client: HttpClient, kind: PolicyKind, vhost: string, name: string): Promise<void> {
  try {
    await client.delete(path`/${kind}/${vhost}/${name}`)
  } catch (error) {
    if (HttpError.is(error, 405)) throw changesForbiddenError()
    if (!HttpError.is(error, ...unknownVhostStatuses)) throw error
    const vhostPolicies = await listInVhost(client, kind, vhost).catch(ignoreError(VhostNotFound))
    throw vhostPolicies && error.status !== 404 ? error : new ParameterNotFound(name)
  }
}

/** 4.0.5 responds with 500 when an operator policy is set or cleared in an unknown virtual host. */
const unknownVhostStatuses = [404, 500]

/**
 * A broker can forbid changes to operator policies over the API from 3.13 on.
 *
 * @see https://www.rabbitmq.com/docs/management#restrictions
 */
const changesForbiddenError = () =>
  new ToolError(
    'the broker configuration forbids changes to operator policies over the management API: see management.restrictions.operator_policy_changes.disabled.',
    'unavailable',
  )
