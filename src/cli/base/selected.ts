import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import {type Row, type Term, TermMap} from '../../lib/erlang/term.js'
import {ToolError} from '../../lib/errors.js'
import {formatCount} from '../../lib/numbers.js'
import {type Columns, toRow} from '../../output/columns.js'
import type {Selection} from '../views/conditions.js'
import {type Fate, type Look, removeInRounds} from './bulk_delete.js'

/** What --match and --where select from, and what happens to each object. */
export interface Targets<R> {
  /** Lists all objects as they are now. @param members those of the API's answer that an item must have */
  list(members: string[]): Promise<R[]>
  /** Removes one. @throws LeftAlone */
  remove(item: R): Promise<unknown>
  /** Whether only its name can remove it. */
  isSpared?(item: R): boolean
  /** Says what would be lost with these, as a sentence. */
  describeLoss?(items: readonly R[]): string | undefined | Promise<string | undefined>
  /** Says why the options do not allow to remove these, as a sentence. */
  findObjection?(items: readonly R[]): string | undefined
}

/** The words for the objects, and for what happens to them. */
export interface Words {
  one: string
  many: string
  verb: string
  done: string
}

/** What RabbitMQ or rmqctl has made for itself. */
const isReserved = (name: string) => /^(?:amq\.|rmqctl-)|^$/.test(name)

interface Context<R> {
  client: HttpClient
  targets: Targets<R>
  selection: Selection
  columns: Columns<never>
  /** The columns to show, beginning with that of the name. */
  shown: readonly string[]
  words: Words
  /** The virtual host that the objects are in. */
  vhost: string | undefined
  /** Makes a table for people. */
  layOut(rows: Row[]): Promise<string>
  print(result: {text: string; object: Term; rows: Row[]}): Promise<void>
}

/** The objects that --match and --where select. It knows no command. */
export class Selected<R> {
  constructor(private readonly context: Context<R>) {}

  /** Prints what matches. */
  async list(): Promise<Look<R>> {
    const look = await this.look(this.context.shown)
    await this.printMatches(look)
    return look
  }

  /**
   * Removes what matches, and prints what has become of each object.
   * @throws ToolError (2) if nothing was removed, since `isAllowed` is false or an option is missing
   */
  async remove(isAllowed: boolean): Promise<void> {
    const {client, targets, words} = this.context
    const first = await this.look(this.context.shown)
    const items = [...first.selected.values()]
    const objection = items.length > 0 ? targets.findObjection?.(items) : undefined
    if (items.length === 0 || !isAllowed || objection !== undefined) {
      await this.printMatches(first)
      if (items.length > 0) throw await this.refusal(items, objection, isAllowed)
      return
    }
    client.changes.expectedCount = items.length
    const fates = await removeInRounds(first, {
      look: () => this.look([]),
      remove: (item) => targets.remove(item),
      findObjection: (item) => targets.findObjection?.([item]),
    })
    await this.printFates(fates)
    const failed = fates.filter(({error}) => error)
    if (failed.length > 0) throw failureOf(failed, fates.length, words)
  }

  private async refusal(items: readonly R[], objection: string | undefined, isAllowed: boolean): Promise<ToolError> {
    const {targets, words} = this.context
    const {many, verb, done} = words
    const sentences = [
      // The first line of a long list is out of sight.
      items.length > 20 && `${formatCount(items.length)} ${many} match.`,
      await targets.describeLoss?.(items),
      `Nothing was ${done}.`,
      objection,
      !isAllowed && `Add --yes to ${verb} ${items.length === 1 ? 'it' : 'them'}.`,
    ]
    return new ToolError(sentences.filter(Boolean).join(' '), 'differs', {layout: 'bare'})
  }

  /** Lists what there is, and what of it is selected. */
  private async look(shown: readonly string[]): Promise<Look<R>> {
    const {columns, selection, targets} = this.context
    const needs = [this.nameColumn, ...shown].flatMap((name) => columns[name]?.requiredFields ?? [])
    const all = await targets.list([...new Set([...needs, ...selection.requiredFields])])
    if (all.length === 0) await this.expectVhost()
    const matching = all.filter((item) => selection.includes(item))
    const isSpared = (item: R) => isReserved(this.nameOf(item)) || targets.isSpared?.(item) === true
    const selected = matching.filter((item) => !isSpared(item))
    return {
      names: new Set(all.map((item) => this.nameOf(item))),
      selected: new Map(selected.map((item) => [this.nameOf(item), item])),
      spared: matching.length - selected.length,
    }
  }

  /** An unknown virtual host is empty, which would look like success. */
  private async expectVhost(): Promise<void> {
    const {client, vhost} = this.context
    if (vhost !== undefined && !(await vhosts.exists(client, vhost))) throw await vhosts.explainNotFound(client, vhost)
  }

  private get nameColumn(): string {
    return this.context.shown[0] ?? 'name'
  }

  private nameOf(item: R): string {
    return String(this.context.columns[this.nameColumn]?.read(item as never) ?? '')
  }

  private async printMatches({selected, spared}: Look<R>): Promise<void> {
    const {columns, shown, selection, words} = this.context
    const names = [...new Set([...shown, ...selection.conditions.map(({column}) => column)])]
    const rows = [...selected]
      .sort(([one], [other]) => (one < other ? -1 : 1))
      .map(([, item]) => toRow(columns, names, item as never))
    const {one, many} = words
    const number = selected.size === 0 ? 'No' : formatCount(selected.size)
    const heading = `${number} ${selected.size === 1 ? `${one} matches` : `${many} match`}${rows.length > 0 ? ':' : '.'}\n`
    const table = rows.length > 0 ? await this.context.layOut(rows) : ''
    const note =
      spared > 0
        ? `Left out: ${formatCount(spared)} that no pattern selects, since they belong to RabbitMQ, to rmqctl, to your login or to one connection.\n`
        : ''
    await this.print(heading + table + note, rows)
  }

  private async printFates(fates: readonly Fate[]): Promise<void> {
    const {one, many, done} = this.context.words
    const removed = fates.filter(({result}) => result === 'done').length
    const lines = [
      `${removed === 0 ? 'No' : formatCount(removed)} ${removed === 1 ? `${one} was` : `${many} were`} ${done}.`,
    ]
    const reasons = new Set(fates.flatMap(({result, reason}) => (result === 'done' ? [] : [reason])))
    for (const reason of reasons) {
      const left = fates.filter((fate) => fate.reason === reason)
      lines.push(`Not ${done} (${reason}):`, ...left.map(({name}) => `  ${name}`))
    }
    const rows = fates.map(({name, result, reason = ''}): Row => Object.entries({name, result, reason}))
    await this.print(lines.map((line) => `${line}\n`).join(''), rows)
  }

  /** Prints text for people, and rows for programs. */
  private print(text: string, rows: Row[]): Promise<void> {
    return this.context.print({text, object: rows.map((row) => new TermMap(row)), rows})
  }
}

/** The exit code is that of the failures if all objects failed alike. */
function failureOf(failed: readonly Fate[], all: number, {many, done}: Words): ToolError {
  const [exit, ...others] = new Set(failed.map(({error}) => error?.exit))
  const [reason, ...more] = new Set(failed.map((fate) => fate.reason))
  const why = more.length === 0 ? `: ${reason}` : ', for the reasons above'
  return new ToolError(
    `${formatCount(failed.length)} of ${formatCount(all)} ${many} were not ${done}${why}.`,
    exit && others.length === 0 && failed.length === all ? exit : 'partial',
  )
}
