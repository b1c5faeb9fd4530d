import * as overview from '../../../client/api/overview.js'
import * as session from '../../../client/api/session/index.js'
import * as versions from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'
import {findNullEntry, withNullsAsText} from '../../../client/table_values.js'
import {ConfigError} from '../../../lib/errors.js'
import {toCanonicalJson} from '../../../lib/json.js'
import {isNewerSetting} from '../../../model/queue_arguments.js'
import {listEncodings} from '../../../output/redactor.js'
import type {Selection} from '../../recreate/recovery.js'
import {kinds, queue} from '../kinds/index.js'
import {keyOf} from '../kinds/kind.js'
import type {Difference} from '../kinds/values.js'
import type {DesiredState} from '../load/desired_state.js'
import {quote} from '../load/naming.js'
import {type LoadOptions, loadDesiredState} from '../load/reader.js'
import {addEffects} from './effects.js'
import {ItemFilter} from './item_filter.js'
import {fetchLiveState, type LiveState} from './live_state.js'
import {type Change, createPlan, type Plan, type PruneOptions} from './plan.js'
import {addShovelEffects} from './shovel_effects.js'
import {planRecoveries} from './unfinished_runs.js'

export interface ComparisonOptions extends PruneOptions {
  /** Selectors such as `queues` or `queues/^billing\.`. Default: all objects. */
  only?: readonly string[] | undefined
  /** Whether to exclude a change from the plan. */
  isExcluded?: (change: Change) => boolean
  /** The queues and exchanges that the command line names. Default: those of the desired state. */
  selection?: Selection
}

/** The result of comparing the desired state with the live state of a broker. */
export class Comparison {
  private constructor(
    readonly cluster: string,
    readonly plan: Plan,
    /** The values of resolved references, which must not appear in any message. */
    readonly secrets: ReadonlySet<string>,
    /** Warnings about the files and the broker. */
    readonly notes: string[],
    /** Plans again against the current live state, to verify the applied changes. */
    readonly replan: (client: HttpClient) => Promise<Plan>,
    /** The changes that `isExcluded` removed from the plan. */
    readonly excludedChanges: readonly Change[],
  ) {}

  /**
   * Loads definitions files and compares them with the broker. No request is sent if the files are invalid.
   *
   * @throws ToolError (64) for an invalid `--only`, (65) for invalid files; ConfigError (78) if the files are for
   *   another cluster
   */
  static async fromFiles(
    client: HttpClient,
    files: readonly string[],
    loadOptions: LoadOptions,
    options: ComparisonOptions,
  ): Promise<Comparison> {
    const filter = new ItemFilter(options.only)
    return Comparison.fromDesiredState(client, await loadDesiredState(files, loadOptions), options, filter)
  }

  /**
   * @throws ToolError (65) if an object depends on a missing one; ConfigError (78) if the files are for another cluster
   */
  static async fromDesiredState(
    client: HttpClient,
    desired: DesiredState,
    options: ComparisonOptions = {},
    filter = new ItemFilter(undefined),
  ): Promise<Comparison> {
    const cluster = await overview.getClusterName(client)
    if (desired.cluster !== undefined && desired.cluster !== cluster)
      throw new ConfigError(`the files are for the cluster ${quote(desired.cluster)}, and this is ${quote(cluster)}.`)
    const replan = (client: HttpClient) => fetchPlan(client, desired, options, filter)
    const plan = await replan(client)
    const {isExcluded = () => false} = options
    const excludedChanges = plan.changes.filter(isExcluded)
    plan.changes = plan.changes.filter((change) => !isExcluded(change))
    await addEffects(client, plan)
    const encodedSecrets = [...desired.secrets].flatMap((secret) => [...listEncodings(secret)])
    const quotesSecret = (text: string) => encodedSecrets.some((secret) => text.includes(secret))
    // The limit in a live policy may also have come from a reference.
    const isPublic = ({from, to}: Difference) =>
      ![from, to].some((value) =>
        typeof value === 'string' ? quotesSecret(value) : desired.secrets.has(String(value)),
      )
    for (const loss of plan.losses)
      loss.fields = loss.fields.map((field) => (isPublic(field) ? field : {path: field.path}))
    for (const each of plan.changes.flatMap(({behaviour = []}) => behaviour))
      if (quotesSecret(each.message)) each.message = `${each.feature} changes`
    const listedItems = [...desired.present.values(), ...desired.absent.values()].filter(({kind, item}) =>
      filter.matches(kind, item),
    )
    const shovelNotes = await addShovelEffects(client, listedItems, plan.changes)
    const {recoveries, notes: journalNotes} = await planRecoveries(client, listedItems, plan, options.selection)
    plan.recoveries = recoveries
    const argumentNotes = (await versions.list(client)).flatMap((version) => describeIgnoredArguments(plan, version))
    const notes = [...new Set([...desired.notes, ...argumentNotes, ...shovelNotes, ...journalNotes])]
    return new Comparison(cluster, plan, desired.secrets, notes, replan, excludedChanges)
  }
}

const describeIgnoredArguments = ({changes}: Plan, version: string): string[] =>
  changes
    .flatMap(({kind, action, item}) => (kind === queue && action !== 'delete' ? Object.keys(item.arguments ?? {}) : []))
    .filter((name) => isNewerSetting(name, version))
    .map((name) => `the queue argument ${name} has no effect on RabbitMQ ${version}`)

async function fetchPlan(client: HttpClient, desired: DesiredState, options: PruneOptions, filter: ItemFilter) {
  const categories = new Set([
    ...desired.scopes.map(({category}) => category),
    ...[...desired.absent.values()].map(({kind}) => kind.category),
  ])
  const comparedKinds = kinds.filter((kind) => categories.has(kind.category) && filter.matchesKind(kind))
  const live = await fetchLiveState(client, comparedKinds, desired.vhosts)
  const [caller, nodeVersions] = await Promise.all([session.whoami(client), versions.list(client)])
  return createPlan(withLiveNulls(desired, live), live, {
    ...options,
    username: caller.name,
    versions: nodeVersions,
    isSelected: filter.matches,
  })
}

/** An export has the text `undefined` for a null argument, so its item stands for the live objects with either value. */
function withLiveNulls(desired: DesiredState, live: LiveState): DesiredState {
  const present = new Map(desired.present)
  for (const {kind, item} of live.list()) {
    if (findNullEntry(item.arguments) === undefined) continue
    const exported = withNullsAsText(item)
    const entry = desired.present.get(keyOf(kind, exported))
    if (!entry?.isAmbiguous || toCanonicalJson(entry.item.arguments) !== toCanonicalJson(exported.arguments)) continue
    if (!live.find(kind, exported)) present.delete(keyOf(kind, exported))
    present.set(keyOf(kind, item), {...entry, item: {...entry.item, arguments: item.arguments ?? {}}})
  }
  return {...desired, present}
}
