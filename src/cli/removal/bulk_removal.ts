import * as vhosts from '../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {MissingPermission} from '../../client/http/missing_permission.ts'
import {clock} from '../../lib/clock.ts'
import {type Row, TermMap} from '../../lib/erlang/term.ts'
import {InvalidName, ignoreError, ToolError} from '../../lib/errors.ts'
import {formatCount, formatQuantity} from '../../lib/numbers.ts'
import {keyOf} from '../../model/topology.ts'
import {type Columns, readCell, toRow} from '../../output/columns.ts'
import {formatRows} from '../../output/formatters/aligned.ts'
import type {Io} from '../../output/io.ts'
import type {Printer} from '../../output/printer.ts'
import {warnOfUnknownRows} from '../lists/unknown_rows.ts'
import type {Selection} from '../views/conditions.ts'
import type {RemovalTargets} from './revalidate_removal.ts'
import {type RemovalOutcome, removeWithRevalidation, type SelectionSnapshot} from './revalidate_removal.ts'

/** The words for the output, such as `{one: 'queue', many: 'queues', verb: 'delete', done: 'deleted'}`. */
export interface RemovalWording {
  one: string
  many: string
  verb: string
  done: string
}

/** Whether a name is reserved by RabbitMQ or rmqctl. */
const isReserved = (name: string) => /^(?:amq\.|rmqctl-)|^$/.test(name)

interface BulkRemovalOptions<R> {
  client: HttpClient
  targets: RemovalTargets<R>
  selection: Selection
  columns: Columns<never>
  /** The columns that the table of matching objects always has. The first holds the object's name. */
  defaultColumns: readonly string[]
  wording: RemovalWording
  vhost: string | undefined
  /** Whether the objects are those of several virtual hosts. `columns` then has `vhost`. */
  isAllVhosts: boolean
  printer: Printer
  io: Io
}

/** Lists or removes the objects that --match and --where select. */
export class BulkRemoval<R> {
  readonly #options: BulkRemovalOptions<R>
  #hasWarned = false

  constructor(options: BulkRemovalOptions<R>) {
    this.#options = options
    const {printer, columns} = options
    printer.defaultFormatter = 'aligned'
    Object.assign(printer.listOptions, {columns, keyFields: this.#keyColumns, hasExplicitColumns: true})
  }

  /** Prints the selected objects. @throws ToolError (2) if removing them would need a flag besides --yes */
  async list(): Promise<void> {
    const snapshot = await this.#select()
    await this.#printMatches(snapshot)
    const {client, targets} = this.#options
    const items = [...snapshot.selected.values()]
    const loss = items.length > 0 && (await targets.describeLoss?.(items))
    if (loss) client.warn(loss)
    const blocker = targets.findBlocker?.(items)
    if (blocker !== undefined) throw ToolError.bare(blocker, 'differs')
  }

  /**
   * Removes the selected objects, and prints the outcome for each. `isAllowed` is the user's confirmation.
   *
   * @throws ToolError (2) before any removal if it is not confirmed, or if a flag such as --allow-data-loss is missing
   */
  async remove(isAllowed: boolean): Promise<void> {
    const {client, targets, wording} = this.#options
    const snapshot = await this.#select()
    const items = [...snapshot.selected.values()]
    const blocker = items.length > 0 ? targets.findBlocker?.(items) : undefined
    if (items.length === 0 || !isAllowed || blocker !== undefined) {
      await this.#printMatches(snapshot)
      if (items.length > 0) throw ToolError.bare(await this.#describeRefusal(items, blocker, isAllowed), 'differs')
      return
    }
    client.changes.expectedCount = items.length
    const outcomes = await removeWithRevalidation(client, snapshot, targets, {
      take: (keys) =>
        this.#takeSnapshot(
          [],
          keys?.map((key) => snapshot.selected.get(key) as R),
        ),
      isByName: this.#options.selection.conditions.every(({column}) => this.#keyColumns.includes(column)),
    })
    await this.#printOutcomes(outcomes, snapshot)
    const failed = outcomes.filter(({error}) => error)
    if (failed.length > 0) throw createFailureError(failed, outcomes.length, wording)
  }

  /** An object that matches only after the wait is left out, because the statistics may not cover it yet. */
  async #select(): Promise<SelectionSnapshot<R>> {
    const {defaultColumns, targets} = this.#options
    const initial = await this.#takeSnapshot(defaultColumns)
    const items = [...initial.selected.values()]
    await targets.inspect?.(items)
    if (!(await targets.awaitStatistics?.(items))) return initial
    const latest = await this.#takeSnapshot(defaultColumns)
    return {...latest, selected: new Map([...latest.selected].filter(([name]) => initial.selected.has(name)))}
  }

  async #describeRefusal(items: readonly R[], blocker: string | undefined, isAllowed: boolean) {
    const {targets, wording} = this.#options
    const {many, verb, done} = wording
    const sentences = [
      // The first line of a long list has scrolled off the screen.
      items.length > 20 && `${formatCount(items.length)} ${many} match.`,
      await targets.describeLoss?.(items),
      `Nothing was ${done}.`,
      blocker,
      !isAllowed && `Add --yes to ${verb} ${items.length === 1 ? 'it' : 'them'}.`,
    ]
    return sentences.filter(Boolean).join(' ')
  }

