/** What objects need: a queue its virtual host, a binding its queue and its exchange. */

import {ToolError} from '../../../lib/errors.js'
import type {JsonObject} from '../../../lib/json.js'
import {counted, groupBy} from '../../../lib/text.js'
import {binding, exchange, permission, queue, user, vhost} from '../kinds/index.js'
import {isInVhost, type Kind, keyOf} from '../kinds/kind.js'
import {toMap} from '../kinds/values.js'
import type {Listed, Wanted} from '../load/desired_state.js'
import {nameIn} from '../load/naming.js'
import {Live} from './live_state.js'

export interface Found {
  kind: Kind
  item: JsonObject
}

/** What is on the broker or in the files, and is not to be absent. */
export class Known {
  readonly #wanted: Wanted
  readonly #live: Live

  constructor(wanted: Wanted, live: Live) {
    this.#wanted = wanted
    this.#live = live
  }

  has(kind: Kind, item: JsonObject): boolean {
    // Every virtual host is created with these. A queue with such a name lives as long as its client.
    if (kind === exchange && exchange.isBuiltIn?.(item)) return true
    const key = keyOf(kind, item)
    return this.#wanted.listed.has(key) || (!this.#wanted.absent.has(key) && this.#live.find(kind, item) !== undefined)
  }

  isAbsent = (kind: Kind, item: JsonObject): boolean => this.#wanted.absent.has(keyOf(kind, item))

  lacksNothing = (each: Listed): boolean => this.missing(each) === undefined

  /** The object without which another cannot be. */
  missing({kind, item}: Listed): Found | undefined {
    return needsOf(kind, item).find((needed) => !this.has(needed.kind, needed.item))
  }
}

/** The objects that another one belongs to. */
export function needsOf(kind: Kind, item: JsonObject): Found[] {
  const {vhost: name, destination_type: type, destination, source} = item as Record<string, string>
  const inVhost = {vhost: name ?? '', name: ''}
  return [
    ...(isInVhost(kind) ? [{kind: vhost, item: {name: name ?? ''}}] : []),
    ...(kind === permission ? [{kind: user, item: {name: item.user ?? ''}}] : []),
    ...(kind === binding
      ? [
          {kind: exchange, item: {...inVhost, name: source ?? ''}},
          {kind: type === 'queue' ? queue : exchange, item: {...inVhost, name: destination ?? ''}},
        ]
      : []),
  ]
}

/** @returns the error for objects that cannot be, since what they belong to is nowhere */
export async function homelessError(all: readonly Listed[], known: Known): Promise<ToolError> {
  const pairs = all.map((each) => ({each, missing: known.missing(each) as Found}))
  const lines = await linesOn(pairs, ({kind, item}) => {
    if (known.isAbsent(kind, item)) return ', which is listed under absent: list both there, or neither'
    const advice = ` (add it to the files as vhosts: [{name: ${JSON.stringify(item.name)}}], or create it with add_vhost)`
    return `${kind === vhost ? advice : ''}, which is neither in the files nor on the broker`
  })
  return new ToolError(lines.map((line) => `${line}.`).join('\n'), 'dataError', {
    layout: lines.length > 1 ? 'block' : 'inline',
  })
}

/**
 * What objects name and no file lists, although the files have such a list: it has to be on the broker. A queue with a wrong
 * dead letter exchange would lose its dead letters without a word.
 */
export function notesOnMissing(wanted: Wanted): Promise<string[]> {
  const known = new Known(wanted, new Live(new Map()))
  const isExpected = ({kind, item}: Found) =>
    wanted.scopes.some(({category, vhost: name}) => category === kind.category && name === item.vhost) &&
    !kind.isBuiltIn?.(item) &&
    !(kind === vhost && item.name === '/')
  const pairs = [...wanted.listed.values()].flatMap((each) =>
    [...needsOf(each.kind, each.item), ...exchangesIn(each.item)]
      .filter((needed) => isExpected(needed) && !known.has(needed.kind, needed.item))
      .map((missing) => ({each, missing})),
  )
  return linesOn(pairs, () => ', which is not in the files')
}

/** The exchanges that arguments and policies name. */
const exchangesIn = ({vhost: name, arguments: own, definition}: JsonObject): Found[] =>
  Object.entries({...toMap(own), ...toMap(definition)}).flatMap(([setting, value]) =>
    /^(?:x-)?(?:dead-letter|alternate)-exchange$/.test(setting)
      ? [{kind: exchange, item: {vhost: name ?? '', name: value}}]
      : [],
  )

/** One line for each missing object, however many need it. */
function linesOn(
  pairs: readonly {each: Listed; missing: Found}[],
  clauseOn: (missing: Found) => string,
): Promise<string[]> {
  const groups = groupBy(pairs, ({missing}) => `${nameIn(missing)}${clauseOn(missing)}`)
  return Promise.all(
    [...groups].slice(0, 20).map(async ([missing, [first, ...more]]) => {
      const {each} = first as (typeof pairs)[number]
      const others = more.length > 0 ? ` and ${counted(more.length, 'other object')} need` : ' needs'
      return `${await each.where()}: ${nameIn(each)}${others} the ${missing}`
    }),
  )
}
