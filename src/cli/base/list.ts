import * as Args from '@oclif/core/args'
import type {Command} from '@oclif/core/command'
import type {InferredFlags} from '@oclif/core/interfaces'

import * as session from '../../client/api/session.js'
import {selectByteComparator} from '../../lib/byte_order.js'
import type {Row} from '../../lib/erlang/term.js'
import {UsageError} from '../../lib/errors.js'
import {type Columns, column, getNestedField, parseColumnNames, toRow} from '../../output/columns.js'
import type {Context} from '../../output/context.js'
import {type FormatterName, loadFormatter} from '../../output/formatters/index.js'
import type {Effect} from '../parser/command_class.js'
import {listFlags} from '../parser/flags.js'
import type {Selection} from '../views/conditions.js'
import {ApiCommand} from './api.js'

/** For lists whose columns can be chosen: `name messages` or `name,messages`. */
export const columnArgs = {column: Args.string({multiple: true, description: 'Columns to print, any of'})}

interface Listing {
  /** What follows `Listing`, such as `queues`. */
  subject: string
  /** What follows `No`, if it differs. */
  emptySubject?: string
  /** The virtual host, in quotes if rabbitmqctl prints them. */
  vhost?: string
}

/** A command that prints a table. Its class names the columns and fetches the items. */
export abstract class ListCommand<T extends typeof Command, R> extends ApiCommand<T> {
  static override effect: Effect = 'read'
  static override defaultFormatter: FormatterName = 'table'
  static override baseFlags = listFlags
  static columns: Columns<never> = {}
  /** By default, all columns. */
  static defaultColumns?: string[]
  /** The field or fields to sort the rows by. */
  static key: string | string[] = 'name'
  /** Converts the value of `key` to the text that is compared. */
  static toSortKey = (text: string) => text
  /** The column that --match applies to. */
  static nameColumn = 'name'
  /**
   * Whether rabbitmqctl prints row by row. If so, an empty list prints no output; otherwise it prints an empty result.
   */
  static printsRowByRow = false

  /** The default columns on a terminal, if `defaultColumns` include some that the API lacks. */
  static interactiveColumns?: string[]

  /** Receives the items instead of printing them, when the list spans several clusters. */
  collect?: (items: R[]) => void

  private requestedColumns: string[] | undefined
  private printedColumns: string[] = []
  private hint: string | undefined
  private selection: Selection | undefined

  protected override get statics() {
    return this.ctor as typeof ListCommand
  }

  override async init(): Promise<void> {
    await super.init()
    const {match, where} = this.listFlags
    if (match === undefined && where === undefined) return
    const {parseSelection} = await import('../views/conditions.js')
    this.selection = parseSelection({match, where}, this.columns, this.statics.nameColumn)
  }

  protected override validate(): void {
    if (this.isAllVhosts && this.explicitVhost !== undefined)
      throw new UsageError('--vhost and --all-vhosts are mutually exclusive')
    const {column: args = []} = this.args as {column?: string[]}
    this.requestedColumns = args.length > 0 ? parseColumnNames(this.columns, args) : undefined
    const {sort} = this.listFlags
    if (sort !== undefined && parseColumnNames(this.columns, [sort]).length !== 1)
      throw new UsageError('--sort accepts one column')
  }

  private get listFlags() {
    return this.flags as unknown as InferredFlags<typeof listFlags>
  }

  /** Whether --all-vhosts applies, which lists each virtual host in turn. */
  protected get isAllVhosts(): boolean {
    return this.listFlags['all-vhosts'] && this.statics.flags?.vhost !== undefined
  }

  private get columns(): Columns<never> {
    return {
      ...(this.collect && {profile: column([], ({profile}: {profile: string}) => profile)}),
      ...(this.isAllVhosts && {vhost: column([], ({vhost}: {vhost: string}) => vhost)}),
      ...this.statics.columns,
    }
  }

  /** Describes the list for the banner, and for the sentence that replaces an empty table. */
  protected listing(): Listing | undefined {
    return undefined
  }

  protected override banner(): string | undefined {
    const listing = this.listing()
    if (!listing) return undefined
    const {subject, vhost} = listing
    if (vhost === undefined) return `Listing ${subject} ...`
    return `Listing ${subject} ${this.isAllVhosts ? 'in all virtual hosts' : `for vhost ${vhost}`} ...`
  }

