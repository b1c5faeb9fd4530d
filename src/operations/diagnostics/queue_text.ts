import type {JsonObject} from '../../lib/json.ts'
import {
  formatApproximateDuration,
  formatCount,
  formatDuration,
  formatPerSecond,
  formatQuantity,
  formatSize,
} from '../../lib/numbers.ts'
import {formatApplication} from '../../model/application.ts'
import type {DeadLetterRoute} from '../../model/dead_letters.ts'
import {countOf} from '../../model/queue_counts.ts'
import type {RetentionLimit} from '../../model/retention.ts'
import {type DescriptionListItem, formatDescriptionList} from '../../output/description_list.ts'
import type {ConsumerDescription, QueueDescription} from './queue.ts'
import type {LimitUsage, SegmentSize} from './queue_usage.ts'
import {type FindingStyle, findingToJson, formatFindingsBySeverity} from './text.ts'

/** Formats a queue description as human-readable sections. */
export function formatQueueDescription(
  description: QueueDescription,
  style: FindingStyle & {bold: (heading: string) => string},
): string[] {
  const {queue, consumers, findings} = description
  const vhostSuffix = queue.vhost === '/' ? '' : ` in vhost ${JSON.stringify(queue.vhost)}`
  const formatItems = (items: DescriptionListItem[]) => formatDescriptionList(items, style.width)
  const problems = formatFindingsBySeverity(findings, {...style, width: style.width - 2})
  const sections: [heading: string, lines: string[]][] = [
    [`Queue ${JSON.stringify(queue.name)}${vhostSuffix}`, formatItems(toSummaryEntries(description))],
    [
      'Bindings',
      formatItems(queue.bindings.map(({source, routing_key: key}) => [source, key === '' ? '(no routing key)' : key])),
    ],
    ['Consumers', description.hasKnownActivity ? formatItems(consumers.map(toConsumerEntry)) : ['  unknown']],
    ['Problems', problems.map((line) => `  ${line}`)],
  ]
  return sections
    .flatMap(([heading, lines]) => ['', style.bold(heading), ...(lines.length > 0 ? lines : ['  none'])])
    .slice(1)
}

function formatMessageCounts(queue: QueueDescription['queue']): string {
  const [messages, ready] = [countOf(queue), countOf(queue, 'messages_ready')]
  if (messages === 'unknown' || ready === 'unknown') return 'unknown'
  if (messages === 0) return 'none'
  const {messages_unacknowledged: unacked = messages - ready} = queue
  const delayed = queue.messages_delayed ? `, ${formatCount(queue.messages_delayed)} delayed` : ''
  const deadLetters = queue.messages_dlx ? `, ${formatQuantity(queue.messages_dlx, 'unconfirmed dead letter')}` : ''
  return `${formatCount(messages)}: ${formatCount(ready)} ready, ${formatCount(unacked)} unacknowledged${delayed}${deadLetters}`
}

const getRates = ({message_stats: stats}: QueueDescription['queue']) => ({
  publish: stats?.publish_details?.rate ?? 0,
  deliver_get: stats?.deliver_get_details?.rate ?? 0,
  ack: stats?.ack_details?.rate ?? 0,
})

