import {UsageError} from '../../lib/errors.ts'
import {Float} from '../../lib/float.ts'
import {isObject, type Json} from '../../lib/json.ts'
import {parseUserJson} from '../../lib/user_json.ts'
import type {HeaderFilter} from '../../operations/messages/move/header_filter.ts'
import {repeatable} from '../parser/flags.ts'
import {parsePairs} from './pairs.ts'

export const headerFilterFlag = {
  header: repeatable({
    helpValue: '<name=value>',
    exclusive: ['count'],
    summary:
      'Select only the messages with this header value; can be repeated. The others are republished to the source, which restarts their TTL',
  }),
}

/**
 * Parses `--header name=value` into the accepted values of each message header. `3` stands for the string, the integer and
 * the float, and `true` for the string and the boolean: the broker tells these types apart, and the user may not know which
 * one a publisher has sent.
 *
 * @throws UsageError (64) for a pair without `=`, and for a name that is `x-match` or longer than 255 bytes
 */
export async function parseHeaderFilter(assignments: readonly string[] = []): Promise<HeaderFilter | undefined> {
  const filter = new Map<string, Json[]>()
  for (const assignment of assignments) {
    const [name = ''] = Object.keys(await parsePairs('header', [assignment]))
    if (name === 'x-match') throw new UsageError('--header cannot select by x-match, which RabbitMQ reserves')
    if (Buffer.byteLength(name) > 255) throw new UsageError('the name in --header must not be longer than 255 bytes')
    const text = assignment.slice(name.length + 1)
    const value = await parseUserJson(text).catch(() => text)
    const values = new Set(filter.get(name)).add(text)
    if (value !== null && !isObject(value) && !Array.isArray(value)) values.add(value)
    if (Number.isInteger(value)) values.add(new Float(Number(value)))
    filter.set(name, [...values])
  }
  return filter.size > 0 ? filter : undefined
}
