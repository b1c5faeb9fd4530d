import {statisticsDisabledReason} from '../../../lib/errors.ts'
import {isSameJson, type Json} from '../../../lib/json.ts'
import {redactSecrets} from '../../../lib/redact.ts'
import {pluralize} from '../../../lib/text.ts'
import {describeMessages} from '../../../model/queue_counts.ts'
import {type Difference, formatFieldValue, mapScalars} from '../kinds/values.ts'
import {type Change, keepsMessages} from '../plan/plan.ts'

/** Redacts the values of a difference. Returns only the path if the field is secret, or if only secrets differ. */
export function redactDifference({isSecret, item}: Change, {path, from, to}: Difference): Difference {
  const name = path === 'value' ? String(item.name) : (path.split('.').at(-1) ?? '')
  const [before, after] = [from, to].map((value) => (value === undefined ? undefined : redactCredentials(value, name)))
  if (isSecret(path) || /password/.test(path) || isSameJson(before, after)) return {path}
  return {path, ...(before !== undefined && {from: before}), ...(after !== undefined && {to: after})}
}

/** A string that starts with a scheme is treated as a URL, whatever the `name` of its field. */
const redactCredentials = (value: Json, name: string): Json =>
  mapScalars(value, (scalar, path) => {
    if (typeof scalar !== 'string') return scalar
    const field = path.findLast((segment) => typeof segment === 'string') ?? name
    return redactSecrets(scalar, /^[a-z][a-z0-9+.-]*:\/\//i.test(scalar) ? 'url' : field)
  })

/** Returns the lines that describe a change in a plan, the most important first. */
export function describeChange(change: Change): string[] {
  const {action, kind, item, redactedItem = item, differences} = change
  const effects = describeEffects(change).join('; ')
  const relevantDifferences = differences.filter(({path}) => action !== 'create' || path !== 'type')
  const fields = relevantDifferences.map((difference) => formatField(change, difference))
  const detail =
    action === 'create' || (action === 'delete' && effects === '') ? kind.detail?.(redactedItem) : undefined
  const firstLine = [...(detail ? [detail] : []), ...fields].join('; ')
  if (action === 'replace') return [`${firstLine} (cannot change in place)`, effects].filter(Boolean)
  return [[firstLine, effects].filter(Boolean).join('; ')]
}

function formatField(change: Change, difference: Difference): string {
  const redactedDifference = redactDifference(change, difference)
  const {path, to} = redactedDifference
  return change.action === 'create' && to !== undefined
    ? `${path}: ${formatOptionalValue(to)}`
    : formatDifference(redactedDifference)
}

/** Formats a difference, such as `max-length: 100 → 1`. */
export const formatDifference = ({path, from, to}: Difference) =>
  from === undefined && to === undefined ? path : `${path}: ${formatOptionalValue(from)} → ${formatOptionalValue(to)}`

const formatOptionalValue = (value: Json | undefined) => (value === undefined ? 'none' : formatFieldValue(value))

function describeEffects(change: Change): string[] {
  const {action, kind} = change
  const {
    queues = 0,
    outage,
    bindings = [],
    blockedUsers = [],
    shovels = [],
    grantee,
    disconnectedUsers,
  } = change.effects
  const losses = describeUsage(change)
  const effects: string[] = []
  if (queues > 0) effects.push(`${kind.name === 'vhost' ? 'deletes' : 'in effect on'} ${pluralize(queues, 'queue')}`)
  if (losses.length > 0) effects.push(losses.join(', '))
  if (outage) effects.push(outage)
  if (grantee !== undefined) effects.push(`grants ${grantee} all permissions`)
  if (bindings.length > 0)
    effects.push(`${pluralize(bindings.length, 'binding')} ${action === 'replace' ? 'restored' : 'deleted with it'}`)
  if (change.effects.restrictedExchanges) effects.push('keeps the topic permissions')
  if (blockedUsers.length > 0)
    effects.push(`temporarily blocks clients of ${blockedUsers.join(', ')} from connecting to any vhost`)
  if (disconnectedUsers) effects.push(`disconnects clients of ${disconnectedUsers.join(', ')}`)
  for (const {name} of shovels) effects.push(`temporarily deletes shovel ${name}`)
  return effects
}

function describeUsage(change: Change): string[] {
  const {messages, consumers} = change.effects
  const verb = change.effects.hasRisk ? 'moves' : 'keeps'
  const losses: string[] = []
  if (messages) losses.push(`${keepsMessages(change) ? verb : 'loses'} ${describeMessages(messages)}`)
  if (consumers === 'unknown')
    losses.push(`may disconnect consumers, which are unknown because ${statisticsDisabledReason}`)
  else if (consumers) losses.push(`disconnects ${pluralize(consumers, 'consumer')}`)

  return losses
}
