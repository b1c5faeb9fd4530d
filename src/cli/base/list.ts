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
import {arranging} from '../parser/flags.js'
import type {Effect} from '../parser/load.js'
import type {Selection} from '../views/conditions.js'
import {ApiCommand} from './api.js'

/** For lists whose columns can be chosen: `name messages` or `name,messages`. */
export const columnArgs = {column: Args.string({multiple: true, description: 'Columns to print, any of'})}

/** A command that prints a table. Its class names the columns and fetches the items. */
export abstract class ListCommand<T extends typeof Command, R> extends ApiCommand<T> {
  static override effect: Effect = 'read'
  static override defaultFormatter: FormatterName = 'table'
  static sharedFlags = arranging
  static columns: Columns<never> = {}
  static defaultColumns: string[] = []
  /** The member, or members, to sort the rows by. */
  static key: string | string[] = 'name'
  /** The column that --match is about. */
  static nameColumn = 'name'
  /** Whether the original prints row by row. An empty list then prints nothing, and otherwise an empty result. */
  static isStreamed = false

  /** For people, if the usual columns need what the API lacks. */
  static columnsForPeople?: string[]

  /** Takes the items instead of printing them, when the list is of several clusters. */
  collect?: (items: R[]) => void

  private askedColumns: string[] | undefined
  private printedColumns: string[] = []
  private hint: string | undefined
  private selection: Selection | undefined

  protected override get statics() {
    return this.ctor as typeof ListCommand
  }

  override async init(): Promise<void> {
    await super.init()
    const {match, where} = this.order
    if (match === undefined && where === undefined) return
    const {parseSelection} = await import('../views/conditions.js')
    this.selection = parseSelection({match, where}, this.columns, this.statics.nameColumn)
  }

  protected override validate(): void {
    if (this.isEverywhere && this.explicitVhost !== undefined)
      throw new UsageError('--vhost and --all-vhosts exclude each other')
    this.askedColumns = this.readColumns()
    const {sort} = this.order
    if (sort !== undefined && parseColumnNames(this.columns, [sort]).length !== 1)
      throw new UsageError('--sort takes one column')
  }

  private get order() {
    return this.flags as unknown as InferredFlags<typeof arranging>
  }

  /** Whether to list one virtual host after the other. */
  private get isEverywhere(): boolean {
    return this.order['all-vhosts'] && this.statics.flags?.vhost !== undefined
  }

  private get columns(): Columns<never> {
    return {
      ...(this.collect && {profile: column([], ({profile}: {profile: string}) => profile)}),
      ...(this.isEverywhere && {vhost: column([], ({vhost}: {vhost: string}) => vhost)}),
      ...this.statics.columns,
    }
  }

  protected override fullBanner() {
    const text = super.fullBanner()
    // The original's limit of 60 seconds is of no interest to people.
    const banner = this.io.stdout.isInteractive ? text?.replace(/^Timeout: .*\n/, '') : text
    return this.isEverywhere ? banner?.replace(/ (for|in|on) vhost .*/, ' in all virtual hosts ...') : banner
  }

  protected override get listOptions() {
    const options = super.listOptions
    const all = this.vhostColumn
      ? options.banner?.replace(/ ?\.{3}$/, ` in vhost ${this.explicitVhost} ...`)
      : options.banner
    const banner = this.selection ? all?.replace(/^Listing /m, 'Listing matching ') : all
    return {
      ...options,
      columns: this.columns,
      keyFields: [this.statics.key].flat(),
      hasExplicitColumns: this.askedColumns !== undefined,
      hint: this.hint,
      banner: this.order.limit === 0 ? undefined : banner,
    }
  }

  /** The columns to print. @param asked the columns on the command line, if any */
  protected async chooseColumns(asked?: string[]): Promise<string[]> {
    const {defaultColumns, columnsForPeople = defaultColumns} = this.statics
    return asked ?? (this.formatterName === 'aligned' ? columnsForPeople : defaultColumns)
  }

  protected override async work(): Promise<void> {
    const {isStreamed} = this.statics
    const {columns} = this
    const chosen = await this.chooseColumns(this.askedColumns)
    const names = this.isEverywhere && !this.askedColumns ? [...new Set(['vhost', ...chosen])] : chosen
    this.printedColumns = names
    const missing = this.describeUnavailable(names)
    const replaced = names.flatMap((name) => columns[name]?.substituteFor ?? [])
    const gap = missing ?? (replaced.length > 0 ? `has no ${replaced[0]}` : undefined)
    if (gap && !names.some((name) => columns[name]?.isExtension)) await this.preferVia(gap)
    const needs = this.needsOf(names)
    const items = this.isEverywhere ? this.itemsEverywhere(needs) : this.items(needs)
    // Load the formatter while the broker works.
    setImmediate(() => loadFormatter(this.formatterName))
    const all = this.sorted(this.narrow(await items))
    if (this.collect) return this.collect(all)
    const shown = await this.arranged(all)
    const noVhost = shown.length === 0 ? await this.describeMissingVhost() : undefined
    if (noVhost !== undefined) return this.io.warn(noVhost)
    if (shown.length === 0) await this.explainEmptiness(needs)
    else if (missing) this.io.warn(`Warning: the management API ${missing}; printed empty.`)
    if (shown.length === 0 && !isStreamed) await this.printValue([])
    else await this.printItems(shown, (item) => this.row(names, item))
  }

