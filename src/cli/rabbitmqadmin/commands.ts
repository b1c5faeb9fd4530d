import * as exchanges from '../../client/api/exchanges.js'
import * as queues from '../../client/api/queues.js'
import {queueTotalsOnly} from '../../client/api/statistics.js'
import * as vhosts from '../../client/api/vhosts.js'
import {type HttpClient, path} from '../../client/http/client.js'
import type {JsonObject} from '../../lib/json.js'
import type {Broker} from './broker.js'
import {exportDefinitions, importDefinitions} from './definitions.js'
import {Refusal} from './failures.js'
import {expectFormat, formatList} from './formats.js'
import {getMessages, publishMessage} from './messages.js'
import {closable, declarable, deletable, type Listing, listable, purgeable, type Syntax, showable} from './objects.js'
import {type Body, fillIn, parseWords, withQueueType} from './words.js'

type Command = (broker: Broker, words: readonly string[]) => Promise<void>

/** The commands that need a broker. */
export const commands: Readonly<Record<string, Command>> = {
  list: (broker, words) => printObjects(broker, words, 'list', listable),
  show: (broker, words) => printObjects(broker, words, 'show', showable),
  declare,
  delete: (broker, words) => remove(broker, words, deletable, 'deleted'),
  close: (broker, words) => remove(broker, words, closable, 'closed'),
  purge: (broker, words) => remove(broker, words, purgeable, 'purged'),
  publish: publishMessage,
  get: getMessages,
  export: exportDefinitions,
  import: importDefinitions,
}

async function printObjects(
  broker: Broker,
  [noun = '', ...chosen]: readonly string[],
  verb: 'list' | 'show',
  known: Readonly<Record<string, Listing>>,
): Promise<void> {
  if (!Object.hasOwn(known, noun)) throw new Refusal(`Don't know how to ${verb} ${noun || 'nothing'}`)
  const {isInVhost, json, columns: usual = []} = known[noun] as Listing
  const {settings} = broker
  const format = expectFormat(settings.format)
  const isWhole = settings.hasDepth || format.includes('json')
  const columns = chosen.length > 0 || isWhole ? chosen : usual
  const query = {
    ...(columns.length > 0 && {columns: columns.join()}),
    ...(settings.sort && {sort: settings.sort}),
    ...(settings.isSortReversed && {sort_reverse: 'true'}),
  }
  const resource = `/${noun.replaceAll('_', '-')}`
  const at = isInVhost && settings.vhost ? resource + path`/${settings.vhost}` : resource
  const items = await broker.send(withQuery(at, query), async (client) =>
    verb === 'show'
      ? [await client.get<JsonObject>(at, query)]
      : client.list<JsonObject>(at, {...query, ...(noun === 'queues' && liveTotals(columns, settings.sort))}),
  )
  broker.context.io.print(await formatList(items, format, {...settings, columns, json}))
}

/** Has the broker leave its statistics alone, if neither the columns nor the order need them. */
const liveTotals = (columns: readonly string[], sort = 'name') =>
  columns.length > 0 && queues.needsNoStatistics([...columns, sort]) ? queueTotalsOnly : {}

function withQuery(path: string, query: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(query).map(([name, value]) => `${name}=${value}`)
  return pairs.length === 0 ? path : `${path}?${pairs.join('&')}`
}

interface Named {
  noun: string
  body: Body
  path: string
}

async function readObject(
  {settings}: Broker,
  [noun, ...words]: readonly string[],
  known: Readonly<Record<string, Syntax>>,
): Promise<Named> {
  if (noun === undefined) throw new Refusal('Type not specified')
  if (!Object.hasOwn(known, noun)) throw new Refusal(`Type ${noun} not recognised`)
  const syntax = known[noun] as Syntax
  const body = await parseWords(words, syntax, settings)
  return {noun, body, path: fillIn(syntax.path, body)}
}

async function declare(broker: Broker, words: readonly string[]): Promise<void> {
  const {noun, body, path} = await readObject(broker, words, declarable)
  await broker.send(path, async (client) => {
    if (noun === 'binding') await client.post(path, body, {outcomeIfLost: 'undone'})
    else if (noun === 'vhost') await declareVhost(client, path, body)
    else if (noun === 'exchange')
      await exchanges.declareWith(client, String(body.vhost), String(body.name), () => client.put(path, body))
    else await client.put(path, noun === 'queue' ? withQueueType(body) : body)
  })
  broker.say(`${noun} declared`)
}

/** A PUT to a virtual host that exists would erase its description and its tags. */
async function declareVhost(
  client: HttpClient,
  path: string,
  {name, tracing, default_queue_type: type}: Body,
): Promise<void> {
  if (!(await vhosts.exists(client, String(name)))) {
    // 3.10 reads the type by another name.
    await client.put(path, {tracing, default_queue_type: type, defaultqueuetype: type})
    return
  }
  const change = {
    ...(tracing !== undefined && {tracing: parseBoolean(String(tracing))}),
    ...(type !== undefined && {default_queue_type: String(type)}),
  }
  if (Object.keys(change).length > 0) await vhosts.update(client, String(name), change)
}

function parseBoolean(text: string): boolean {
  if (text === 'true' || text === 'false') return text === 'true'
  throw new Refusal(`tracing must be true or false, not ${text}`)
}

async function remove(
  broker: Broker,
  words: readonly string[],
  known: Readonly<Record<string, Syntax>>,
  done: string,
): Promise<void> {
  const {noun, body, path} = await readObject(broker, words, known)
  await broker.send(path, (client) =>
    client.delete(path, {outcomeIfLost: noun === 'queue' ? fateOfQueue(client, body, done) : 'undone'}),
  )
  broker.say(`${noun} ${done}`)
}

/** Finds out what became of a queue if the answer is lost. Its messages may have come since. */
const fateOfQueue = (client: HttpClient, {vhost, name}: Body, done: string) =>
  done === 'purged' ? 'unknown' : () => queues.checkDeletionOutcome(client, String(vhost), String(name))
