import * as Args from '@oclif/core/args'
import type {Command} from '@oclif/core/command'
import * as Flags from '@oclif/core/flags'
import type {FlagInput} from '@oclif/core/interfaces'
import {nodeSupports} from '../../client/api/versions.ts'
import {groupValues} from '../../lib/collections.ts'
import {type Row, rowToTerm} from '../../lib/erlang/term.ts'
import {ToolError, UsageError} from '../../lib/errors.ts'
import type {Capability} from '../../model/capabilities.ts'
import {type Columns, noStatisticsYet, toRow} from '../../output/columns.ts'
import type {Context} from '../../output/context.ts'
import type {ListPart} from '../../output/formatters/formatter.ts'
import {type FormatterName, loadFormatter} from '../../output/formatters/index.ts'
import {assertComplete, listInAllVhosts} from '../lists/all_vhosts.ts'
import {explainEmptyList} from '../lists/empty_list.ts'
import {type ListFlags, ListQuery} from '../lists/list_query.ts'
import {type UnknownRow, warnOfUnknownRows} from '../lists/unknown_rows.ts'
import type {Effect} from '../parser/command_class.ts'
import {listFlags, timeout} from '../parser/flags.ts'
import {KeyTypos} from '../views/key_typos.ts'
import {ApiCommand, type ApiFlags} from './api.ts'
import {workOrWatch} from './watch.ts'

/** The -V flag, which prints all columns in the list commands of RabbitMQ's plugins, such as `list_mqtt_connections`. */
export const verboseFlag = {verbose: Flags.boolean({char: 'V', summary: 'Print all columns'})}

/** The columns of a plugin's list command on one RabbitMQ version: `all` with -V, and `defaults` without it. */
interface ColumnSet {
  all: readonly string[]
  defaults: readonly string[]
}

export interface PluginColumnSets {
  /** The columns for a node that lacks the capability that `without` names. */
  legacy?: ColumnSet & {without: Capability}
  current: ColumnSet
}

/** The argument of lists whose columns can be chosen: `name messages` or `name,messages`. */
export const columnArgs = {column: Args.string({multiple: true, description: 'Columns to print, any of'})}

/** Like `columnArgs`, for a list whose columns rabbitmqctl does not let the user choose. Compatibility mode refuses it. */
export const extensionColumnArgs = {
  column: Args.string({multiple: true, description: 'Columns to print (not in compatibility mode), any of'}),
}

interface Listing {
  /** The noun in the banner, such as `queues` in `Listing queues ...`. */
  subject: string
  /** The noun in the sentence for an empty list, such as `No queues.`, if it differs from `subject`. */
  emptySubject?: string
  /** The virtual host as the banner shows it, including quotation marks if rabbitmqctl's banner has them. */
  vhost?: string
}

/** How many rows of a long list are buffered before they are printed as one part. */
const maxHeldItems = 10_000

/** With --timeout, how long to wait for a slow reader of stdout before fetching the next part of a list. */
const maxDrainMs = 200

/** A command that prints a table. A subclass defines `columns`, and implements `items`. */
export abstract class ListCommand<T extends typeof Command, R extends object> extends ApiCommand<T> {
  static override effect: Effect = 'read'
  static override defaultFormatter: FormatterName = 'table'
  static override flags: FlagInput = timeout
  /**
   * The flags of every list. A write command that prints its results as a table, such as `queues grow`, overrides this with
   * `{}`: --match and --limit would hide rows without restricting what the command changes.
   */
  static override baseFlags: FlagInput = listFlags
  static columns: Columns<never> = {}
  /** The columns to print if the command line names none. By default, all are printed. */
  static defaultColumns?: string[]
  /** The response field or fields that give the rows their default order, without --sort. */
  static key: string | string[] = 'name'
  /** The response fields whose columns a narrow terminal truncates last. By default, those of `key`. */
  static displayKey?: string[]
  /** Converts the value of a `key` field to the text by which rows are sorted. Lists of connections use `toNaturalSortKey`. */
  static toSortKey = (text: string) => text
  /** The column that --match applies to. */
  static nameColumn = 'name'
  /**
   * Whether rabbitmqctl streams this list row by row. It affects only an empty list, which is then formatted as zero
   * rows instead of as the value `[]`. For example, the table formatter prints nothing instead of a blank line.
   */
  static printsRowByRow = false

