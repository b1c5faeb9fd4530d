import type {HttpClient} from '../../../client/http/client.ts'
import {groupBy} from '../../../lib/collections.ts'
import {ignoreError, ToolError} from '../../../lib/errors.ts'
import {awaitInOrder} from '../../../lib/parallel.ts'
import {formatList} from '../../../lib/text.ts'
import {
  type EffectiveSettings,
  listChangedSettings,
  listPossibleSettings,
  type QueueState,
} from '../../../model/behaviour/settings.ts'
import {user} from '../kinds/index.ts'
import {itemKeyOf} from '../kinds/kind.ts'
import {redactReason} from '../load/secrets.ts'
import type {Comparison} from '../plan/comparison.ts'
import {movesMessages, type Plan, vhostNameOf} from '../plan/plan.ts'
import {loadPlanState} from '../plan/risks.ts'
import {findUnusableQueues} from '../plan/unusable_queues.ts'
import type {Execution} from './revalidate.ts'

/**
 * Marks an applied change as failed if its object still differs, or if its queue has other effective settings than
 * predicted, or unusable replicas. A check is skipped if the broker cannot be read.
 */
export async function verifyChanges(execution: Execution, {replan}: Comparison): Promise<void> {
  const {client, changes, outcomes} = execution
  const replanning = replan(client).catch(ignoreError(ToolError))
  const [, remainingPlan] = await awaitInOrder([verifyBehaviour(execution).catch(ignoreError(ToolError)), replanning])
  const keys = new Set(remainingPlan?.changes.map(({kind, item}) => itemKeyOf(kind, item)))
  const reason = 'the broker reported no error, but the object does not match the desired state'
  for (const change of changes.filter(outcomes.isDone))
    if (keys.has(itemKeyOf(change.kind, change.item)))
      outcomes.fail(change, `${reason}. Run diff to see the differences.`)
  if (remainingPlan) await verifyReplicas(execution, remainingPlan)
}

/**
 * An interrupted declaration can leave a quorum queue without a running replica or leader, and the broker still reports
 * success when the queue is declared again.
 */
async function verifyReplicas({client, changes, outcomes}: Execution, {unchangedQuorumQueues}: Plan): Promise<void> {
  const quorumKeys = new Set(unchangedQuorumQueues.map(({kind, item}) => itemKeyOf(kind, item)))
  // A replacement checks the queue itself before it moves messages back.
  const declared = changes.filter(
    (change) =>
      outcomes.isDone(change) && !movesMessages(change) && quorumKeys.has(itemKeyOf(change.kind, change.item)),
  )
  for (const {queue, isBroken, description} of await findUnusableQueues(client, declared)) {
    if (isBroken) outcomes.fail(queue, `${description}.`)
    else client.warn(`${description}.`)
  }
}

/** A queue's effective settings differ from the predicted ones if, for example, someone has since changed a policy. */
async function verifyBehaviour({client, changes, outcomes}: Execution): Promise<void> {
  const doneChanges = changes.filter(outcomes.isDone).filter(({effects}) => effects.expectedSettings)
  for (const [vhost, group] of groupBy(doneChanges, vhostNameOf)) {
    const state = await loadPlanState(client, vhost, [])
    for (const change of group.filter(({item}) => state.findQueue(String(item.name)))) {
      const unexpected = findUnexpectedSettings(
        state.queueState(String(change.item.name)),
        change.effects.expectedSettings ?? [],
      )
      if (!unexpected) continue
      const reason = `the queue exists, but its ${formatList(unexpected)} is not as planned`
      outcomes.fail(change, `${reason}. Run describe_queue to see its policy.`)
    }
  }
}

function findUnexpectedSettings({queue, rules}: QueueState, expected: readonly EffectiveSettings[]) {
  const actual = listPossibleSettings({queue: {policy: null, ...queue}, rules})
  const differences = actual.flatMap((settings) => expected.map((each) => listChangedSettings(each, settings)))
  return differences.some(({length}) => length === 0) ? undefined : differences[0]
}

/** Returns the client for requests after a plan, which may have changed the password of rmqctl's own user. */
export function withNewPassword({client, changes, outcomes, username}: Execution): HttpClient {
  const ownChange = changes.filter(outcomes.isDone).find(({kind, item}) => kind === user && item.name === username)
  const password = ownChange?.item.password
  return password === undefined ? client : client.withCredentials({username, password: String(password)})
}

/** Replaces secrets in the errors of failed changes with `****`, ignoring `secrets` of under four characters. */
export function redactErrors({io, changes, outcomes}: Execution, secrets: ReadonlySet<string>): void {
  const redactor = io.requestRedactor
  const redactableSecrets = [...secrets].filter(({length}) => length > 3)
  for (const change of changes) {
    const {error} = outcomes.get(change)
    if (error === undefined) continue
    const redactedError = redactableSecrets.reduce(
      (text, secret) => text.replaceAll(secret, '****'),
      redactor.text(error),
    )
    outcomes.fail(change, redactReason(redactor, redactedError))
  }
}
