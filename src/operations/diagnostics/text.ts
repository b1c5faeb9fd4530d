import type {Application} from '../../client/api/clients.js'
import type {JsonObject} from '../../lib/json.js'
import {shellWords} from '../../lib/shell_quote.js'
import {red, yellow} from '../../output/colors.js'
import {widthOf} from '../../output/entries.js'
import type {Output} from '../../output/io.js'
import {wrap} from '../../output/width.js'
import type {Finding, Subject} from './finding.js'

/** People see this many alike, unless they want all. */
const few = 5

export interface Style {
  width: number
  /** Colours the word for how bad a finding is. */
  paint: (level: string) => string
  showsAll: boolean
}

const mild = new Set(['grows', 'many', 'idle', 'unused', 'changes', 'unknown'])

/** How findings look on a stream. */
export const styleFor = (stream: Output, showsAll: boolean): Style => ({
  width: widthOf(stream),
  paint: (level) => (stream.hasColor ? (mild.has(level) ? yellow(level) : red(level)) : level),
  showsAll,
})

/** Findings for people: the level, the object and the problem, and below them who is concerned and what helps. */
export function findingsText(findings: readonly Finding[], {width, paint, showsAll}: Style): string {
  const column = Math.max(0, ...findings.map(({level}) => level.length)) + 2
  const indent = ' '.repeat(column)
  return [...new Set(findings.map(({rule}) => rule))]
    .flatMap((rule) => {
      const alike = findings.filter((finding) => finding.rule === rule)
      const shown = showsAll ? alike : alike.slice(0, few)
      const rest = alike.length - shown.length
      return [
        ...shown.flatMap((finding) => {
          const [first = '', ...more] = wrap(sentenceOf(finding), Math.max(20, width - column))
          const {level, clients, command} = finding
          return [
            paint(level) + ' '.repeat(column - level.length) + first,
            ...more.map((line) => indent + line),
            ...enumerate(clients.map(clientText), showsAll)
              .flatMap((client) => wrap(client, Math.max(20, width - column - 2)))
              .map((line) => `${indent}  ${line}`),
            ...(command ? [`${indent}  ${commandText(command)}`] : []),
          ]
        }),
        ...(rest > 0 ? [`${indent}… and ${rest} more like these: --verbose shows all`] : []),
      ]
    })
    .map((line) => `${line}\n`)
    .join('')
}

const enumerate = (texts: readonly string[], showsAll: boolean) =>
  showsAll || texts.length <= few ? texts : [...texts.slice(0, few), `… and ${texts.length - few} more applications`]

/** Such as `queue "invoices" in vhost "orders" has 5 messages and no consumer`. */
export const sentenceOf = ({objects, message}: Finding) =>
  objects.length > 0 ? `${subjectText(objects)} ${message}` : message

/** Such as `queues "emails", "invoices" in vhost "orders"`, all of one kind and virtual host. */
export function subjectText(objects: readonly Subject[]): string {
  const [first] = objects
  if (!first) return ''
  const {kind, vhost} = first
  const names = objects.map(({name}) => (kind === 'node' ? name : JSON.stringify(name)))
  const listed =
    names.length > few ? `${names.slice(0, few).join(', ')} and ${names.length - few} more` : names.join(', ')
  const plural = names.length > 1 ? `${kind.replace(/y$/, 'ie')}s` : kind
  return `${plural} ${listed}${vhost === undefined || vhost === '/' ? '' : ` in vhost ${JSON.stringify(vhost)}`}`
}

/** Such as `billing-worker (pika 1.3.2, user billing, 10.0.0.5:50123)`. */
export function clientText({name, product, user, host, connections}: Application): string {
  const [first = ''] = connections
  // A connection within the broker has no address.
  const address = host === '' ? '' : (first.split(' -> ')[0] ?? host)
  const place = connections.length === 1 ? address : `${host}, ${connections.length} connections`
  const [title, ...details] = [name, product, user && `user ${user}`, place].filter((text) => text !== '')
  return details.length > 0 ? `${title} (${details.join(', ')})` : (title ?? first)
}

export const commandText = (words: readonly string[]) => `rmqctl ${shellWords(words)}`

/** A finding for programs. */
export const findingObject = ({clients, command, ...finding}: Finding): JsonObject => ({
  ...finding,
  objects: finding.objects.map((each) => ({...each})),
  clients: clients.map((client) => ({...client})),
  command: command ? commandText(command) : null,
})
