import pRetry from 'p-retry'

import {isGone} from '../../../client/api/broker_errors.js'
import * as bulk from '../../../client/api/bulk.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import type {JsonObject} from '../../../lib/json.js'
import {inParallel} from '../../../lib/parallel.js'
import type {Io} from '../../../output/io.js'
import {kinds, operatorPolicy, permission, policy, queue, user, vhost, vhostLimits} from '../kinds/index.js'
import {definitionOf, type Kind, keyOf} from '../kinds/kind.js'
import {loosened} from '../kinds/vhost_limits.js'
import type {Change} from '../plan/plan.js'
import {noteFailure} from './outcome.js'
import {inSafeOrder} from './policy_order.js'
import {replaceObjects} from './replacements.js'
import {assertVhostUnused, lookAgain, lookAtQueues} from './revalidate.js'

export interface Caller {
  name: string
  isAdministrator: boolean
  /** Whether queues may lose messages, since the caller has seen the plan and allowed it. */
  allowsLoss: boolean
  /** Once it is aborted, no further change is begun. */
  signal: AbortSignal
  io: Io
}

/** How many objects go into the first import, and into any: brokers limit the size of a body. */
const firstSize = 200
const largestSize = 5000

/** How long an import should take, so that one can see how far it is and stop it in between. */
const importMs = 2000

/**
 * Makes the changes of a plan, stage by stage, and writes the result into each. When a change fails, the others of its stage
 * are still made, and no stage after it is begun.
 */
export async function carryOut(client: HttpClient, changes: readonly Change[], caller: Caller): Promise<void> {
  for (const stage of stagesOf(changes, caller)) {
    await stage(client)
    if (changes.some(({result}) => result === 'failed') || caller.signal.aborted) break
  }
  for (const change of changes) change.result ??= 'skipped'
}

type Stage = (client: HttpClient) => Promise<void>

/**
 * Creations and changes in the order of the kinds, then deletions in the reverse order, and the caller's own user at last. Old
 * policies go as soon as the new ones are there.
 */
function stagesOf(changes: readonly Change[], caller: Caller): Stage[] {
  const isOwn = ({kind, item}: Change) => kind === user && item.name === caller.name
  // A limit that is in the way of new queues goes before them.
  const isEarly = ({kind, action}: Change) => kind === vhostLimits && action === 'delete'
  const ofQueues = changes.filter((change) => comesWithQueues(change, changes))
  const of = (kind: Kind, isDeletion: boolean) => [
    ...changes.filter(
      (each) =>
        each.kind === kind &&
        (each.action === 'delete') === isDeletion &&
        !isOwn(each) &&
        !isEarly(each) &&
        !ofQueues.includes(each),
    ),
    ...(kind === queue && !isDeletion ? ofQueues : []),
  ]
  const newVhosts = new Set(of(vhost, false).flatMap(({action, item}) => (action === 'create' ? [item.name] : [])))
  // `default_users` grants permissions in a new virtual host. That is no concurrent change, and the file overrides them.
  const isGrantInNewVhost = ({kind, item}: Change) => kind === permission && newVhosts.has(item.vhost)
  const stage =
    (own: readonly Change[]): Stage =>
    (client) =>
      makeAll(
        client,
        own,
        caller,
        own.filter((change) => !isGrantInNewVhost(change)),
      )
  const isOfPolicies = (kind: Kind) => kind === policy || kind === operatorPolicy
  const [first, ...rest] = kinds.map((kind) =>
    isOfPolicies(kind)
      ? (client: HttpClient) => changePolicies(client, [...of(kind, false), ...of(kind, true)], caller)
      : stage(of(kind, false)),
  )
  return [
    first as Stage,
    stage(changes.filter(isEarly)),
    (client) => raiseLimits(client, of(vhostLimits, false)),
    ...rest,
    ...kinds
      .filter((kind) => !isOfPolicies(kind))
      .toReversed()
      .map((kind) => stage(of(kind, true))),
    stage(changes.filter(isOwn)),
  ]
}

/** Whether a virtual host gets another default type for the queues that are replaced in it. */
const comesWithQueues = ({kind, action, item, differences}: Change, all: readonly Change[]): boolean =>
  kind === vhost &&
  action === 'update' &&
  differences.every(({path}) => path === 'default_queue_type') &&
  all.some((other) => other.kind === queue && other.action === 'replace' && other.item.vhost === item.name)

/** Lifts limits before the queues that they would refuse; the stage of the limits then sets those that are lowered. */
async function raiseLimits(client: HttpClient, changes: readonly Change[]): Promise<void> {
  const raised = changes.flatMap((change) => {
    const limits = change.live && loosened(change.item, change.live)
    return limits ? [{change, limits}] : []
  })
  await checkAgain(
    client,
    raised.map(({change}) => change),
  )
  for (const {change, limits} of raised) {
    if (change.result !== undefined || !(await attempt(change, () => vhostLimits.create(client, limits), false)))
      continue
    change.hasBegun = true
    change.live = limits
  }
}

/** Marks the changes whose objects are not what the plan shows. */
async function checkAgain(client: HttpClient, changes: readonly Change[]): Promise<void> {
  if (client.isRehearsal || changes.length === 0) return
  await lookAgain(client, changes).catch((error) => {
    for (const change of changes) noteFailure(change, error)
  })
}