  protected override emptyText(): string {
    const listing = this.listing()
    if (!listing) return super.emptyText()
    const {subject, emptySubject = subject, vhost = this.vhostColumn && this.explicitVhost} = listing
    const clause = `No ${this.selection ? 'matching ' : ''}${emptySubject}`
    if (vhost === undefined) return `${clause}.`
    return `${clause} in ${this.isAllVhosts ? 'any virtual host' : `vhost ${vhost}`}.`
  }

  protected override get listOptions() {
    const options = super.listOptions
    return {
      ...options,
      columns: this.columns,
      keyFields: [this.statics.key].flat(),
      hasExplicitColumns: this.requestedColumns !== undefined,
      hint: this.hint,
      emptyText: this.listFlags.limit === 0 ? undefined : options.emptyText,
    }
  }

  /** The columns to print. @param requested the columns on the command line, if any */
  protected async chooseColumns(requested?: string[]): Promise<string[]> {
    const {columns, defaultColumns = Object.keys(columns), interactiveColumns = defaultColumns} = this.statics
    return requested ?? (this.formatterName === 'aligned' ? interactiveColumns : defaultColumns)
  }

  protected override async work(): Promise<void> {
    const {printsRowByRow} = this.statics
    const {columns} = this
    const chosen = await this.chooseColumns(this.requestedColumns)
    const names = this.isAllVhosts && !this.requestedColumns ? [...new Set(['vhost', ...chosen])] : chosen
    this.printedColumns = names
    const missing = this.describeUnavailable(names)
    const replaced = names.flatMap((name) => columns[name]?.substituteFor ?? [])
    const limitation = missing ?? (replaced.length > 0 ? `has no ${replaced[0]}` : undefined)
    if (limitation && !names.some((name) => columns[name]?.isExtension)) await this.preferVia(limitation)
    const fields = this.getRequiredFields(names)
    const items = this.isAllVhosts ? this.itemsInAllVhosts(fields) : this.items(fields)
    // Load the formatter while the request is in flight.
    setImmediate(() => loadFormatter(this.formatterName))
    const all = this.sortByKey(this.filterItems(await items))
    if (this.collect) return this.collect(all)
    const visibleItems = await this.applySortAndLimit(all)
    const missingVhostMessage = visibleItems.length === 0 ? await this.describeMissingVhost() : undefined
    if (missingVhostMessage !== undefined) return this.io.warn(...missingVhostMessage.split('\n'))
    if (visibleItems.length === 0) await this.explainEmptyList(fields)
    else if (missing) this.io.warn(`Warning: the management API ${missing}; the values are left empty.`)
    if (visibleItems.length === 0 && !printsRowByRow) await this.printValue([])
    else await this.printItems(visibleItems, (item) => this.row(names, item))
  }

  /** The response fields that the list reads. @param names the columns to print */
  private getRequiredFields(names: readonly string[]): string[] {
    const {vhostColumn, selection, columns} = this
    const {sort = ''} = this.listFlags
    const read = [vhostColumn, selection, ...[sort, ...names].map((name) => columns[name])]
    return [...new Set([this.statics.key, ...read.map((each) => each?.requiredFields ?? [])].flat())]
  }

  /** Prints the items of several clusters as one list, in the caller's context. Each item has a `profile` field. */
  async printMerged(context: Context, items: readonly R[]): Promise<void> {
    this.context = context
    const names = [...new Set(['profile', ...this.printedColumns])]
    const all = await this.applySortAndLimit(items)
    if (all.length === 0) await this.printValue([])
    else await this.printItems(all, (item) => this.row(names, item))
  }

  private async applySortAndLimit(items: readonly R[]): Promise<readonly R[]> {
    const {sort, reverse, limit} = this.listFlags
    if (sort === undefined && !reverse && limit === undefined) return items
    const {sortAndLimit} = await import('../lists/all_vhosts.js')
    return sortAndLimit(items, sort === undefined ? undefined : this.columns[sort], reverse, limit)
  }

  protected async itemsInAllVhosts(fields: string[]): Promise<R[]> {
    const {listInAllVhosts} = await import('../lists/all_vhosts.js')
    return listInAllVhosts(this.client, this.io, (vhost) => {
      this.flags.vhost = vhost
      return this.items(fields)
    })
  }

