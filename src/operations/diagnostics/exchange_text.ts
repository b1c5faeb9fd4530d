import {type JsonObject, omitUndefined, toCanonicalJson} from '../../lib/json.ts'
import {formatQuantity} from '../../lib/numbers.ts'
import {formatList} from '../../lib/text.ts'
import {isModelledType, type Messages} from '../../model/binding_match.ts'
import type {Route} from '../../model/routing.ts'
import type {ExchangeDescription} from './exchange.ts'

const branches = {
  unicode: {middle: '├─ ', last: '└─ ', through: '│  '},
  ascii: {middle: '|- ', last: '`- ', through: '|  '},
}

const endTexts = {
  cycle: 'cycle, not followed again',
  repeated: 'see above',
  missing: 'does not exist',
} as const

/** Formats the output of `describe_exchange`: a tree of the exchanges and queues that messages pass, followed by a summary. */
export function formatExchangeDescription(description: ExchangeDescription, isAscii: boolean): string[] {
  const {exchange, messages, routes, queues} = description
  const {middle, last, through} = branches[isAscii ? 'ascii' : 'unicode']
  const formatTree = (siblings: readonly Route[], sourceType: string, indent: string): string[] =>
    siblings.flatMap((route, index) => {
      const isLast = index === siblings.length - 1
      return [
        `${indent}${isLast ? last : middle}${formatRoute(route, sourceType, messages)}`,
        ...formatTree(route.routes ?? [], route.type ?? '', `${indent}${isLast ? '   ' : through}`),
      ]
    })
  return [
    `exchange ${exchange.name || 'amq.default'} (${listProperties(exchange).join(', ')})`,
    ...formatTree(routes, exchange.type, ''),
    '',
    ...summarize(description),
    ...queues.flatMap(({name, outage}) => (outage ? [`Queue ${name} ${outage}, so it may not receive messages.`] : [])),
    ...(exchange.internal ? ['The exchange is internal: clients cannot publish to it.'] : []),
  ]
}

const formatPairs = (pairs: JsonObject) =>
  Object.entries(pairs).map(([key, value]) => `${key}=${toCanonicalJson(value)}`)

function listProperties(exchange: ExchangeDescription['exchange']): string[] {
  const properties = [exchange.type, exchange.durable ? 'durable' : 'transient']
  if (exchange.auto_delete) properties.push('auto-delete')
  if (exchange.policy) properties.push(`policy ${exchange.policy}`)
  return [...properties, ...formatPairs(exchange.arguments)]
}

function formatRoute(route: Route, sourceType: string, {routingKey}: Messages): string {
  const {kind, name, type, end, routes, isCertain} = route
  const remarks = []
  if (!isCertain && !isModelledType(sourceType)) remarks.push(`uncertain: ${sourceType} decides`)
  else if (!isCertain && routingKey !== undefined) remarks.push('uncertain')
  if (end) remarks.push(endTexts[end])
  if (routes?.length === 0) remarks.push('no binding matches')
  const destination = `${kind} ${name || 'amq.default'}${type ? ` (${type})` : ''}`
  return `${formatCondition(route, sourceType)} -> ${destination}${remarks.map((remark) => ` [${remark}]`).join('')}`
}

function formatCondition({via, binding, policy}: Route, sourceType: string): string {
  if (via === 'alternate-exchange') return policy ? `alternate exchange (policy ${policy})` : 'alternate exchange'
  if (!binding) return 'bindings unknown'
  if (sourceType === 'fanout') return 'all'
  const pairs = formatPairs(binding.arguments)
  if (sourceType === 'headers') return pairs.join(' ') || 'all'
  return [JSON.stringify(binding.routing_key), ...pairs].join(' ')
}

function summarize({exchange, messages: {routingKey}, routed, queues}: ExchangeDescription): string[] {
  if (exchange.name === '' && routingKey === undefined)
    return ['The default exchange routes a message to the queue that its routing key names.']
  const subject = routingKey === undefined ? 'messages' : 'the message'
  if (routed === 'never') return [`Unroutable: no queue would receive ${subject}.`]
  const headings = {certainly: routingKey === undefined ? 'Always routed' : 'Routed', possibly: 'Possibly routed'}
  const lines = Object.entries(headings).flatMap(([certainty, heading]) => {
    const names = queues.filter((queue) => queue.routed === certainty).map(({name}) => name)
    return names.length > 0 ? [`${heading} to ${formatQuantity(names.length, 'queue')}: ${formatList(names, 10)}.`] : []
  })
  if (routed === 'possibly')
    lines.push(`${routingKey === undefined ? 'Some messages' : 'The message'} may be unroutable.`)
  return lines
}

/** Returns the machine-readable form of an exchange description, which docs/reference/formats.md describes. */
export function exchangeDescriptionToJson({vhost, exchange, routed, queues, routes}: ExchangeDescription): JsonObject {
  const {name, type, durable, auto_delete, internal, policy} = exchange
  return omitUndefined({
    vhost,
    name,
    type,
    durable,
    auto_delete,
    internal,
    arguments: exchange.arguments,
    policy: policy || undefined,
    routed,
    queues: queues.map(omitUndefined),
    routes: routes.map(routeToJson),
  })
}

const routeToJson = ({binding, isCertain, routes, ...fields}: Route): JsonObject =>
  omitUndefined({
    ...fields,
    routing_key: binding?.routing_key,
    arguments: binding?.arguments,
    routed: isCertain ? 'certainly' : 'possibly',
    routes: routes?.map(routeToJson),
  })
