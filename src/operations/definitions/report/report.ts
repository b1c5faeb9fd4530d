import {byBytes} from '../../../lib/byte_order.js'
import type {Json, JsonObject} from '../../../lib/json.js'
import {counted, groupBy} from '../../../lib/text.js'
import {cellForTerminal} from '../../../output/terminal.js'
import {isInVhost, type Kind} from '../kinds/kind.js'
import {defined} from '../kinds/values.js'
import {nameIn} from '../load/naming.js'
import {overrideLines} from '../load/overrides.js'
import type {Action, Change, Need, Plan} from '../plan/plan.js'
import type {QueueLoss} from '../plan/queue_losses.js'
import {detailsOf, lossText, shownDifference} from './details.js'

/** What the colour of an entry says. */
export type Tone = Action | 'failed'

/** What a plan says of one object. Names and texts have no control characters. */
export interface Entry {
  tone: Tone
  mark: string
  /** Whether it deletes or loses something, or disconnects clients. */
  isDangerous: boolean
  kind: string
  title: string
  /** Each stands on a line of its own, the first one beside the name. */
  details: string[]
  /** What has become of it, if it was not done. */
  outcome: string[]
}

const marks: Readonly<Record<Action, string>> = {create: '+', update: '~', replace: '±', delete: '-'}

/** The options that a plan needs before it can be applied. */
export const needsOf = ({changes, losses}: Plan): Need[] =>
  (['replace', 'disconnect', 'allow-data-loss'] as const).filter(
    (need) => changes.some(({needs}) => needs.includes(need)) || (need === 'allow-data-loss' && losses.length > 0),
  )

/** What a plan says, by the virtual host that it is in, or `cluster`. */
export function entriesOf({changes, losses}: Plan): Map<string, Entry[]> {
  const groups = groupBy(changes, ({kind, item}) => (isInVhost(kind) ? `vhost ${item.vhost}` : 'cluster'))
  const names = [...groups.keys()].sort(
    (one, other) => Number(one === 'cluster') - Number(other === 'cluster') || byBytes(one, other),
  )
  return new Map(
    names.map((name) => [
      cellForTerminal(name.replace(/^vhost /, '')),
      [
        ...(groups.get(name) as Change[]).map(entryOf),
        ...losses.filter(({vhost}) => name === `vhost ${vhost}`).map(lossEntry),
      ],
    ]),
  )
}

const entryOf = (change: Change): Entry => ({
  tone: change.action,
  mark: marks[change.action],
  isDangerous: change.action === 'delete' || change.needs.some((need) => need !== 'replace'),
  kind: change.kind.name,
  title: titleOf(change),
  details: detailsOf(change),
  outcome: outcomeOf(change).map(cellForTerminal),
})

const lossEntry = (loss: QueueLoss): Entry => ({
  tone: 'delete',
  mark: '!',
  isDangerous: true,
  kind: 'queue',
  title: cellForTerminal(loss.name),
  details: [lossText(loss)],
  outcome: [],
})

/** A line of a plan. */
export interface Line {
  /** The column in which the rest goes on, if the line is too long. */
  indent: number
  text: string
  tone: Tone
}

/** The lines of entries, with their names below each other. */
export function linesOf(all: readonly Entry[]): (entry: Entry) => Line[] {
  const kindWidth = widest(all, 9, ({kind}) => kind)
  const nameWidth = Math.min(
    40,
    widest(all, 20, ({title}) => title),
  )
  return ({tone, mark, kind, title, details: [first = '', ...more], outcome}) => {
    const start = `${mark} ${kind.padEnd(kindWidth)} ${title.padEnd(nameWidth)} `
    const indent = start.length
    const below = (text: string) => `${' '.repeat(indent)}${text}`
    return [
      {indent, tone, text: `${start}${first}`.trimEnd()},
      ...more.map((text) => ({indent, tone, text: below(text)})),
      ...outcome.map((text) => ({indent, tone: 'failed' as const, text: below(text)})),
    ]
  }
}

const widest = (all: readonly Entry[], least: number, textOf: (entry: Entry) => string) =>
  all.reduce((width, entry) => Math.max(width, textOf(entry).length), least)

