import {VhostNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {AlreadyApplied, type Guard} from '../../../client/http/guards.ts'
import {repeatAfterDelay, untilWritten} from '../../../client/http/revalidation.ts'
import {clock} from '../../../lib/clock.ts'
import {groupBy, groupValues} from '../../../lib/collections.ts'
import {isSameJson, type JsonObject} from '../../../lib/json.ts'
import {type Risk, type RiskObject, toRiskKey} from '../../../model/risks/risk.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import type {Io} from '../../../output/io.ts'
import {awaitExactCounts, type IdlePeriods} from '../../state/idle_queues.ts'
import {measureChangeRisks} from '../../state/risks.ts'
import {parameter, queue, vhost} from '../kinds/index.ts'
import {fetchItems, itemKeyOf} from '../kinds/kind.ts'
import {listDifferences} from '../kinds/values.ts'
import {describeItem, quote} from '../load/naming.ts'
import {loadAffectedState} from '../plan/affected_state.ts'
import {analyseDisconnections, mayDisconnect} from '../plan/disconnections.ts'
import {fetchLinkRisks, fetchShovelRouteRisks, mayBreakShovel} from '../plan/links.ts'
import {fetchVhostContents} from '../plan/live_state.ts'
import type {Outcomes} from '../plan/outcomes.ts'
import {type Change, isPolicyKind, isRiskOf, vhostNameOf} from '../plan/plan.ts'
import {predictState} from '../plan/prediction.ts'
import {findPlanRisks, needsState, observeDeletedQueues} from '../plan/risks.ts'

export interface Execution {
  client: HttpClient
  io: Io
  /** All changes of the plan. */
  changes: readonly Change[]
  outcomes: Outcomes
  /** The proofs that quorum queues are empty, without which they are not deleted. `checkRisks` updates them. */
  idlePeriods: IdlePeriods
  username: string
  isAdministrator: boolean
  /** Whether the command line allows a queue or an exchange to lose messages. */
  allowsLoss: (object: RiskObject) => boolean
  /** Whether the command line allows every queue and exchange to lose messages. */
  allowsAnyLoss: boolean
  /** Whether a replacement may block users that the plan does not name. */
  allowsBlocking?: boolean
  /** Aborted when the command is interrupted, as by Ctrl-C. No further change then begins. */
  signal: AbortSignal
}

type Check = (execution: Execution, changes: readonly Change[]) => Promise<void>

/** Calls `check` with the pending `changes`. It records their outcomes itself; if it throws, the rest fail. */
export async function revalidate(execution: Execution, changes: readonly Change[], check: Check): Promise<void> {
  const {outcomes} = execution
  const pending = changes.filter(outcomes.isPending)
  if (pending.length === 0) return
  await check(execution, pending).catch((error) => {
    // Requests that were in flight may have completed some of the changes.
    for (const change of pending.filter(outcomes.isPending)) outcomes.failWith(change, error)
  })
}

/**
 * Fetches objects again just before they are changed. A change fails if its object was modified since the plan was
 * made, or if it deletes a virtual host that has gained objects. One that someone else has applied is done.
 */
export const checkObjects: Check = async ({client, outcomes}, changes) => {
  for (const [kind, group] of groupBy(changes.filter(mayOverwrite), (change) => change.kind)) {
    const items = group.map(({item}) => item)
    const liveItems = new Map((await fetchItems(client, kind, items)).map((item) => [itemKeyOf(kind, item), item]))
    for (const change of group) {
      const liveItem = liveItems.get(itemKeyOf(kind, change.item))
      if (isSameJson(liveItem, outcomes.interimItems.get(change) ?? change.live)) continue
      if (isAlreadyApplied(change, liveItem)) outcomes.complete(change)
      else outcomes.fail(change, withAdvice('it has changed since the plan was made'))
    }
  }
  for (const change of changes.filter(({effects}) => effects.contents).filter(outcomes.isPending)) {
    const contents = await fetchVhostContents(client, String(change.item.name))
    const newItem = contents.find(({kind, item}) => !change.effects.contents?.has(itemKeyOf(kind, item)))
    if (newItem) outcomes.fail(change, withAdvice(`it has gained the ${describeItem(newItem)} since the plan was made`))
  }
}

/** Creating a queue, an exchange or a binding overwrites nothing, because the broker keeps an existing one. */
const mayOverwrite = ({kind, action}: Change) => action !== 'create' || kind.update !== undefined

function isAlreadyApplied({kind, action, item}: Change, liveItem: JsonObject | undefined): boolean {
  if (action === 'delete' || liveItem === undefined) return action === 'delete' && liveItem === undefined
  return listDifferences(kind.align?.(item, liveItem) ?? item, liveItem).length === 0
}

/**
 * Checks the plan for risks against fresh state, just before `changes` are applied. A risk that `--allow-data-loss`
 * does not cover fails the change to the object at risk. If there is none, as when a policy causes the risk, it fails
 * all policy changes, deletions and replacements among `changes` in that virtual host.
 */
export const checkRisks: Check = async (execution, changes) => {
  const {client} = execution
  await checkLinkRisks(execution, changes)
  await checkShovelRoutes(execution, changes)
  await checkDisconnections(execution, changes)
  // The policies of the plan end an idle period too. Waiting before the load keeps the counts of classic queues current.
  await awaitExactCounts(client, await observeDeletedQueues(client, changes, execution.idlePeriods))
  const since = clock.now()
  for (const [name, group] of groupBy(changes.filter(needsState), vhostNameOf))
    await checkVhostRisks(execution, name, group, since)
}

/** Checks the planned changes to shovels and federation upstreams. */
const checkLinkRisks: Check = async (execution, changes) => {
  const {client, outcomes, allowsLoss} = execution
  const parameterChanges = changes.filter(({kind}) => kind === parameter)
  if (parameterChanges.length === 0) return
  const risks = await fetchLinkRisks(client, execution.changes.filter(outcomes.isPending), allowsLoss)
  const refused = risks.find((risk) => !allowsLoss(risk))
  if (!refused) return
  for (const change of parameterChanges.filter(outcomes.isPending))
    outcomes.fail(change, describeNewRisk(change, refused))
}

const checkShovelRoutes: Check = async ({client, changes: planned, outcomes, allowsLoss, allowsAnyLoss}, changes) => {
  if (allowsAnyLoss || !changes.some(mayBreakShovel)) return
  const risks = await fetchShovelRouteRisks(client, planned.filter(outcomes.isPending))
  failRiskyChanges(
    outcomes,
    changes.filter(mayBreakShovel),
    risks.filter((risk) => !allowsLoss(risk)),
  )
}

/** Checks the temporary queues of the users whom `changes` disconnect. */
const checkDisconnections: Check = async ({client, outcomes, allowsLoss, allowsAnyLoss}, changes) => {
  if (allowsAnyLoss) return
  const analysis = await analyseDisconnections(client, changes)
  const refused = analysis.risks.find((risk) => !allowsLoss(risk))
  if (!refused) return
  for (const [index, change] of changes.entries())
    if (analysis.changes[index]?.effects.disconnectedUsers) outcomes.fail(change, describeNewRisk(change, refused))
}

/** @param due the changes that are about to be applied */
async function checkVhostRisks(
  execution: Execution,
  name: string,
  due: readonly Change[],
  since: number,
): Promise<void> {
  const {client, outcomes} = execution
  const planned = execution.changes.filter((change) => vhostNameOf(change) === name)
  const state = await loadAffectedState(client, name, planned).catch((error) => {
    if (!(error instanceof VhostNotFound) || due.some(({action}) => action !== 'delete')) throw error
    for (const change of due) outcomes.complete(change)
  })
  if (!state || (execution.allowsAnyLoss && !due.some(promisesNoLoss))) return

  const findRisks = (each: VhostState) =>
    findRemainingRisks(each, planned, outcomes).filter((risk) => isRefused(execution, risk, due))
  // A queue that stays because its deletion has failed may depend on an object that is still to be deleted.
  while (due.some(outcomes.isPending)) {
    const {risks} = await measureChangeRisks(client, state, findRisks, since, execution.idlePeriods)
    if (risks.length === 0) break
    failRiskyChanges(outcomes, due.filter(outcomes.isPending), risks)
  }
}

function isRefused({allowsLoss}: Execution, risk: Risk, due: readonly Change[]): boolean {
  if (risk.cause !== 'deletion') return !allowsLoss(risk)
  // A deletion is checked when it is due, and loses messages only if the plan has said so.
  const owner = due.find((change) => isRiskOf(change, risk))
  return owner !== undefined && !(owner.effects.hasRisk && allowsLoss(risk))
}

function failRiskyChanges(outcomes: Outcomes, changes: readonly Change[], risks: readonly Risk[]): void {
  for (const risk of risks) {
    const owners = changes.filter((change) => isRiskOf(change, risk))
    for (const change of owners.length > 0 ? owners : changes) outcomes.fail(change, describeNewRisk(change, risk))
  }
}

const promisesNoLoss = ({kind, effects}: Change) => (kind === queue || kind === vhost) && !effects.hasRisk

/**
 * Thrown instead of sending a write, after an interruption or a failed check. Do not record an outcome when catching
 * it: the change is already marked as failed, or must stay pending.
 */
export class ChangeWithheld extends Error {}

/** The changes that have passed `checkObjects` and `checkRisks`, and the `clock.now()` at which checking began. */
export interface CheckedChanges {
  objects: readonly Change[]
  risks: readonly Change[]
  checkedAt: number
}

/**
 * Returns a function that creates a client for applying given changes, which repeats their checks before a delayed
 * write. The client throws AlreadyApplied if someone else has made the changes. It throws ChangeWithheld if a check
 * fails, or if the command was interrupted before a change to a policy, or the removal of a queue, an exchange, a
 * binding or a virtual host.
 */
export function guardChanges(execution: Execution, checked: CheckedChanges): (...changes: Change[]) => HttpClient {
  const repeatedChecks = new RepeatedChecks(execution, checked)
  return (...changes) => {
    const guards = [
      ...repeatedChecks.listGuards(changes),
      (hasWritten: boolean) => assertPending(execution, changes, hasWritten),
    ]
    return guards.reduce((guarded, guard) => guarded.withGuard(guard), execution.client)
  }
}

class RepeatedChecks {
  readonly #execution: Execution
  readonly #checkedAt: number
  readonly #overwritingChanges: ReadonlySet<Change>
  /** The changes of one virtual host share a guard. */
  readonly #riskGuards = new Map<Change, Guard>()

  constructor(execution: Execution, {objects, risks, checkedAt}: CheckedChanges) {
    // The plan lacks the temporary copies of policies.
    this.#execution = {...execution, changes: [...new Set([...execution.changes, ...risks])]}
    this.#checkedAt = checkedAt
    this.#overwritingChanges = new Set(objects.filter(mayOverwrite))
    const riskyChanges = risks.filter(
      (change) => needsState(change) || change.kind === parameter || mayDisconnect(change),
    )
    for (const group of groupValues(riskyChanges, vhostNameOf)) {
      const guard = this.#createGuard(group, checkRisks)
      for (const change of group) this.#riskGuards.set(change, guard)
    }
  }

  listGuards(changes: readonly Change[]): Guard[] {
    const riskGuards = [...new Set(changes.flatMap((change) => this.#riskGuards.get(change) ?? []))]
    const overwriting = changes.filter((change) => this.#overwritingChanges.has(change))
    if (overwriting.length === 0) return riskGuards
    const isObjectCheckSlow = changes.length > 1 || changes.some(({effects}) => effects.contents)
    if (isObjectCheckSlow) return [this.#createCombinedGuard(changes, overwriting)]
    return [...riskGuards, untilWritten(this.#createGuard(overwriting, checkObjects))]
  }

  /** With two guards, a delay during either check would make the other outdated, so they would keep repeating. */
  #createCombinedGuard(changes: readonly Change[], overwriting: readonly Change[]): Guard {
    const risky = changes.filter((change) => this.#riskGuards.has(change))
    return this.#createGuard(changes, async (execution) => {
      await revalidate(execution, overwriting, checkObjects)
      await revalidate(execution, risky, checkRisks)
    })
  }

  #createGuard(changes: readonly Change[], check: Check): Guard {
    return repeatAfterDelay(this.#execution.client, () => revalidate(this.#execution, changes, check), this.#checkedAt)
  }
}

/** @param hasWritten whether another write was sent for these changes, not counting attempts of this one */
function assertPending({outcomes, signal}: Execution, changes: readonly Change[], hasWritten: boolean): void {
  if (!hasWritten && changes.every(outcomes.isDone)) throw new AlreadyApplied()
  if (changes.some(outcomes.hasFailed) || (signal.aborted && changes.some(needsState))) throw new ChangeWithheld()
}

/**
 * Omits risks of future loss that appear only because the plan is half applied. For example, if a plan moves a length
 * limit from a policy to an argument, the argument looks like a new limit once the policy is deleted.
 */
function findRemainingRisks(state: VhostState, changes: readonly Change[], outcomes: Outcomes): Risk[] {
  const pending = changes.filter(outcomes.isPending)
  const risks = findPlanRisks(state, pending)
  const applied = changes.filter(outcomes.isDone).filter(({kind, action}) => isPolicyKind(kind) || action === 'create')
  if (risks.length === 0 || applied.length === 0) return risks
  const original = predictState(
    state,
    applied.map(({kind, item, live}) => ({kind, item: live ?? item, action: live ? 'update' : 'delete'})),
  )
  const overall = new Set(findPlanRisks(original, [...applied, ...pending]).map(toRiskKey))
  return risks.filter((risk) => risk.when === 'now' || overall.has(toRiskKey(risk)))
}

function describeNewRisk({kind}: Change, {outage, cause, ...object}: Risk): string {
  if (outage) return withAdvice(`${outage}, so its message count is unknown`)
  if (cause === 'deletion')
    return withAdvice(`${kind === vhost ? 'its queues have' : 'it has'} come into use since the plan was made`)
  return withAdvice(`the ${object.kind} ${quote(object.name)} would now lose messages`)
}

const withAdvice = (reason: string) => `${reason}. Run the command again.`
