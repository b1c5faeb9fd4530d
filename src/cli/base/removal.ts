import type {Command} from '@oclif/core/command'
import type {InferredFlags} from '@oclif/core/interfaces'
import type {Term} from '../../lib/erlang/term.ts'
import {UsageError} from '../../lib/errors.ts'
import {type Columns, vhostColumn} from '../../output/columns.ts'
import type {Effect} from '../parser/command_class.ts'
import type {bulkFlags} from '../parser/flags.ts'
import type {RemovalWording} from '../removal/bulk_removal.ts'
import {BulkRemoval} from '../removal/bulk_removal.ts'
import type {RemovalTargets} from '../removal/revalidate_removal.ts'
import {listSelectable} from '../removal/selectable.ts'
import type {Selection} from '../views/conditions.ts'
import {parseSelection} from '../views/conditions.ts'
import {printOutcome} from './action.ts'
import {ApiCommand, type ApiFlags} from './api.ts'

/**
 * A command that removes one object by name, or all that --match and --where select (`bulkFlags`). With those flags,
 * the first argument is omitted although it is `required`.
 */
export abstract class RemovalCommand<T extends typeof Command, R> extends ApiCommand<T> {
  static override effect: Effect = 'write'
  static override exits = {
    differs: 'With --match or --where: nothing was changed, because --yes is missing',
    partial: 'With --match or --where: some objects failed',
  }
  /** The columns that --where can test, such as `messages` in `--where messages=0`. */
  static columns: Columns<never> = {}
  /** The columns that are always shown when the objects selected by --match and --where are listed. --match tests the first. */
  static defaultColumns = ['name']
  static wording: RemovalWording

  declare protected flags: ApiFlags<T> & InferredFlags<typeof bulkFlags> & {'all-vhosts'?: boolean}
  /** The conditions of --match and --where; `undefined` if the command line names one object. */
  protected selection: Selection | undefined

  protected abstract readonly targets: RemovalTargets<R>

  /** Removes the object that the command line names. Returns the result to print, if there is one. */
  protected abstract perform(): Promise<Term | undefined> | Promise<void>

  protected override get statics() {
    return this.ctor as typeof RemovalCommand
  }

  override async init(): Promise<void> {
    await super.init()
    const {match, where, 'all-vhosts': isAllVhosts} = this.flags
    if (isAllVhosts && this.explicitVhost !== undefined)
      throw new UsageError('--vhost and --all-vhosts are mutually exclusive')
    if (match === undefined && where === undefined) {
      if (isAllVhosts) throw new UsageError('--all-vhosts does not accept a name: use --match or --where')
      return
    }
    const {columns, defaultColumns, flags} = this.statics
    const isNarrowed = this.explicitVhost !== undefined && columns.vhost && !flags?.vhost
    const vhostConditions = isNarrowed ? [`vhost=${this.explicitVhost}`] : []
    const conditions = [...(where ?? []), ...this.impliedConditions(), ...vhostConditions]
    this.selection = parseSelection({match, where: conditions}, this.#columns, defaultColumns[0] ?? 'name')
  }

  get #columns(): Columns<never> {
    return this.flags['all-vhosts'] ? {vhost: vhostColumn, ...this.statics.columns} : this.statics.columns
  }

  /** Returns the extra --where conditions that the command's other flags stand for, such as `messages=0` for --if-empty. */
  protected impliedConditions(): string[] {
    return []
  }

  /** Lists the objects of --vhost, or of all virtual hosts with --all-vhosts. Each gets a `vhost` field. */
  protected async listInScope<I extends object>(
    list: (vhost: string | undefined) => Promise<I[]>,
    growsWithTopology = false,
  ) {
    const {vhost, 'all-vhosts': isAllVhosts} = this.flags
    const listing = {list, growsWithTopology, conditions: this.selection?.conditions ?? []}
    const items = isAllVhosts
      ? (await Array.fromAsync(listSelectable(this.client, this.statics.wording.many, listing))).flat()
      : await list(vhost)
    return items.map((item) => ({vhost: vhost as string, ...item}))
  }

  protected override announce(banner: string) {
    const scope = this.flags['all-vhosts'] ? 'all virtual hosts' : `vhost ${this.flags.vhost}`
    const where = this.statics.flags?.vhost ? ` in ${scope}` : ''
    super.announce(this.selection ? `Looking for ${this.statics.wording.many}${where} ...` : banner)
  }

  #createBulkRemoval(selection: Selection) {
    const {client, flags, statics, targets} = this
    return new BulkRemoval<R>({
      client,
      targets,
      selection,
      columns: this.#columns,
      defaultColumns: statics.defaultColumns,
      wording: statics.wording,
      vhost: statics.flags?.vhost && !flags['all-vhosts'] ? flags.vhost : undefined,
      isAllVhosts: flags['all-vhosts'] === true,
      printer: this.printer,
      io: this.io,
    })
  }

  protected override async preview(): Promise<void> {
    if (this.selection) await this.#createBulkRemoval(this.selection).list()
    else await super.preview()
  }

  protected override async work(): Promise<void> {
    if (!this.selection) return printOutcome(this, (await this.perform()) as Term | undefined)
    await this.#createBulkRemoval(this.selection).remove(this.flags.yes)
  }
}