  async #takeSnapshot(columnNames: readonly string[], items?: readonly R[]): Promise<SelectionSnapshot<R>> {
    const {client, columns, io, selection, targets, vhost} = this.#options
    const fields = [this.#nameColumn, ...columnNames].flatMap((name) => columns[name]?.requiredFields ?? [])
    const takenAt = clock.now()
    const requiredFields = [...new Set([...fields, ...selection.requiredFields])]
    const names = items?.map((item) => this.#nameOf(item))
    const named =
      names &&
      (await targets.listNamed?.(requiredFields, names, this.#vhostOf(items?.[0])).catch(ignoreError(InvalidName)))
    const all = named ?? (await targets.list(requiredFields))
    // An unknown virtual host has no objects, which would look like success.
    if (all.length === 0 && vhost !== undefined && !(await vhosts.exists(client, vhost)))
      throw await vhosts.explainNotFound(client, vhost)
    const matching = all.filter((item) => selection.includes(item))
    const isProtected = (item: R) => isReserved(this.#nameOf(item)) || targets.isProtected?.(item) === true
    const selected = matching.filter((item) => !isProtected(item))
    const mismatch = selection.findTypeMismatch(all)
    if (mismatch) io.warnOnce(`Note: ${mismatch}.`, io)
    this.#warnOfUnknown(all.filter((item) => !isProtected(item)))
    return {
      takenAt,
      isPartial: named !== undefined,
      names: new Set(all.map((item) => this.#keyOf(item))),
      selected: new Map(selected.map((item) => [this.#keyOf(item), item])),
      protectedCount: matching.length - selected.length,
    }
  }

  /** Names the objects that only an unknown value keeps from being selected, once for the first snapshot. */
  #warnOfUnknown(items: readonly R[]): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    const rows = items.flatMap((item) => {
      const unknown = this.#options.selection.findUnknown(item)
      return unknown ? [{...unknown, name: this.#nameOf(item), vhost: this.#vhostOf(item)}] : []
    })
    warnOfUnknownRows(this.#options.io, rows, 'not selected')
  }

  get #nameColumn(): string {
    return this.#options.defaultColumns[0] ?? 'name'
  }

  get #keyColumns(): string[] {
    return this.#options.isAllVhosts ? ['vhost', this.#nameColumn] : [this.#nameColumn]
  }

  #vhostOf(item: R | undefined): string | undefined {
    return this.#options.isAllVhosts ? String(readCell(this.#options.columns.vhost, item)) : undefined
  }

  #keyOf(item: R): string {
    const [vhost, name] = [this.#vhostOf(item), this.#nameOf(item)]
    return vhost === undefined ? name : keyOf({vhost, name})
  }

  #nameOf(item: R): string {
    return String(readCell(this.#options.columns[this.#nameColumn], item) ?? '')
  }

  async #printMatches({selected, protectedCount}: SelectionSnapshot<R>): Promise<void> {
    const {columns, defaultColumns, selection, wording} = this.#options
    const names = [
      ...new Set([...this.#keyColumns, ...defaultColumns, ...selection.conditions.map(({column}) => column)]),
    ]
    const rows = [...selected]
      .sort(([one], [other]) => (one < other ? -1 : 1))
      .map(([, item]) => toRow(columns, names, item, this.#options.printer.isPlain))
    const {one, many} = wording
    const number = selected.size === 0 ? 'No' : formatCount(selected.size)
    const heading = `${number} ${selected.size === 1 ? `${one} matches` : `${many} match`}${rows.length > 0 ? ':' : '.'}`
    const table = rows.length > 0 ? formatRows(rows, {...this.#options.printer.formatOptions, terminal: true}) : ''
    await this.#print([heading, ...table.split('\n').slice(0, -1), ...formatExclusionNote(protectedCount)], rows)
  }

  async #printOutcomes(
    results: readonly RemovalOutcome[],
    {selected, protectedCount}: SelectionSnapshot<R>,
  ): Promise<void> {
    const {one, many, done} = this.#options.wording
    const outcomes = results.map(({name: key, result, reason = null}) => {
      const item = selected.get(key) as R
      return {vhost: this.#vhostOf(item), name: this.#nameOf(item), result, reason}
    })
    const removed = outcomes.filter(({result}) => result === 'done').length
    const subject = removed === 1 ? `${one} was` : `${many} were`
    const lines = [`${removed === 0 ? 'No' : formatCount(removed)} ${subject} ${done}.`]
    const reasons = new Set(outcomes.flatMap(({result, reason}) => (result === 'done' ? [] : [reason])))
    for (const reason of reasons) {
      const remaining = outcomes.filter((outcome) => outcome.reason === reason)
      lines.push(`Not ${done} (${reason}):`, ...remaining.map(formatName))
    }
    const rows = outcomes.map(
      ({vhost, ...fields}): Row => Object.entries(vhost === undefined ? fields : {vhost, ...fields}),
    )
    await this.#print([...lines, ...formatExclusionNote(protectedCount)], rows)
  }

  #print(lines: string[], rows: Row[]): Promise<void> {
    return this.#options.printer.printResult({lines, object: rows.map((row) => new TermMap(row)), rows})
  }
}

const formatName = ({vhost, name}: {vhost: string | undefined; name: string}): string =>
  vhost === undefined ? `  ${name}` : `  ${name} in vhost ${vhost}`

const formatExclusionNote = (count: number) =>
  count > 0 ? [`Excluded: ${formatCount(count)} protected (built-in, exclusive, or used by rmqctl or your login).`] : []

function createFailureError(failed: readonly RemovalOutcome[], total: number, {one, many, done}: RemovalWording) {
  const [exit, ...others] = new Set(failed.map(({error}) => error?.exit))
  const [reason, ...otherReasons] = new Set(failed.map((outcome) => outcome.reason))
  const explanation = otherReasons.length === 0 ? `: ${reason}` : ', for the reasons above'
  return new ToolError(
    `${formatCount(failed.length)} of ${formatQuantity(total, one, many)} could not be ${done}${explanation}.`,
    exit && others.length === 0 && failed.length === total ? exit : 'partial',
    {cause: failed.map(({error}) => MissingPermission.findInCauses(error)).find(Boolean)},
  )
}