function toSummaryEntries(description: QueueDescription): DescriptionListItem[] {
  const {queue, policy, operatorPolicy, ineffectivePolicies, deadLetters, growth} = description
  const {limits, segmentSize} = description
  const features = [queue.type, queue.durable ? 'durable' : 'transient']
  if (queue.exclusive) features.push('exclusive')
  if (queue.auto_delete) features.push('auto-delete')
  const {publish, deliver_get: deliver, ack} = getRates(queue)
  const summary: (DescriptionListItem | undefined)[] = [
    ['type', features.join(', ')],
    ['state', formatState(description)],
    queue.exclusive ? ['owner', formatOwner(description)] : undefined,
    ['messages', formatMessageCounts(queue)],
    countOf(queue) === 0 ? undefined : ['oldest', formatOldest(description)],
    growth === undefined ? undefined : ['growth', formatGrowth(growth)],
    [
      'per second',
      description.hasKnownRates
        ? `${formatPerSecond(publish)} published, ${formatPerSecond(deliver)} delivered, ${formatPerSecond(ack)} acknowledged`
        : 'unknown',
    ],
    ['limits', formatRetention(description)],
    limits.length > 0 ? ['limits used', limits.map(formatUsage).join(', ')] : undefined,
    segmentSize && ['segments', formatSegments(queue.segments, segmentSize)],
    ['policy', [policy, operatorPolicy && `operator policy ${operatorPolicy}`].filter(Boolean).join(', ') || 'none'],
    ...ineffectivePolicies.map(({name, reason}): DescriptionListItem => ['not in effect', `${name}: ${reason}`]),
    ['arguments', formatArguments(queue.arguments) || 'none'],
    deadLetters && ['dead letters', formatDeadLettering(deadLetters)],
  ]
  return summary.filter((entry) => entry !== undefined)
}

function formatState({queue}: QueueDescription): string {
  const {state, node, leader = node, members = queue.slave_nodes ?? [], online = queue.synchronised_slave_nodes} = queue
  const replicas = members.filter((member) => member !== leader)
  const offlineLabel = queue.members ? 'offline' : 'not synchronised'
  const followers = replicas.map((member) =>
    online?.includes(member) === false ? `${member} (${offlineLabel})` : member,
  )
  return `${state} on ${leader}${followers.length > 0 ? `, replicas on ${followers.join(', ')}` : ''}`
}

function formatOwner({queue, owner, hasKnownActivity}: QueueDescription): string {
  if (owner) return formatApplication(owner)
  return hasKnownActivity
    ? `unknown: only a URL of ${queue.node} shows it, a few seconds after it has connected`
    : 'unknown'
}

function formatOldest({queue, oldestAgeMs}: QueueDescription): string {
  if (oldestAgeMs === undefined) return 'unknown'
  const age = formatApproximateDuration(oldestAgeMs)
  return queue.type === 'stream' ? age : `at least ${age}, by its timestamp property`
}

function formatUsage({name, limit, used}: LimitUsage): string {
  const usedText = used === 'unknown' ? used : (name === 'max-length' ? formatCount : formatSize)(used)
  return `${usedText} of ${name === 'max-length' ? formatQuantity(limit, 'message') : formatSize(limit)}`
}

function formatSegments(count: number | undefined, {bytes, source}: SegmentSize): string {
  const condition = {argument: '', default: ' by default', policy: ' if the policy is older than the stream'}[source]
  return `${formatCount(count) || 'unknown'}, each up to ${formatSize(bytes)}${condition}; retention removes only whole segments`
}

function formatGrowth(growth: number): string {
  if (Math.abs(growth) < 0.05) return 'none in the last minute'
  return `${growth > 0 ? '' : 'shrinks by '}${formatPerSecond(Math.abs(growth))} per second in the last minute`
}

const limitFormatters: Partial<Record<RetentionLimit, (value: number) => string>> = {
  'max-length': (value) => `at most ${formatQuantity(value, 'message')}`,
  'max-length-bytes': (value) => `at most ${formatSize(value)}`,
  'message-ttl': (value) => `message TTL ${formatDuration(value)}`,
  'max-age': (value) => `maximum age ${formatDuration(value)}`,
  'delivery-limit': (value) => `delivery limit ${value}`,
  expires: (value) => `queue expires after ${formatDuration(value)} unused`,
}

function formatRetention({retention, deadLetters}: QueueDescription): string {
  const limits = Object.entries(limitFormatters).flatMap(([name, format]) => {
    const value = retention.limit(name as RetentionLimit)
    return Number.isFinite(value) ? [format(value)] : []
  })
  if (limits.length === 0) return 'none'
  if (!Number.isFinite(retention.limit('max-length')) && !Number.isFinite(retention.limit('max-length-bytes')))
    return limits.join(', ')
  const overflowText = retention.dropsOldest
    ? `the oldest ${deadLetters ? 'are dead-lettered' : 'are dropped'}`
    : 'publishes are rejected'
  return `${limits.join(', ')}; when it is full, ${overflowText}`
}