function outcomeOf({result, error, objection}: Change): string[] {
  // RabbitMQ breaks long reasons into lines.
  if (result === 'failed') return [`failed: ${error?.replace(/\s*\n\s*/g, ' ')}`]
  if (result === 'skipped') return ['not started']
  return result === undefined && objection !== undefined ? [`cannot be applied: ${objection}`] : []
}

/** How a plan calls an object. */
export const titleOf = ({kind, item}: Change) => cellForTerminal(kind.title?.(item) ?? String(item.name))

const verbs: Readonly<Record<Action, [toDo: string, done: string]>> = {
  create: ['to create', 'created'],
  update: ['to change', 'changed'],
  replace: ['to replace', 'replaced'],
  delete: ['to delete', 'deleted'],
}

/** The last lines for people: how much there is to do or was done, what stays, and which options are missing. */
export function summaryLines(
  {changes, unchanged, unlisted, guarded, builtIn, dangling, overrides}: Plan,
  missing: readonly Need[],
): string[] {
  const isCarriedOut = changes.some(({result}) => result !== undefined)
  const made = isCarriedOut ? changes.filter(({result}) => result === 'done') : changes
  const counts = (Object.keys(verbs) as Action[]).flatMap((action) => {
    const number = made.filter((change) => change.action === action).length
    return number > 0 ? [`${number} ${verbs[action][isCarriedOut ? 1 : 0]}`] : []
  })
  const failed = changes.filter(({result}) => result === 'failed').length
  const skipped = changes.filter(({result}) => result === 'skipped').length
  const left = [...(failed > 0 ? [`${failed} failed`] : []), ...(skipped > 0 ? [`${skipped} not started`] : [])]
  const [first, ...rest] = [
    [...counts, ...left].join(', ') || (changes.length === 0 ? 'There is nothing to change' : ''),
    ...(unchanged > 0 ? [`${unchanged} unchanged`] : []),
    ...(unlisted > 0
      ? [`${counted(unlisted, 'other object')} on the broker ${unlisted === 1 ? 'stays' : 'stay'}`]
      : []),
  ]
  return [
    `${[first, ...rest].filter(Boolean).join('; ')}.`,
    ...guarded.map((each) => `The ${nameIn(each)} stays, although no file lists it: it is protected.`),
    ...(builtIn > 0
      ? [`${counted(builtIn, 'object')} of the files left alone, which RabbitMQ or a job makes itself.`]
      : []),
    ...(dangling > 0
      ? [`${counted(dangling, 'binding')} of the export left out, whose queue or exchange it does not have.`]
      : []),
    ...overrideLines(overrides),
    ...(missing.length > 0 ? [`To apply this, add ${missing.map((need) => `--${need}`).join(' ')}.`] : []),
  ]
}

/** A plan for programs; the same for `diff` and `apply`. */
export function planObject(cluster: string, plan: Plan): JsonObject {
  return {
    format: 1,
    cluster,
    unchanged: plan.unchanged,
    ignored: plan.unlisted + plan.builtIn + plan.dangling,
    needs: needsOf(plan),
    overrides: plan.overrides.map(({file, listed: {kind, item}, members}) => ({
      file,
      kind: kind.name,
      ...identityOf(kind, item),
      members,
    })),
    changes: plan.changes.map((change) => changeObject(change)),
    losses: plan.losses.map((loss) => ({...loss, fields: loss.fields.map((field) => ({...field}))})),
  }
}

const identityOf = ({identity}: Kind, item: JsonObject): JsonObject =>
  Object.fromEntries(identity.map((member) => [member, item[member] as Json]))

function changeObject(change: Change): JsonObject {
  const {action, kind, item, differences, needs} = change
  const {messages, consumers, outage, queues, bindings, objection, result, error} = change
  const fields = differences.map((difference): JsonObject => {
    const shown = shownDifference(change, difference)
    return 'from' in shown || 'to' in shown ? {...shown} : {...shown, changed: true}
  })
  return {
    action,
    kind: kind.name,
    ...identityOf(kind, item),
    fields,
    needs,
    ...defined({messages, consumers, outage, queues, bindings: bindings?.length, objection, result, error}),
  }
}