/** Marks the changes by which queues would lose more than the plan shows. */
async function checkQueues(client: HttpClient, changes: readonly Change[], caller: Caller): Promise<void> {
  if (client.isRehearsal || caller.allowsLoss || changes.length === 0) return
  await lookAtQueues(client, changes).catch((error) => {
    for (const change of changes) noteFailure(change, error)
  })
}

/** Once a step fails, the rest stays as it was: each queue still has its old policy or its new one. */
async function changePolicies(client: HttpClient, changes: readonly Change[], caller: Caller): Promise<void> {
  await checkQueues(client, changes, caller)
  const {steps, standIns} = inSafeOrder(changes.filter(({result}) => result === undefined))
  for (const step of steps) {
    await makeAll(client, step, caller)
    if (step.some(({result}) => result !== 'done')) break
  }
  for (const {of, creation, removal} of standIns) {
    const isLeft = creation.result === 'done' && removal.result !== 'done'
    if (creation.result === 'failed') Object.assign(of, {result: 'failed', error: creation.error})
    if (isLeft) of.hasBegun = true
    if (isLeft && of.result === 'done')
      Object.assign(of, {result: 'failed', error: `its former version is still there as ${creation.item.name}`})
  }
}

async function makeAll(
  client: HttpClient,
  changes: readonly Change[],
  caller: Caller,
  toCheck = changes,
): Promise<void> {
  const {isAdministrator, signal} = caller
  await checkAgain(client, toCheck)
  const isReplaced = (change: Change) => change.action === 'replace' || comesWithQueues(change, changes)
  const isImported = (change: Change) =>
    isAdministrator && change.kind.isImported && change.action !== 'delete' && !isReplaced(change)
  const imported = changes.filter((change) => change.result === undefined && isImported(change))
  let size = firstSize
  while (imported.length > 0 && !signal.aborted) {
    const began = Date.now()
    await importAll(client, imported.splice(0, size))
    size = Math.min(largestSize, Math.ceil((size * importMs) / Math.max(1, Date.now() - began)))
  }
  const replaced = changes.filter((change) => change.result === undefined && isReplaced(change))
  await checkQueues(
    client,
    replaced.filter(({kind}) => kind === queue),
    caller,
  )
  await replaceObjects(
    client,
    replaced.filter(({result}) => result === undefined),
    caller,
  )
  const left = changes.filter((change) => change.result === undefined && !isReplaced(change))
  let isCutOff = false
  const makeOne = async (change: Change) => {
    if (!(await attempt(change, () => make(client, change, isAdministrator)))) isCutOff = true
  }
  await inParallel(left, makeOne, () => !isCutOff && !signal.aborted)
}

/** What the broker refuses stays without a result, so that it is tried by itself, for the reason. */
async function importAll(client: HttpClient, changes: readonly Change[]): Promise<void> {
  const [{kind}] = changes as [Change, ...Change[]]
  for (const change of changes) change.isUnderWay = true
  try {
    const items = changes.map(({item}) => definitionOf(kind, item))
    const send = async () => {
      await bulk.create(client, kind.category, items)
      await bulk.expectMade(client, kind.category, items)
    }
    await pRetry(send, {retries: 3, minTimeout: 500, shouldRetry: ({error}) => bulk.mayBeTooEarly(error)})
    for (const change of changes) change.result = 'done'
  } catch (error) {
    const vhosts = [...new Set(changes.map(({item}) => String(item.vhost)))]
    const isRefusal = error instanceof ToolError && error.exit === 'dataError'
    const there = isRefusal ? await kind.list(client, vhosts).catch(() => undefined) : undefined
    if (!there) for (const change of changes) noteFailure(change, error)
    const keys = new Set(there?.map((item) => keyOf(kind, item)))
    for (const change of changes)
      if (change.action === 'create' && keys.has(keyOf(kind, change.item))) change.result = 'done'
  } finally {
    for (const change of changes) change.isUnderWay = false
  }
}

/** @returns whether the broker can still be reached */
async function attempt(change: Change, act: () => Promise<unknown>, isLast = true): Promise<boolean> {
  change.isUnderWay = true
  try {
    await act()
    if (isLast) change.result = 'done'
    return true
  } catch (error) {
    if (change.action === 'delete' && isGone(error)) change.result = 'done'
    else noteFailure(change, error)
    return error instanceof ToolError && error.exit !== 'unavailable' && error.exit !== 'temporary'
  } finally {
    change.isUnderWay = false
  }
}

async function make(client: HttpClient, change: Change, isAdministrator: boolean): Promise<unknown> {
  const {kind, action, item, live, needs} = change
  const isLossAllowed = needs.includes('allow-data-loss')
  if (kind === vhost && action === 'delete' && !isLossAllowed) await assertVhostUnused(client, String(item.name))
  if (action === 'create') return create(client, kind, item, isAdministrator)
  if (action === 'delete') return kind.remove(client, item, isLossAllowed)
  return (kind.update as NonNullable<Kind['update']>)(client, item, live as JsonObject)
}

/** Creates one object. An administrator needs no permissions in the virtual host for an import. */
const create = (client: HttpClient, kind: Kind, item: JsonObject, isAdministrator: boolean): Promise<unknown> =>
  isAdministrator && kind.isImported
    ? bulk.create(client, kind.category, [definitionOf(kind, item)])
    : kind.create(client, item)
