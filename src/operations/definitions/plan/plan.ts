import type {Count} from '../../../client/api/queue_counts.js'
import {byBytes} from '../../../lib/byte_order.js'
import {isObject, type JsonObject} from '../../../lib/json.js'
import {binding, kinds, permission, user, vhost} from '../kinds/index.js'
import {isInVhost, isUsual, type Kind, keyOf, nameOf} from '../kinds/kind.js'
import {compare, type Difference} from '../kinds/values.js'
import type {Listed, Wanted} from '../load/desired_state.js'
import type {Override} from '../load/overrides.js'
import {type Found, homelessError, Known, needsOf} from './dependencies.js'
import type {Live} from './live_state.js'
import type {QueueLoss} from './queue_losses.js'

export type Action = 'create' | 'update' | 'replace' | 'delete'

/** The option that allows a change. */
export type Need = 'replace' | 'disconnect' | 'allow-data-loss'

/** One step from what the broker has to what the files want. */
export interface Change {
  action: Action
  kind: Kind
  /** As the files want it; for an object that is deleted, as it is. */
  item: JsonObject
  /** As it is on the broker. */
  live?: JsonObject
  differences: Difference[]
  isSecret: Listed['isSecret']
  needs: Need[]
  /** What is lost with a queue, or with a virtual host. */
  messages?: Count
  consumers?: number
  /** Set if that queue, or one in that virtual host, is unavailable: see `describeOutage`. */
  outage?: string
  /** The keys of all that is in a virtual host which is deleted. */
  contents?: ReadonlySet<string>
  /** The queues on which a policy is in effect. */
  queues?: number
  /** The users whose clients are kept out while a queue is replaced. The user that rmqctl logs in as is never one. */
  keepOut?: string[]
  /** What may get lost while an object is replaced, as clauses. */
  risks?: string[]
  /** The bindings that go with an object; they are restored when it is replaced. */
  bindings?: JsonObject[]
  /** Why the broker would refuse it. */
  objection?: string
  /** Whether a request for it is under way. */
  isUnderWay?: boolean
  result?: 'done' | 'failed' | 'skipped'
  error?: string
  /** Whether something of it was done, or may have been, also if it failed. */
  hasBegun?: boolean
}

/** Whether a queue is replaced with its messages. A shovel cannot take them out of a stream, or out of an unavailable queue. */
export const keepsMessages = ({action, live, outage}: Change): boolean =>
  action === 'replace' && live?.type !== 'stream' && outage === undefined

export interface Plan {
  changes: Change[]
  /** What queues lose by changed policies. */
  losses: QueueLoss[]
  unchanged: number
  /** Objects of the broker, in the categories and virtual hosts of the files, that no file lists and that stay. */
  unlisted: number
  /** Whether `--prune` would delete some of them. */
  isPrunable: boolean
  /** Those among them that `--prune-vhosts` or `--prune-users` would delete if the broker did not protect them. */
  guarded: Found[]
  /** What files list although RabbitMQ makes it itself. */
  builtIn: number
  /** Bindings of an export whose queue or exchange is nowhere. */
  dangling: number
  /** What files with --override have changed. */
  overrides: Override[]
}

export interface PlanOptions {
  prune?: boolean
  pruneUsers?: boolean
  pruneVhosts?: boolean
  /** The user that rmqctl logs in as, who is never deleted. */
  login: string
  /** Of the broker, such as `4.0.5`. */
  release: string
  /** Whether an object belongs to the part of the files that was asked for. */
  isChosen: (kind: Kind, item: JsonObject) => boolean
}

/**
 * Compares what files want with what a broker has.
 * @throws ToolError (65) for an object that needs another one, such as a queue its virtual host, which is nowhere
 */
export async function makePlan(wanted: Wanted, live: Live, options: PlanOptions): Promise<Plan> {
  const isChosen = ({kind, item}: Listed) => options.isChosen(kind, item)
  const absent = [...wanted.absent.values()].filter(isChosen)
  const known = new Known(wanted, live)
  const listed: Listed[] = []
  const homeless: Listed[] = []
  for (const each of wanted.listed.values())
    if (isChosen(each)) (known.lacksNothing(each) ? listed : homeless).push(each)
  const problems = homeless.filter((each) => !(each.isExported && each.kind === binding))
  if (problems.length > 0) throw await homelessError(problems, known)

  const compared = listed.map((each) => changeTo(each, live.find(each.kind, each.item), options.release))
  const changes = compared.filter((change) => change !== undefined)
  const unlisted = unlistedOf(wanted, live, options)
  const pruned = unlisted.filter((each) => isPruned(each, wanted, live, options))
  const gone = absent.flatMap(({kind, item}) => {
    const there = live.find(kind, item)
    return there ? [{kind, item: there}] : []
  })
  const all = [...changes, ...withoutContents([...gone, ...pruned]).map(deletion)]
  return {
    changes: all.sort(byKindAndName),
    losses: [],
    unchanged: compared.length - changes.length,
    unlisted: unlisted.length - pruned.length,
    isPrunable: !options.prune && unlisted.some((each) => isPruned(each, wanted, live, {...options, prune: true})),
    guarded: unlisted.filter((each) => isGuarded(each, options)),
    builtIn: wanted.builtIn.filter(isChosen).length,
    dangling: homeless.length,
    overrides: wanted.overrides.filter(({listed}) => options.isChosen(listed.kind, listed.item)),
  }
}

