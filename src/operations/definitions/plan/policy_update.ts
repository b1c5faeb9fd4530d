import type {HttpClient} from '../../../client/http/client.ts'
import {NothingChanged, ToolError} from '../../../lib/errors.ts'
import {isSameJson, type JsonObject, omitFields} from '../../../lib/json.ts'
import {findClosestMatch} from '../../../lib/suggestion.ts'
import {itemKeyOf, type Kind} from '../kinds/kind.ts'
import {toMap} from '../kinds/values.ts'
import type {DesiredState} from '../load/desired_state.ts'
import {findSchemaViolations} from '../load/schema.ts'
import {findTypos} from '../load/typos.ts'
import {type Comparison, compareWithBroker} from './comparison.ts'
import type {AnalysisOptions} from './effects.ts'
import {ItemFilter} from './item_filter.ts'

/** A partial change to a policy or an operator policy. */
export interface PolicyUpdate {
  vhost: string
  name: string
  /** New values for any of `pattern`, `priority` and `apply-to`. */
  fields: JsonObject
  /** The keys of the definition to add or change. */
  set: JsonObject
  /** The keys of the definition to remove. */
  unset: readonly string[]
}

/**
 * Plans a partial update of a policy as `apply` would plan the resulting policy, including the risks of message loss.
 *
 * @throws ToolError (65) for an invalid value, a missing policy, or a definition that would be empty
 * @throws NothingChanged (2) if the policy changes meanwhile
 */
export async function planPolicyUpdate(
  client: HttpClient,
  kind: Kind,
  update: PolicyUpdate,
  options: AnalysisOptions,
): Promise<Comparison> {
  const {name, fields, set, unset} = update
  assertValid(update)
  const live = await getPolicy(client, kind, update)
  const liveDefinition = toMap(live.definition)
  const definition = {...omitFields(liveDefinition, unset), ...set}
  if (Object.keys(definition).length === 0)
    throw new ToolError(
      `${kind.name} '${name}' would have no keys left: delete it with clear_${kind.name.replace(' ', '_')}, which does not check for message loss, or with apply.`,
      'dataError',
    )
  const absentKeys = unset.filter((key) => !Object.hasOwn(liveDefinition, key))
  const notes = [
    ...absentKeys.map((key) => `${kind.name} '${name}' has no key ${key}`),
    ...findTypos(kind, {definition: set}),
  ]
  const desired = toSingleItemState(kind, {...live, ...fields, definition}, notes)
  const scope = {filter: new ItemFilter([kind.plural]), knownVhosts: [{name: update.vhost}]}
  const comparison = await compareWithBroker(client, desired, {...options, ...scope})
  // The plan has read the policy again, and would revert a change made between the two reads.
  if (comparison.plan.changes.some((change) => !isSameJson(change.live, live)))
    throw new NothingChanged(`${kind.name} '${name}' is being changed concurrently. Run the command again.`)
  return comparison
}

/** Validates the new values of a policy update. The broker has already accepted the unchanged values. */
function assertValid({name, fields, set}: PolicyUpdate): void {
  const nullKey = Object.keys(set).find((key) => set[key] === null)
  if (nullKey) throw new ToolError(`${nullKey} cannot be null: remove it with --unset ${nullKey}.`, 'dataError')
  const [violation] = findSchemaViolations({policies: [{name, ...fields, definition: set}]}, true)
  if (violation) throw new ToolError(`${violation.path.at(-1)} ${violation.message}.`, 'dataError')
}

async function getPolicy(client: HttpClient, kind: Kind, {vhost, name}: PolicyUpdate): Promise<JsonObject> {
  const policies = new Map((await kind.list(client, [vhost])).map((policy) => [String(policy.name), policy]))
  const policy = policies.get(name)
  if (policy) return policy
  const similarName = findClosestMatch(name, policies.keys())
  const advice = similarName ? `did you mean '${similarName}'?` : `create it with set_${kind.name.replace(' ', '_')}.`
  throw new ToolError(`there is no ${kind.name} '${name}' in vhost '${vhost}': ${advice}`, 'dataError')
}

/** Builds a desired state that consists of one policy. No `${…}` reference is resolved, and nothing is pruned. */
function toSingleItemState(kind: Kind, item: JsonObject, notes: string[]): DesiredState {
  const file = 'the command line'
  const origin = {file, where: async () => file, layer: 0, isExported: false, isSecret: () => false}
  return {
    scopes: [{category: kind.category}],
    vhosts: new Set([String(item.vhost)]),
    present: new Map([[itemKeyOf(kind, item), {kind, item, raw: item, ...origin}]]),
    absent: new Map(),
    overrides: [],
    builtIn: [],
    notes,
    secrets: new Set(),
  }
}
