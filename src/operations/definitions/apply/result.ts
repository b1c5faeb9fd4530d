import type {HttpClient} from '../../../client/http/client.js'
import {ignoreError, ToolError} from '../../../lib/errors.js'
import type {JsonObject} from '../../../lib/json.js'
import type {Redactor} from '../../../output/redactor.js'
import {user} from '../kinds/index.js'
import {keyOf} from '../kinds/kind.js'
import {redactReason} from '../load/secrets.js'
import {verifyBehaviour} from '../plan/behaviour.js'
import type {Comparison} from '../plan/comparison.js'
import type {Change} from '../plan/plan.js'

/**
 * Plans again and marks applied changes as failed if their objects still differ from the desired state, or their queues
 * from the planned behaviour. Does nothing if the broker cannot be read.
 *
 * @param username the user that rmqctl authenticates as, whose password the plan may have changed
 */
export async function verifyChanges(client: HttpClient, comparison: Comparison, username: string): Promise<void> {
  const {changes} = comparison.plan
  const currentUserChange = changes.find(
    ({kind, item, result}) => kind === user && item.name === username && result === 'done',
  )
  const currentClient = currentUserChange ? withNewPassword(client, currentUserChange.item) : client
  await verifyBehaviour(currentClient, changes).catch(ignoreError(ToolError))
  const remainingPlan = await comparison.replan(currentClient).catch(ignoreError(ToolError))
  if (!remainingPlan) return
  const keys = new Set(remainingPlan.changes.map(({kind, item}) => keyOf(kind, item)))
  for (const change of changes) {
    if (change.result !== 'done' || !keys.has(keyOf(change.kind, change.item))) continue
    change.result = 'failed'
    change.error =
      'the broker accepted the change, but the object does not match the desired state. Run diff to see the differences.'
  }
}

/** Returns a client that authenticates with the current user's new password, if it has one. */
const withNewPassword = (client: HttpClient, {name, password}: JsonObject) =>
  password === undefined ? client : client.withCredentials({username: String(name), password: String(password)})

/** Redacts secrets from the errors of changes, as `redactReason` does. */
export function redactErrors(redactor: Redactor, changes: readonly Change[], secrets: ReadonlySet<string>): void {
  const redactableSecrets = [...secrets].filter(({length}) => length > 3)
  for (const change of changes) {
    if (change.error === undefined) continue
    const redactedError = redactableSecrets.reduce(
      (text, secret) => text.replaceAll(secret, '****'),
      redactor.text(change.error),
    )
    change.error = redactReason(redactor, redactedError)
  }
}