  /**
   * Whether the list grows with the number of queues or exchanges. If so, --all-vhosts reads a large cluster one virtual
   * host at a time.
   */
  static growsWithTopology = false

  /** The default columns on a terminal. Set them if some `defaultColumns` are missing from the API or never vary. */
  static interactiveColumns?: string[]

  /** If set, receives the fetched objects instead of the printer, so that lists can be combined. */
  collect?: (items: R[]) => void

  /** If set, these objects are printed and none are fetched, so that `report` fetches a list only once. */
  collected?: R[] | undefined

  /** Set by `report`, which lists only virtual hosts that exist, so that an empty list needs no explanation. */
  isReportPart = false

  declare protected flags: ApiFlags<T> & ListFlags
  protected query!: ListQuery
  /** Set by a list that has the -V flag. */
  protected readonly columnSets?: PluginColumnSets
  #omittedVhosts: string[] = []
  #printedColumns: string[] = []
  /** The rows with an unknown value that the list omits, and those that it sorts last. */
  #unknownRows: Record<'omitted' | 'last', UnknownRow[]> = {omitted: [], last: []}

  protected override get statics() {
    return this.ctor as typeof ListCommand
  }

  override async init(): Promise<void> {
    await super.init()
    this.query = new ListQuery(this.statics, this.flags, this.collect !== undefined)
  }

  protected override validate(): void {
    if (this.flags['all-vhosts'] && this.explicitVhost !== undefined)
      throw new UsageError('--vhost and --all-vhosts are mutually exclusive')
    if (this.flags['all-vhosts'] && !this.query.columns.vhost)
      throw new UsageError('--all-vhosts does not apply: these objects do not belong to a virtual host')
    const {column: names = []} = this.args as {column?: string[]}
    if (names.length > 0 && this.statics.args === extensionColumnArgs && this.invocation.tool.isCompatibilityMode)
      throw UsageError.tooManyArguments()
    this.query.parseColumns(names)
  }

  /** The words for the banner and for the text that replaces an empty table; `undefined` for no banner. */
  protected abstract readonly listing: Listing | undefined

  protected override banner(): Promise<string> | string | undefined {
    const {listing} = this
    if (!listing) return undefined
    const {subject, vhost} = listing
    if (vhost === undefined) return `Listing ${subject} ...`
    return `Listing ${subject} ${this.query.isAllVhosts ? 'in all virtual hosts' : `for vhost ${vhost}`} ...`
  }

  protected override emptyText(): string | undefined {
    if (this.flags.limit === 0) return undefined
    const {listing} = this
    if (!listing) return super.emptyText()
    const {subject, emptySubject = subject, vhost = this.query.vhostFilter} = listing
    const clause = `No ${this.query.selection ? 'matching ' : ''}${emptySubject}`
    if (vhost === undefined) return `${clause}.`
    return `${clause} in ${this.query.isAllVhosts ? 'any virtual host' : `vhost ${vhost}`}.`
  }

  protected override get sizeAdvice(): string[] {
    const selectsFields = this.statics.args?.column && this.statics.args !== extensionColumnArgs
    return [...(selectsFields ? ['request fewer columns'] : []), ...super.sizeAdvice]
  }

  /** RabbitMQ's CLI tools ignore --vhost for a cluster-wide list. */
  protected override get extendsVhostFlag(): boolean {
    return this.query.vhostFilter !== undefined && !this.invocation.tool.isCompatibilityMode
  }

  /** @param requested the columns named on the command line, which -V overrides */
  protected async chooseColumns(requested?: string[]): Promise<string[]> {
    const isVerbose = this.invocation.options.has('verbose')
    if (this.columnSets && (isVerbose || !requested)) {
      const {legacy, current} = this.columnSets
      const {all, defaults} = legacy && !(await nodeSupports(this.client, legacy.without)) ? legacy : current
      return [...(isVerbose ? all : defaults)]
    }
    const {columns, defaultColumns = Object.keys(columns), interactiveColumns = defaultColumns} = this.statics
    return requested ?? (this.printer.formatterName === 'aligned' ? interactiveColumns : defaultColumns)
  }

