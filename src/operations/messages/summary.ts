import type {ReceivedMessage} from '../../client/api/messages/index.js'
import {getProperties} from '../../client/api/messages/losses.js'
import {groupValues} from '../../lib/collections.js'
import {readDeaths} from '../../model/deaths.js'
import {readOriginalKey} from './move/original_keys.js'
import type {Origins} from './move/origins.js'

const exceptionHeaders = ['NServiceBus.ExceptionInfo.ExceptionType', 'MT-Fault-ExceptionType']

function classify(message: ReceivedMessage, origins: Origins) {
  const {headers = {}} = getProperties(message)
  const found = origins.find(headers)
  const deaths = readDeaths(headers)
  // A framework republishes a failed message itself, so its `x-death` is left over from an earlier retry.
  const isDeadLetter = found?.evidence.endsWith('death') ?? true
  const death = isDeadLetter ? (deaths.find(({queue}) => queue === found?.queue) ?? deaths[0]) : undefined
  const origin = found?.queue ?? death?.queue ?? null
  const exception = exceptionHeaders.map((name) => headers[name]).find((value) => typeof value === 'string')
  const traits = {
    origin,
    requeueable: found?.queue !== undefined,
    reason: death?.reason ?? exception ?? null,
    routing_key: origin === null ? message.routing_key : readOriginalKey(message, origin),
  }
  return {traits, time: death?.time}
}

/**
 * Counts messages by origin, reason and original routing key, the largest group first. `oldest` and `newest` are the ISO 8601
 * times of dead-lettering. What no header tells is `null`.
 */
export function groupMessages(messages: readonly ReceivedMessage[], origins: Origins) {
  const toDate = (seconds?: number) =>
    seconds === undefined ? null : new Date(seconds * 1000).toISOString().replace('.000', '')
  const classified = messages.map((message) => classify(message, origins))
  return groupValues(classified, ({traits}) => JSON.stringify(traits))
    .sort((a, b) => b.length - a.length)
    .map((group) => {
      const times = group.flatMap(({time}) => time ?? []).sort((a, b) => a - b)
      return {messages: group.length, ...group[0].traits, oldest: toDate(times[0]), newest: toDate(times.at(-1))}
    })
}
