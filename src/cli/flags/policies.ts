import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import * as policies from '../../client/api/policies/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {propertyList} from '../../lib/erlang/term.ts'
import type {JsonObject} from '../../lib/json.ts'
import type {NamedPolicy, Policy} from '../../model/policy.ts'
import {findTypos} from '../../operations/definitions/load/typos.ts'
import {type Columns, displayAs, fields, withKeys} from '../../output/columns.ts'
import type {Io} from '../../output/io.ts'
import {integer} from '../parser/flags.ts'
import type {JsonSource} from '../parser/json_source.ts'
import {stringifiedColumn} from '../views/stringified.ts'
import {jsonArg, parseObjectArgument} from './json_argument.ts'

export const policyArgs = {
  name: Args.string({required: true, description: 'Name of the policy'}),
  pattern: Args.string({required: true, description: 'Regular expression for the names that the policy applies to'}),
  definition: jsonArg('Settings as a JSON object'),
}

export const policyFlags = {
  priority: integer({
    default: 0,
    helpValue: '<priority>',
    summary: 'Priority, an integer; the matching policy with the highest priority applies',
  }),
  'apply-to': Flags.string({
    default: 'all',
    helpValue: '<apply-to>',
    summary:
      'Objects that the policy applies to: queues, exchanges or all; on 3.12 and later, also classic_queues, quorum_queues or streams',
  }),
}

/** Builds a policy from the command line. It rejects a non-object definition, for which the API would return 500. */
export async function parsePolicy(
  client: HttpClient,
  io: Io,
  {pattern, definition}: {pattern: string; definition: JsonSource},
  {priority, 'apply-to': applyTo}: {priority: number | bigint; 'apply-to': string},
): Promise<Policy> {
  const settings = await parseObjectArgument(client, io, definition, 'The definition of a policy')
  return {pattern, definition: settings, priority, 'apply-to': applyTo}
}

/** Sets a policy. If the broker rejects it, this prints the likely mistakes and rethrows the `PolicyRejected`. */
export async function setPolicy(
  {client, io}: {client: HttpClient; io: Io},
  kind: policies.PolicyKind,
  {vhost, name}: {vhost: string; name: string},
  policy: Policy,
): Promise<void> {
  try {
    await policies.set(client, kind, vhost, name, policy)
  } catch (error) {
    if (error instanceof policies.PolicyRejected && !io.options.isCompatibilityMode)
      for (const mistake of findMistakes(policy)) io.warn(`Note: ${mistake}.`)
    throw error
  }
}

function findMistakes({pattern, definition}: Policy): string[] {
  const hint = `the pattern is a regular expression, not a wildcard: write '.*' for all names`
  return [...(pattern.startsWith('*') ? [hint] : []), ...findTypos({name: 'policy'}, {definition})]
}

export const policyColumns = displayAs<string, NamedPolicy>('exact', {
  ...fields<NamedPolicy>()('vhost', 'name', 'pattern', 'apply-to'),
  definition: stringifiedColumn('definition'),
  ...fields<NamedPolicy>()('priority'),
})

/** The columns of `list_policies_that_match` and the mirroring diagnostics, where `definition` is an Erlang term. */
export const mirroringPolicyColumns = {
  ...fields<NamedPolicy>()('vhost', 'name', 'pattern', 'apply-to'),
  ...withKeys(fields<NamedPolicy>((definition) => propertyList(definition as JsonObject))('definition')),
  ...fields<NamedPolicy>()('priority'),
} satisfies Columns<NamedPolicy>