const formatArguments = (queueArguments: JsonObject) =>
  Object.entries(queueArguments)
    .map(([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    .join(' ')

function formatDeadLettering({exchange, routingKey: key, queues, ccQueues, arrival}: DeadLetterRoute): string {
  const exchangeText = exchange === '' ? 'the default exchange' : `exchange ${exchange}`
  const keyText = key === undefined ? '' : ` with routing key ${key}`
  const route = `via ${exchangeText}${keyText}`
  if (arrival === 'never') return `unroutable ${route}${ccQueues.length > 0 ? ', unless a CC header routes them' : ''}`
  if (arrival === 'certainly') return `to ${queues.join(', ')} ${route}`
  return `possibly to ${queues.join(', ') || 'a queue'} ${route}; those that match no binding are unroutable`
}

function toConsumerEntry({consumer, client, held: unackedCount}: ConsumerDescription): DescriptionListItem {
  const {consumer_tag: tag, ack_required: isAckRequired, prefetch_count: prefetchCount, active} = consumer
  const unackedText = unackedCount === undefined ? '' : formatUnacked(unackedCount, prefetchCount)
  const customTag = tag.startsWith('amq.ctag-') ? '' : `tag ${tag}`
  const details = [isAckRequired ? unackedText : 'automatic acknowledgement', active ? '' : 'on standby', customTag]
  return [client ? formatApplication(client) : 'unknown', details.filter(Boolean).join(', ')]
}

/** The broker reports the number of unacknowledged messages only for the whole channel. */
function formatUnacked(unackedCount: number, prefetchCount: number): string {
  if (prefetchCount === 0) return `${formatCount(unackedCount)} unacknowledged`
  return unackedCount > prefetchCount
    ? `${formatCount(unackedCount)} unacknowledged on its channel`
    : `${formatCount(unackedCount)} unacknowledged, prefetch ${formatCount(prefetchCount)}`
}

/** Converts a queue description to its machine-readable form, with field names in the style of the HTTP API. */
export function queueDescriptionToJson(description: QueueDescription): JsonObject {
  const {queue, growth, policy, operatorPolicy, deadLetters, consumers, findings} = description
  const {owner, limits, oldestAgeMs, segmentSize} = description
  const {consumer_details: _consumers, messages_details: _lengths, message_stats: _stats, ...queueFields} = queue
  return {
    ...queueFields,
    owner: owner ? {...owner} : null,
    oldest_message_age_seconds: oldestAgeMs === undefined ? null : Math.floor(oldestAgeMs / 1000),
    limits: limits.map(({name, limit, used}) => ({name, limit, used: used === 'unknown' ? null : used})),
    ...(segmentSize && {segments: queue.segments ?? null, max_segment_size: {...segmentSize}}),
    rates: description.hasKnownRates ? {...getRates(queue), messages: growth ?? null} : null,
    policy: policy ?? null,
    operator_policy: operatorPolicy ?? null,
    effective_policy_definition: description.policyDefinition,
    policies_without_effect: description.ineffectivePolicies,
    bindings: queue.bindings.map(({source, routing_key, arguments: args}) => ({source, routing_key, arguments: args})),
    dead_letters: deadLetters
      ? {
          exchange: deadLetters.exchange,
          routing_key: deadLetters.routingKey ?? null,
          queues: deadLetters.queues,
          arrival: deadLetters.arrival,
        }
      : null,
    consumers: !description.hasKnownActivity
      ? null
      : consumers.map(({consumer, client, held: unackedCount}) => ({
          consumer_tag: consumer.consumer_tag,
          ack_required: consumer.ack_required,
          prefetch_count: consumer.prefetch_count,
          active: consumer.active,
          messages_unacknowledged: unackedCount ?? null,
          client: client ? {...client} : null,
        })),
    findings: findings.map(findingToJson),
  }
}
