import {countOf} from '../../client/api/queue_counts.js'
import type {Limit} from '../../client/api/retention.js'
import type {JsonObject} from '../../lib/json.js'
import {amount, count, duration, rate, size} from '../../lib/numbers.js'
import {type Entry, entries} from '../../output/entries.js'
import type {Consuming, Description} from './queue.js'
import {clientText, findingObject, findingsText, type Style} from './text.js'

/** A description for people, in paragraphs. */
export function descriptionText(found: Description, style: Style & {bold: (heading: string) => string}): string {
  const {queue, consumers, findings} = found
  const where = queue.vhost === '/' ? '' : ` in vhost ${JSON.stringify(queue.vhost)}`
  const paragraphs: [heading: string, text: string][] = [
    [`Queue ${JSON.stringify(queue.name)}${where}`, entries(factsOf(found), style.width)],
    [
      'Bindings',
      entries(
        queue.bindings.map(({source, routing_key: key}) => [source, key === '' ? '(no routing key)' : key]),
        style.width,
      ),
    ],
    ['Consumers', entries(consumers.map(consumerEntry), style.width)],
    [
      'Problems',
      findingsText(findings, {...style, width: style.width - 2})
        .trimEnd()
        .replace(/^(?=.)/gm, '  '),
    ],
  ]
  return paragraphs.map(([heading, text]) => `${style.bold(heading)}\n${text || '  none'}\n`).join('\n')
}

function messagesText(queue: Description['queue']): string {
  const [messages, ready] = [countOf(queue), countOf(queue, 'messages_ready')]
  if (messages === 'unknown' || ready === 'unknown') return 'unknown'
  return messages === 0
    ? 'none'
    : `${count(messages)}: ${count(ready)} ready, ${count(messages - ready)} held by consumers`
}

function factsOf(found: Description): Entry[] {
  const {queue, policy, operatorPolicy, idlePolicies, deadLetters, growth} = found
  const features = [
    queue.durable ? 'durable' : 'transient',
    ...(queue.exclusive ? ['exclusive'] : []),
    ...(queue.auto_delete ? ['deleted after its last consumer'] : []),
  ]
  const {message_stats: stats} = queue
  const perSecond = (details: {rate?: number} | undefined) => rate(details?.rate ?? 0)
  const facts: (Entry | undefined)[] = [
    ['type', [queue.type, ...features].join(', ')],
    ['state', stateText(found)],
    ['messages', messagesText(queue)],
    growth === undefined ? undefined : ['growth', growthText(growth)],
    [
      'per second',
      `${perSecond(stats?.publish_details)} arrive, ${perSecond(stats?.deliver_get_details)} are delivered, ${perSecond(stats?.ack_details)} are acknowledged`,
    ],
    ['keeps', keepsText(found)],
    ['policy', [policy, operatorPolicy && `operator policy ${operatorPolicy}`].filter(Boolean).join(', ') || 'none'],
    ...idlePolicies.map(({name, reason}): Entry => ['not in effect', `${name}: ${reason}`]),
    ['arguments', settingsText(queue.arguments) || 'none'],
    deadLetters && ['dead letters', deadLettersText(deadLetters)],
  ]
  return facts.filter((fact) => fact !== undefined)
}

function stateText({queue}: Description): string {
  const {state, node, leader = node, members = queue.slave_nodes ?? [], online = queue.synchronised_slave_nodes} = queue
  const others = members.filter((member) => member !== leader)
  const isMissing = queue.members ? 'offline' : 'not synchronised'
  const followers = others.map((member) => (online?.includes(member) === false ? `${member} (${isMissing})` : member))
  return `${state} on ${leader}${followers.length > 0 ? `, with ${followers.join(', ')}` : ''}`
}

function growthText(growth: number): string {
  if (Math.abs(growth) < 0.05) return 'none in the last minute'
  return `${growth > 0 ? '' : 'shrinks by '}${rate(Math.abs(growth))} a second in the last minute`
}

