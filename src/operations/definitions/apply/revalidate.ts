import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {canonical, type JsonObject} from '../../../lib/json.js'
import {groupBy} from '../../../lib/text.js'
import {queue, vhost} from '../kinds/index.js'
import {keyOf} from '../kinds/kind.js'
import {compare} from '../kinds/values.js'
import {nameIn, quoted} from '../load/naming.js'
import type {Change} from '../plan/plan.js'
import {addPolicyEffects} from '../plan/policy_effects.js'
import {contentsOf, isLoss, type Usage, usageOf} from '../plan/usage.js'

/**
 * Looks at objects again right before they are changed. A change fails if its object is no longer what the plan shows, or holds
 * more. It counts as done if somebody else has made it.
 */
export async function lookAgain(client: HttpClient, changes: readonly Change[]): Promise<void> {
  for (const [kind, own] of groupBy(changes.filter(overwrites), (change) => change.kind)) {
    const vhosts = [...new Set(own.map(({item}) => String(item.vhost)))]
    const there = new Map((await kind.list(client, vhosts)).map((item) => [keyOf(kind, item), item]))
    for (const change of own) {
      const now = there.get(keyOf(kind, change.item))
      if (canonical(now) === canonical(change.live)) continue
      if (isMade(change, now)) change.result = 'done'
      else refuse(change, 'it has changed since the plan was made')
    }
  }
  const removed = changes.filter(({action, result}) => action === 'delete' && result === undefined)
  await lookIntoQueues(client, removed)
  await lookIntoVhosts(client, removed)
}

/** The broker refuses to create a queue, an exchange or a binding that is there. */
const overwrites = ({kind, action}: Change) => action !== 'create' || kind.update !== undefined

function isMade({kind, action, item}: Change, now: JsonObject | undefined): boolean {
  if (action === 'delete' || now === undefined) return action === 'delete' && now === undefined
  return compare(kind.align?.(item, now) ?? item, now).length === 0
}

async function lookIntoQueues(client: HttpClient, removed: readonly Change[]): Promise<void> {
  const empty = removed.filter(({kind, needs}) => kind === queue && !needs.includes('allow-data-loss'))
  for (const [name, own] of groupBy(empty, ({item}) => String(item.vhost))) {
    const usage = await usageOf(client, name)
    for (const change of own) {
      const now = usage.get(String(change.item.name))
      if (now && isLoss(now)) refuse(change, whyLoss(now, 'it is in use since the plan was made'))
    }
  }
}

async function lookIntoVhosts(client: HttpClient, removed: readonly Change[]): Promise<void> {
  for (const change of removed.filter(({kind}) => kind === vhost)) {
    const {item, contents} = change
    const name = String(item.name)
    const added = (await contentsOf(client, name)).find(([kind, each]) => !contents?.has(keyOf(kind, each)))
    if (added) refuse(change, `it holds the ${nameIn({kind: added[0], item: added[1]})} since the plan was made`)
  }
}

/**
 * Counts the messages of a virtual host right before it is deleted. The broker has no condition for that.
 * @throws ToolError (2) if a queue may hold messages, or has consumers
 */
export async function assertVhostUnused(client: HttpClient, name: string): Promise<void> {
  const used = [...(await usageOf(client, name)).values()].find(isLoss)
  if (used)
    throw new ToolError(
      `${whyLoss(used, 'its queues are in use since the plan was made')}. Run apply again.`,
      'differs',
    )
}

const whyLoss = ({outage}: Pick<Usage, 'outage'>, otherwise: string): string =>
  outage ? `${outage}, so its message count is unknown` : otherwise

/**
 * Looks at queues again right before their policies change, or before they are replaced. Messages that have come since the plan was
 * made are not lost.
 */
export async function lookAtQueues(client: HttpClient, changes: readonly Change[]): Promise<void> {
  for (const [name, own] of groupBy(changes, ({item}) => String(item.vhost)))
    for (const loss of await addPolicyEffects(client, name, own))
      for (const change of own)
        if (change.kind !== queue || change.item.name === loss.name)
          refuse(change, whyLoss(loss, `the queue ${quoted(loss.name)} would lose messages by now`))
}

function refuse(change: Change, reason: string): void {
  change.result = 'failed'
  change.error = `${reason}. Run apply again.`
}
