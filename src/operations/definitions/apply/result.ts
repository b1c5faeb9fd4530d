import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import type {JsonObject} from '../../../lib/json.js'
import {withoutSecrets} from '../../../lib/redact.js'
import type {Redactor} from '../../../output/redactor.js'
import {user} from '../kinds/index.js'
import {keyOf} from '../kinds/kind.js'
import type {Comparison} from '../plan/comparison.js'
import type {Change} from '../plan/plan.js'

/** Looks whether the broker is as it was told to be, and notes where it is not. */
export async function verify(client: HttpClient, comparison: Comparison, login: string): Promise<void> {
  const {changes} = comparison.plan
  const own = changes.find(({kind, item, result}) => kind === user && item.name === login && result === 'done')
  const left = await comparison.repeat(own ? asNewSelf(client, own.item) : client).catch((error) => {
    if (error instanceof ToolError) return undefined
    throw error
  })
  if (!left) return
  const keys = new Set(left.changes.map(({kind, item}) => keyOf(kind, item)))
  for (const change of changes) {
    if (change.result !== 'done' || !keys.has(keyOf(change.kind, change.item))) continue
    change.result = 'failed'
    change.error = 'the broker accepted the change, but the object is not as wanted. Run diff to see what it has.'
  }
}

/** The same client after its own password has changed. */
const asNewSelf = (client: HttpClient, {name, password}: JsonObject) =>
  password === undefined ? client : client.as({username: String(name), password: String(password)})

/** Hides secrets in errors: brokers quote what they refuse, sometimes in a notation that cannot be searched. */
export function hideSecrets(redactor: Redactor, changes: readonly Change[], secrets: ReadonlySet<string>): void {
  const known = [...secrets].filter(({length}) => length > 3)
  for (const change of changes) {
    if (change.error === undefined) continue
    const shown = known.reduce((text, secret) => text.replaceAll(secret, '****'), redactor.text(change.error))
    change.error = redactor.isQuotedIn(shown)
      ? 'the broker refuses it. Its reason is not shown, because it quotes a secret.'
      : withoutSecrets(shown)
  }
}