  /** The column that --vhost filters by, if the list spans all virtual hosts. */
  private get vhostColumn() {
    const {columns, flags} = this.statics
    return this.explicitVhost === undefined || flags?.vhost ? undefined : columns.vhost
  }

  /** Applies --vhost, --match and --where. */
  private filterItems(items: R[]): R[] {
    const {vhostColumn, explicitVhost, selection} = this
    const inVhost = vhostColumn ? items.filter((item) => vhostColumn.read(item as never) === explicitVhost) : items
    return selection ? inVhost.filter((item) => selection.includes(item)) : inVhost
  }

  protected async printItems(items: readonly R[], toItemRow: (item: R) => Row): Promise<void> {
    await this.printRows(mapLazily(items, toItemRow))
  }

  /** Fetches the items. @param fields the response fields that the columns and the sort order read */
  protected abstract items(fields: string[]): Promise<R[]>

  /** The text to sort an item by. */
  private sortKey(item: R): string {
    const {key} = this.statics
    return typeof key === 'string'
      ? String(getNestedField(key, item) ?? '')
      : key.map((path) => getNestedField(path, item)).join('\0')
  }

  private sortByKey(items: readonly R[]): R[] {
    const vhostPrefix = (item: R) => (this.isAllVhosts ? `${(item as {vhost?: string}).vhost}\0` : '')
    const keys = items.map((item) => vhostPrefix(item) + this.statics.toSortKey(this.sortKey(item)))
    const compare = selectByteComparator(keys)
    const order = items.map((_, index) => index)
    order.sort((one, other) => compare(keys[one] as string, keys[other] as string))
    return order.map((index) => items[index] as R)
  }

  protected row(names: readonly string[], item: R) {
    return toRow(this.columns, names, item as never)
  }

  /** Names the columns that the API lacks, as the end of a sentence. */
  private describeUnavailable(names: string[]): string | undefined {
    const {columns} = this
    const empty = names
      .filter((name) => columns[name]?.nearest)
      .map((name) => `${name} (nearest: ${columns[name]?.nearest})`)
    return empty.length > 0 ? `has no ${empty.join(', ')}` : undefined
  }

  /** On a terminal, reports an unknown virtual host, for which rabbitmqctl prints an empty list. */
  private async describeMissingVhost(): Promise<string | undefined> {
    if (this.formatterName !== 'aligned' || this.explicitVhost === undefined) return undefined
    const vhosts = await import('../../client/api/vhosts.js')
    if (await vhosts.exists(this.client, this.explicitVhost)) return undefined
    const error = await vhosts.explainNotFound(this.client, this.explicitVhost)
    return (await vhosts.withNameSuggestion(this.client, this.explicitVhost, error)).message
  }

  /** An empty list may be misleading, since the API omits items that the user has no access to. */
  private async explainEmptyList(fields: string[]): Promise<void> {
    const isInteractive = this.formatterName === 'aligned' && this.listOptions.emptyText !== undefined
    this.hint = isInteractive ? await this.findHint(fields) : undefined
    if (this.hint !== undefined) return
    const user = await session.whoami(this.client)
    if (!session.canMonitor(user)) this.io.warn(`Note: the list is limited to objects visible to user '${user.name}'.`)
  }

  /** Explains an empty list: the user may lack access, or the items may be in another virtual host. */
  private async findHint(fields: string[]): Promise<string | undefined> {
    const {flags, client} = this
    const vhost = this.statics.flags?.vhost && !this.isAllVhosts ? flags.vhost : undefined
    const {describeMissingAccess} = await import('../../client/api/access.js')
    const missing = await describeMissingAccess(client, vhost)
    if (missing !== undefined || vhost === undefined || this.explicitVhost !== undefined) return missing
    const {hasItemsInOtherVhosts} = await import('../lists/all_vhosts.js')
    const existsElsewhere = await hasItemsInOtherVhosts(client, vhost, (other) => {
      this.flags = {...flags, vhost: other}
      return this.items(fields).then((items) => this.filterItems(items))
    })
    this.flags = flags
    return existsElsewhere ? 'To include other virtual hosts, add --all-vhosts.' : undefined
  }
}

/** Creates rows one at a time, since all rows of a long list would double the memory use. */
function* mapLazily<T, U>(items: readonly T[], map: (item: T) => U): Iterable<U> {
  for (const item of items) yield map(item)
}