const limitTexts: Partial<Record<Limit, (value: number) => string>> = {
  'max-length': (value) => `at most ${amount(value, 'message')}`,
  'max-length-bytes': (value) => `at most ${size(value)}`,
  'message-ttl': (value) => `each message for ${duration(value)}`,
  'max-age': (value) => `each message for ${duration(value)}`,
  'delivery-limit': (value) => `each message for up to ${amount(value + 1, 'delivery').replace(/ys$/, 'ies')}`,
  expires: (value) => `itself for ${duration(value)} without use`,
}

function keepsText({keeps, deadLetters}: Description): string {
  const limits = Object.entries(limitTexts).flatMap(([name, describe]) => {
    const value = keeps.limit(name as Limit)
    return Number.isFinite(value) ? [describe(value)] : []
  })
  if (limits.length === 0) return 'all messages'
  const isLimited = ['max-length', 'max-length-bytes'].some((name) => Number.isFinite(keeps.limit(name as Limit)))
  if (!isLimited) return limits.join(', ')
  const fate = keeps.dropsOldest
    ? `the oldest ${deadLetters ? 'become dead letters' : 'are dropped'}`
    : 'new ones are refused'
  return `${limits.join(', ')}; when it is full, ${fate}`
}

const settingsText = (settings: JsonObject) =>
  Object.entries(settings)
    .map(([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    .join(' ')

function deadLettersText({exchange, routing_key: key, queues}: NonNullable<Description['deadLetters']>): string {
  const way = [
    exchange === '' ? 'the default exchange' : `exchange ${exchange}`,
    ...(key === null ? [] : [`with routing key ${key}`]),
  ]
  return `to ${queues.length > 0 ? queues.join(', ') : 'no queue'} by ${way.join(' ')}`
}

function consumerEntry({consumer, client, held}: Consuming): Entry {
  const {consumer_tag: tag, ack_required: acknowledges, prefetch_count: limit, active} = consumer
  const holds = held === undefined ? '' : heldText(held, limit)
  const ownTag = tag.startsWith('amq.ctag-') ? '' : `tag ${tag}`
  const facts = [acknowledges ? holds : 'does not acknowledge', active ? '' : 'waits for its turn', ownTag]
  return [client ? clientText(client) : 'unknown', facts.filter(Boolean).join(', ')]
}

/** The broker counts for the whole channel, which may have other consumers. */
function heldText(held: number, limit: number): string {
  if (limit === 0) return `holds ${count(held)}`
  return held > limit ? `its channel holds ${count(held)}` : `holds ${count(held)} of at most ${count(limit)}`
}

/** A description for programs, with names as in the API. */
export function descriptionObject(found: Description): JsonObject {
  const {queue, growth, policy, operatorPolicy, settings, idlePolicies, deadLetters, consumers, findings} = found
  const {consumer_details: _consumers, messages_details: _lengths, message_stats: stats, ...facts} = queue
  const perSecond = (details: {rate?: number} | undefined) => details?.rate ?? 0
  return {
    ...(facts as unknown as JsonObject),
    rates: {
      publish: perSecond(stats?.publish_details),
      deliver_get: perSecond(stats?.deliver_get_details),
      ack: perSecond(stats?.ack_details),
      messages: growth ?? null,
    },
    policy: policy ?? null,
    operator_policy: operatorPolicy ?? null,
    effective_policy_definition: settings,
    policies_without_effect: idlePolicies,
    bindings: queue.bindings.map(({source, routing_key, arguments: own}) => ({source, routing_key, arguments: own})),
    dead_letters: deadLetters ?? null,
    consumers: consumers.map(({consumer, client, held}) => ({
      consumer_tag: consumer.consumer_tag,
      ack_required: consumer.ack_required,
      prefetch_count: consumer.prefetch_count,
      active: consumer.active,
      messages_unacknowledged: held ?? null,
      client: client ? {...client} : null,
    })),
    findings: findings.map(findingObject),
  }
}