  protected override runWork(): Promise<void> {
    return workOrWatch(this, this.flags.watch, () => this.work())
  }

  protected override async work(): Promise<void> {
    this.#unknownRows = {omitted: [], last: []}
    await this.#printList()
    const {omitted, last} = this.#unknownRows
    // A watch has no exit code to report an omission with.
    const isWatch = this.flags.watch !== undefined
    warnOfUnknownRows(this.io, last, 'sorted last')
    warnOfUnknownRows(this.io, omitted, 'not listed')
    await this.assertComplete().catch((error) => {
      if (!isWatch) throw error
      this.warn(error.message)
    })
    if (!isWatch && omitted.some(({reason}) => reason !== noStatisticsYet))
      throw new ToolError('the list may be incomplete.', 'partial')
  }

  /** @throws ToolError (3) if the printed list is known to omit objects that the user cannot see */
  protected assertComplete(): Promise<void> {
    return assertComplete(this.client, this.#omittedVhosts)
  }

  async #printList(): Promise<void> {
    const {query, printer, statics} = this
    const {columns, requestedColumns} = query
    const chosen = await this.chooseColumns(requestedColumns)
    const names = this.flags['all-vhosts'] && !requestedColumns ? [...new Set(['vhost', ...chosen])] : chosen
    const hasExplicitColumns = requestedColumns !== undefined
    this.#printedColumns = names
    Object.assign(printer.listOptions, {
      columns,
      keyFields: statics.displayKey ?? [statics.key].flat(),
      hasExplicitColumns,
    })
    const limitation = query.findLimitation(names)
    // The node's CLI tool cannot print plain values.
    if (limitation && !printer.isPlain) await this.via.prefer(limitation)

    const fields = query.getRequiredFields(names)
    // Load the formatter while the request is in flight.
    setImmediate(() => loadFormatter(printer.formatterName))
    const isOneOff = this.flags.watch === undefined && !this.isReportPart
    if (isOneOff) await this.awaitNewItems?.(fields, query.isAllVhosts ? undefined : this.flags.vhost)
    const {unprinted, isContinued} = await this.#fetchAndPrintEarly(names, fields)
    const items = query.sortAndLimit(unprinted)
    // Such rows are sorted last, so --limit cuts them first.
    const unranked = query.listUnranked(unprinted)
    this.#unknownRows.last = unranked.splice(0, query.listUnranked(items).length)
    this.#unknownRows.omitted = this.#unknownRows.omitted.concat(unranked)
    if (this.collect) return this.collect(unprinted)
    if (items.length === 0) return this.#printEmptyList(names, fields)
    const unavailable = query.describeUnavailable(names)
    if (unavailable) this.warn(`the management API ${unavailable}; the values are left empty.`)
    await this.#printItems(names, items, {isContinued})
  }