  /** The members of the API's answer that the list reads. @param names of the columns to print */
  private needsOf(names: readonly string[]): string[] {
    const {vhostColumn, selection, columns} = this
    const {sort = ''} = this.order
    const read = [vhostColumn, selection, ...[sort, ...names].map((name) => columns[name])]
    return [...new Set([this.statics.key, ...read.map((each) => each?.requiredFields ?? [])].flat())]
  }

  /** Prints the items of several clusters as one list, in the context of the caller. Each has its profile as a member. */
  async printTogether(context: Context, items: readonly R[]): Promise<void> {
    this.context = context
    const names = [...new Set(['profile', ...this.printedColumns])]
    const all = await this.arranged(items)
    if (all.length === 0) await this.printValue([])
    else await this.printItems(all, (item) => this.row(names, item))
  }

  private async arranged(items: readonly R[]): Promise<readonly R[]> {
    const {sort, reverse, limit} = this.order
    if (sort === undefined && !reverse && limit === undefined) return items
    return (await import('./arrange.js')).arrange(
      items,
      sort === undefined ? undefined : this.columns[sort],
      this.order,
    )
  }

  private async itemsEverywhere(needs: string[]): Promise<R[]> {
    const {listEverywhere} = await import('./arrange.js')
    return listEverywhere(this.client, (vhost) => {
      this.flags.vhost = vhost
      return this.items(needs)
    })
  }

  /** The column for --vhost to filter by, if the list is of all virtual hosts. */
  private get vhostColumn() {
    const {columns, flags} = this.statics
    return this.explicitVhost === undefined || flags?.vhost ? undefined : columns.vhost
  }

  /** Leaves out what --vhost, --match and --where do not name. */
  private narrow(items: R[]): R[] {
    const {vhostColumn, explicitVhost, selection} = this
    const own = vhostColumn ? items.filter((item) => vhostColumn.read(item as never) === explicitVhost) : items
    return selection ? own.filter((item) => selection.includes(item)) : own
  }

  protected async printItems(items: readonly R[], rowOf: (item: R) => Row): Promise<void> {
    await this.printRows(mapLazily(items, rowOf))
  }

  /** Fetches the items. @param needs the members that the columns and the sorting read */
  protected abstract items(needs: string[]): Promise<R[]>

  /** The text to sort an item by. */
  protected sortKey(item: R): string {
    const {key} = this.statics
    return typeof key === 'string'
      ? String(getNestedField(key, item) ?? '')
      : key.map((path) => getNestedField(path, item)).join('\0')
  }

  private sorted(items: readonly R[]): R[] {
    const place = (item: R) => (this.isEverywhere ? `${(item as {vhost?: string}).vhost}\0` : '')
    const keys = items.map((item) => place(item) + this.sortKey(item))
    const compare = selectByteComparator(keys)
    const order = items.map((_, index) => index)
    order.sort((one, other) => compare(keys[one] as string, keys[other] as string))
    return order.map((index) => items[index] as R)
  }

  protected row(names: readonly string[], item: R) {
    return toRow(this.columns, names, item as never)
  }

  private readColumns(): string[] | undefined {
    const {columns} = this
    const words = (this.args as {column?: string[]}).column ?? []
    const names = parseColumnNames(columns, words)
    return words.length > 0 ? names : undefined
  }

  /** Names the columns that the API does not have, as the end of a sentence. */
  private describeUnavailable(names: string[]): string | undefined {
    const {columns} = this
    const empty = names.flatMap((name) =>
      columns[name]?.nearest ? [`${name} (nearest: ${columns[name].nearest})`] : [],
    )
    return empty.length > 0 ? `has no ${empty.join(', ')}` : undefined
  }

  /** People may have misspelt the name of a virtual host, for which the original prints an empty list. */
  private async describeMissingVhost(): Promise<string | undefined> {
    if (this.formatterName !== 'aligned' || this.explicitVhost === undefined) return undefined
    const vhosts = await import('../../client/api/vhosts.js')
    if (await vhosts.exists(this.client, this.explicitVhost)) return undefined
    const error = await vhosts.explainNotFound(this.client, this.explicitVhost)
    return (await vhosts.withNameSuggestion(this.client, this.explicitVhost, error)).message
  }

  /** An empty list may be wrong, since the API hides items that the user may not see. */
  private async explainEmptiness(needs: string[]): Promise<void> {
    const isForPeople = this.formatterName === 'aligned' && this.listOptions.banner !== undefined
    this.hint = isForPeople ? await this.findHint(needs) : undefined
    if (this.hint !== undefined) return
    const user = await session.whoami(this.client)
    if (!session.canMonitor(user)) this.io.warn(`Note: the list holds only what user '${user.name}' may see.`)
  }

  /** Tells people why a list is empty: they may see nothing, or look in the wrong virtual host. */
  private async findHint(needs: string[]): Promise<string | undefined> {
    const {flags, client} = this
    const vhost = this.statics.flags?.vhost && !this.isEverywhere ? flags.vhost : undefined
    const {describeMissingAccess} = await import('../../client/api/access.js')
    const missing = await describeMissingAccess(client, vhost)
    if (missing !== undefined || vhost === undefined || this.explicitVhost !== undefined) return missing
    const {listsElsewhere} = await import('./arrange.js')
    const isElsewhere = await listsElsewhere(client, vhost, (other) => {
      this.flags = {...flags, vhost: other}
      return this.items(needs).then((items) => this.narrow(items))
    })
    this.flags = flags
    return isElsewhere ? 'Others have some: add --all-vhosts.' : undefined
  }
}

/** Makes rows one by one, since all rows of a long list together would take twice the memory. */
function* mapLazily<T, U>(items: readonly T[], map: (item: T) => U): Iterable<U> {
  for (const item of items) yield map(item)
}
