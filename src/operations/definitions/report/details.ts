import {describeMessages} from '../../../client/api/queue_counts.js'
import {canonical, isObject, type Json} from '../../../lib/json.js'
import {withoutSecrets} from '../../../lib/redact.js'
import {counted} from '../../../lib/text.js'
import {cellForTerminal} from '../../../output/terminal.js'
import {type Difference, textOf} from '../kinds/values.js'
import {type Change, keepsMessages} from '../plan/plan.js'
import type {QueueLoss} from '../plan/queue_losses.js'

/** A difference without what nobody may see. If nothing is left, only the path says that something changes. */
export function shownDifference({isSecret, item}: Change, {path, from, to}: Difference): Difference {
  const name = path === 'value' ? String(item.name) : (path.split('.').at(-1) ?? '')
  const [before, after] = [from, to].map((value) => (value === undefined ? undefined : withoutLogins(value, name)))
  if (isSecret(path) || /password/.test(path) || canonical(before) === canonical(after)) return {path}
  return {path, ...(before !== undefined && {from: before}), ...(after !== undefined && {to: after})}
}

/** A value whose texts have no user and password, each looked at by itself, under the name of its member. */
function withoutLogins(value: Json, name: string): Json {
  if (typeof value === 'string') return withoutSecrets(value, /^[a-z][a-z0-9+.-]*:\/\//i.test(value) ? 'url' : name)
  if (Array.isArray(value)) return value.map((item) => withoutLogins(item, name))
  if (!isObject(value)) return value
  return Object.fromEntries(Object.entries(value).map(([member, item]) => [member, withoutLogins(item, member)]))
}

/** What a plan says of a change, the most important first; each further text stands on a line of its own. */
export function detailsOf(change: Change): string[] {
  const {action, kind, item, differences} = change
  const effects = effectsOf(change).join('; ')
  const members = differences.filter(({path}) => action !== 'create' || path !== 'type')
  const fields = members.map((difference) => fieldText(change, difference))
  const detail = action === 'create' || (action === 'delete' && effects === '') ? kind.detail?.(item) : undefined
  const first = [...(detail ? [cellForTerminal(detail)] : []), ...fields].join('; ')
  if (action === 'replace') return [`${first} (cannot change in place)`, effects].filter(Boolean)
  return [[first, effects].filter(Boolean).join('; ')]
}

function fieldText(change: Change, difference: Difference): string {
  const shown = shownDifference(change, difference)
  const {path, to} = shown
  return change.action === 'create' && to !== undefined
    ? cellForTerminal(`${path}: ${valueText(to)}`)
    : differenceText(shown)
}

const differenceText = ({path, from, to}: Difference) =>
  from === undefined && to === undefined ? path : cellForTerminal(`${path}: ${valueText(from)} → ${valueText(to)}`)

const valueText = (value: Json | undefined) => (value === undefined ? 'none' : textOf(value))

/** What a queue loses, and by which settings. */
export function lossText({messages, fields, outage}: QueueLoss): string {
  const isDeleted = fields.some(({path}) => path === 'expires')
  const losses = [
    ...(messages === undefined ? [] : [`loses ${describeMessages(messages)}`]),
    ...(isDeleted ? ['is deleted when nobody uses it'] : []),
  ]
  return [losses.join(', ') || 'may lose messages', ...fields.map(differenceText), ...outageText(outage)].join('; ')
}

const outageText = (outage: string | undefined): string[] => (outage ? [cellForTerminal(outage)] : [])

/** What a change does beside what it is for. */
function effectsOf(change: Change): string[] {
  const {action, kind, live, queues = 0, messages, consumers, outage, bindings = [], keepOut = [], risks = []} = change
  const isVhost = kind.name === 'vhost'
  const isQueue = kind.name === 'queue'
  const isKept = keepsMessages(change)
  const isUncertain = isQueue && !isKept && live !== undefined && messages === 0 && live.type !== 'classic'
  const losses = [
    ...(messages ? [`${isKept ? 'keeps' : 'loses'} ${describeMessages(messages)}`] : []),
    ...(consumers ? [`disconnects ${counted(consumers, 'consumer')}`] : []),
  ]
  return [
    ...(queues > 0
      ? [isVhost ? `deletes ${counted(queues, 'queue')}` : `in effect on ${counted(queues, 'queue')}`]
      : []),
    ...(losses.length > 0 ? [losses.join(', ')] : []),
    ...outageText(outage),
    ...(isUncertain ? [`may hold messages, as a ${live?.type} queue`] : []),
    ...(bindings.length > 0
      ? [`${counted(bindings.length, 'binding')} ${action === 'replace' ? 'restored' : 'deleted with it'}`]
      : []),
    ...(keepOut.length > 0 ? [`keeps out clients of ${keepOut.join(', ')} meanwhile`] : []),
    ...risks,
  ]
}