  /** Prints a long list in parts while fetching it, if its order and the formatter allow, and returns the rest. */
  async #fetchAndPrintEarly(names: string[], fields: string[]): Promise<{unprinted: R[]; isContinued: boolean}> {
    const {query} = this
    const canPrintEarly = !this.collect && query.isNaturalOrder && this.printer.canPrintInParts
    // A pager must not use up the time for the remaining requests.
    const drainMs = this.flags.timeout === undefined ? Number.POSITIVE_INFINITY : maxDrainMs
    const unprinted: R[] = []
    let isContinued = false
    let mismatch: string | undefined
    const typos = new KeyTypos(query.testedColumns.filter((name) => !query.columns[name]))
    for await (const batch of this.#fetchBatches(fields)) {
      for (const item of batch) typos.observe((name) => query.columns[name]?.readTable?.(item as never))
      mismatch ??= query.selection?.findTypeMismatch(batch)
      for (const row of query.listUndecided(batch)) this.#unknownRows.omitted.push(row)
      for (const item of query.sortByKey(query.filter(batch))) {
        if (canPrintEarly && unprinted.length === maxHeldItems) {
          await this.#printItems(names, unprinted.splice(0), {isContinued, isUnfinished: true})
          isContinued = true
          await this.io.drain(drainMs)
        }
        unprinted.push(item)
      }
    }
    this.#note(typos.describe('row') ?? (unprinted.length === 0 && mismatch))
    return {unprinted, isContinued}
  }

  #note(clause: string | false | undefined): void {
    if (clause) this.io.warnOnce(`Note: ${clause}.`, this.io)
  }

  async #printEmptyList(names: string[], fields: string[]): Promise<void> {
    const {query, statics} = this
    if (!this.isReportPart) {
      const shouldPrint = await explainEmptyList(this, {
        vhost: statics.flags?.vhost && !query.isAllVhosts ? this.flags.vhost : undefined,
        explicitVhost: statics.flags?.vhost || query.columns.vhost ? this.explicitVhost : undefined,
        isComplete: this.listing?.vhost !== undefined && !query.isAllVhosts,
        listIn: async (vhost) => query.filter(await this.items(fields, vhost)),
      })
      if (!shouldPrint) return
    }
    if (statics.printsRowByRow) await this.#printItems(names, [])
    else await this.printer.printValue([])
  }

  /**
   * Fetches the objects to list, one for each row.
   *
   * @param fields the response fields that the columns, the filters and the sort order read
   * @param vhost the virtual host to list, if the command has --vhost. If it is `undefined`, the items are those of all
   *   virtual hosts, from cluster-wide requests, and each has a `vhost` field.
   */
  protected abstract items(fields: string[], vhost: string | undefined): Promise<R[]>

  /** Waits until `items` would include what has just been created. It is called once, and not for --watch or `report`. */
  protected awaitNewItems?(fields: string[], vhost: string | undefined): Promise<void>

  async *#fetchBatches(fields: string[]): AsyncGenerator<R[]> {
    const list = (vhost: string | undefined) => this.items(fields, vhost)
    if (!this.query.isAllVhosts) return yield this.collected ?? (await list(this.flags.vhost))
    const onOmitted = (vhosts: string[]) => (this.#omittedVhosts = vhosts)
    const {growsWithTopology} = this.statics
    const conditions = this.query.selection?.conditions ?? []
    yield* listInAllVhosts(this.client, {list, growsWithTopology, conditions, onOmitted})
  }

  /** Whether rabbitmqctl lacks the output format, so that rows need not imitate its omissions. */
  protected get isOwnFormat(): boolean {
    return this.printer.isPlain || ['aligned', 'markdown'].includes(this.printer.formatterName)
  }

  protected row(names: readonly string[], item: R): Row {
    return toRow(this.query.columns, names, item, this.printer.isPlain)
  }

  /** Returns the group of a row, such as a consumer's queue, if rabbitmqctl prints one sublist per group. */
  protected groupOf?(item: R): string

  #printItems(names: readonly string[], items: readonly R[], part: ListPart = {}): Promise<void> {
    const toItemRow = (item: R) => this.row(names, item)
    if (!this.groupOf || !this.printer.showsGroups) return this.printer.printRows(mapLazily(items, toItemRow), part)
    const groups = groupValues(items, this.groupOf.bind(this))
    return this.printer.printGroups(groups.map((group) => group.map(toItemRow).map(rowToTerm)))
  }

  /** Prints the objects of several clusters as one list. Each must have a `profile` field. */
  async printMerged(context: Context, items: readonly R[]): Promise<void> {
    this.context = context
    const names = [...new Set(['profile', ...this.#printedColumns])]
    const all = this.query.sortAndLimit(items)
    if (all.length === 0) await this.printer.printValue([])
    else await this.#printItems(names, all)
  }
}

/** Creates rows one at a time, since all rows of a long list would double the memory use. */
function* mapLazily<T, U>(items: readonly T[], map: (item: T) => U): Iterable<U> {
  for (const item of items) yield map(item)
}
