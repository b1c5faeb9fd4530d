import type {JsonObject} from '../../../lib/json.ts'
import {supports} from '../../../model/capabilities.ts'
import {listRejectedArguments, unsupportedArguments} from '../../../model/queue_arguments.ts'
import type {ArgumentProblem} from './kind.ts'
import {exchangeArguments, queueArguments} from './known_settings.ts'
import {validate} from './validation.ts'
import {toMap} from './values.ts'

const queueSchema = {properties: queueArguments}
const exchangeSchema = {properties: exchangeArguments}

/** The arguments whose values 3.8.19 checks already, apart from their maximum. */
const alwaysChecked =
  /^x-(message-ttl|expires|max-(length|in-memory|priority)|overflow|dead-letter-(exch|rout)|single|quorum|queue-type)/

/** Finds the problems of the arguments of a normalised exchange. RabbitMQ's import does not check them (4.2.5). */
export const listExchangeProblems = ({arguments: args}: JsonObject): ArgumentProblem[] =>
  validate(exchangeSchema, toMap(args)).map(({path: [name], message}) => ({
    name: String(name),
    message: `arguments.${name} ${message}`,
    canBeHeld: true,
  }))

/** Finds the problems of the arguments of a normalised queue. */
export function listQueueProblems({type, arguments: written}: JsonObject): ArgumentProblem[] {
  const args = toMap(written)
  const invalid = validate(queueSchema, args).map(({path: [name], keyword, message}) => ({
    name: String(name),
    message: `arguments.${name} ${message}`,
    canBeHeld: !alwaysChecked.test(String(name)) || keyword === 'maximum',
  }))
  const unsupported = Object.keys(args)
    .filter((name) => unsupportedArguments[String(type)]?.includes(name))
    .map((name) => ({
      name,
      message: `a ${type} queue cannot have ${name}`,
      canBeHeld: type !== 'stream' && name !== 'x-max-priority' && name !== 'x-queue-mode',
    }))
  const name = 'x-dead-letter-routing-key'
  const isKeyAlone = name in args && !('x-dead-letter-exchange' in args)
  const incomplete = {
    name,
    message: `${name} needs the argument x-dead-letter-exchange, even with a policy`,
    canBeHeld: false,
  }
  return [...unsupported, ...invalid, ...(isKeyAlone ? [incomplete] : [])]
}

/** Returns why `version` would not declare a normalised queue, as a clause, or `undefined`. */
export function describeRejectedArguments(item: JsonObject, version: string): string | undefined {
  const type = String(item.type)
  const names = listRejectedArguments(type, toMap(item.arguments), version)
  if (names.length > 0) return `RabbitMQ ${version} rejects ${names.join(', ')}`
  if (toMap(item.arguments)['x-queue-leader-locator'] === 'min-masters' && !supports(version, 'classicLeaderLocator'))
    return `RabbitMQ ${version} has no leader locator min-masters: use balanced`
  if (!supports(version, 'queueArgumentChecks')) return undefined
  return listQueueProblems(item).find(({name}) => isChecked(name, type, version))?.message
}

/** Whether a version from 3.10 on rejects an invalid argument (seen on 3.13.7, 4.2.5 and 4.3.6). */
function isChecked(name: string, type: string, version: string): boolean {
  if (unsupportedArguments[type]?.includes(name)) return true
  if (name.startsWith('x-consumer-')) return supports(version, 'strictQueueArguments')
  if (/^x-(stream-initial-offset|member-placement-tag)$/.test(name))
    return supports(version, 'offsetAndPlacementSettings')
  if (name === 'x-queue-mode') return !supports(version, 'strictQueueArguments')
  if (name === 'x-stream-filter-size-bytes') return type === 'stream' && supports(version, 'streamFilterSize')
  return !/^x-(delivery-limit|delayed-retry-|queue-master)/.test(name)
}