/** In the order in which kinds are created, so that equal plans read the same. */
const byKindAndName = (one: Change, other: Change) =>
  kinds.indexOf(one.kind) - kinds.indexOf(other.kind) ||
  byBytes(keyOf(one.kind, one.item), keyOf(other.kind, other.item))

const deletion = ({kind, item}: Found): Change => ({
  action: 'delete',
  kind,
  item,
  live: item,
  differences: [],
  isSecret: () => false,
  needs: [],
})

function changeTo({kind, item, isSecret}: Listed, live: JsonObject | undefined, release: string): Change | undefined {
  const objection = kind.objection?.(item, live, release)
  const common = {kind, item, isSecret, ...(objection !== undefined && {objection})}
  if (!live) return {...common, action: 'create', differences: membersOf(kind, item), needs: []}
  const differences = compare(kind.align?.(item, live) ?? item, live)
  if (differences.length === 0) return undefined
  const isReplaced = !kind.update
  const needs: Need[] = isReplaced ? ['replace'] : []
  return {...common, action: isReplaced ? 'replace' : 'update', live, differences, needs}
}

/** What a new object has besides its name and the defaults. */
function membersOf(kind: Kind, item: JsonObject): Difference[] {
  const members = Object.entries(item).filter(
    ([name, value]) => !kind.identity.includes(name) && !isUsual(kind, name, value),
  )
  const nothing = members.flatMap(([name, value]) => (isObject(value) ? [[name, {}] as const] : []))
  return compare(Object.fromEntries(members), Object.fromEntries(nothing))
}

/** What the broker has in the lists that files describe, and no file names. */
function unlistedOf({scopes, listed, absent}: Wanted, live: Live, {isChosen}: PlanOptions): Found[] {
  const described = new Set(scopes.map(({category, vhost: name}) => `${category} ${name}`))
  const isDescribed = ({category}: Kind, {vhost: name}: JsonObject) => described.has(`${category} ${name}`)
  const unlisted = kinds
    .flatMap((kind) => live.all(kind).map((item) => ({kind, item})))
    .filter(({kind, item}) => {
      const key = keyOf(kind, item)
      return (
        isDescribed(kind, item) &&
        !listed.has(key) &&
        !absent.has(key) &&
        !kind.isBuiltIn?.(item) &&
        isChosen(kind, item)
      )
    })
  if (unlisted.length === 0) return []
  // A binding names its queue too.
  const needed = [...listed.values()].flatMap(({kind, item}) => needsOf(kind, item))
  const named = new Set(needed.map(({kind, item}) => keyOf(kind, item)))
  return unlisted.filter(({kind, item}) => !named.has(keyOf(kind, item)))
}

const isAsked = (kind: Kind, {prune, pruneUsers, pruneVhosts}: PlanOptions): boolean =>
  (kind === user ? pruneUsers : kind === vhost ? pruneVhosts : prune) === true

/** Whether `--prune-users` or `--prune-vhosts` would delete an object if the broker did not protect it. */
const isGuarded = ({kind, item}: Found, options: PlanOptions): boolean =>
  (kind === user || kind === vhost) && isAsked(kind, options) && kind.isSpared?.(item) === true && item.name !== '/'

function isPruned({kind, item}: Found, {scopes}: Wanted, live: Live, options: PlanOptions): boolean {
  if (kind.isLeftover?.(item)) return true
  const {login} = options
  const isOfLogin = login === (kind === user ? item.name : kind === permission ? item.user : undefined)
  const isInScope = scopes.some(
    ({category, vhost: name, owns}) =>
      category === kind.category && name === item.vhost && (!owns || (isInVhost(kind) && owns.test(nameOf(item)))),
  )
  return isAsked(kind, options) && isInScope && !isOfLogin && !isSpared(kind, item, live)
}

/** Whether `--prune` leaves an object alone. A binding of what is spared is spared too: it may be that of a connected client. */
const isSpared = (kind: Kind, item: JsonObject, live: Live): boolean =>
  kind.isSpared?.(item) === true ||
  (kind === binding &&
    needsOf(kind, item).some((end) => {
      const found = live.find(end.kind, end.item)
      return end.kind !== vhost && found !== undefined && isSpared(end.kind, found, live)
    }))

/** Deletions without those of what goes along: the contents of a virtual host, permissions of a user, bindings of a queue. */
function withoutContents(deleted: readonly Found[]): Found[] {
  const keys = new Set(deleted.map(({kind, item}) => keyOf(kind, item)))
  return deleted.filter(
    ({kind, item}) => !needsOf(kind, item).some((needed) => keys.has(keyOf(needed.kind, needed.item))),
  )
}
