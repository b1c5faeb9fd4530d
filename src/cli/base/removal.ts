import type {Command} from '@oclif/core/command'
import type {InferredFlags} from '@oclif/core/interfaces'
import type {Row, Term} from '../../lib/erlang/term.js'
import type {Columns} from '../../output/columns.js'
import {type FormatterName, loadFormatter} from '../../output/formatters/index.js'
import type {Effect} from '../parser/command_class.js'
import type {bulkFlags} from '../parser/flags.js'
import type {RemovalWording} from '../removal/bulk_removal.js'
import type {RemovalTargets} from '../removal/revalidate_removal.js'
import type {Selection} from '../views/conditions.js'
import {ApiCommand} from './api.js'

/**
 * A command that removes one object by name. Outside compatibility mode, it also removes all objects that --match and
 * --where select. Without --yes it only lists them. Its `flags` include `bulkFlags`.
 */
export abstract class RemovalCommand<T extends typeof Command, R> extends ApiCommand<T> {
  static override effect: Effect = 'write'
  static override exits = {
    differs: 'With --match or --where: nothing was changed, because --yes is missing',
    partial: 'With --match or --where: some objects were skipped or failed',
  }
  /** The columns that conditions can refer to. */
  static columns: Columns<never> = {}
  /** The columns that are always shown. --match applies to the first. */
  static defaultColumns = ['name']
  static wording: RemovalWording

  protected selection: Selection | undefined

  protected abstract readonly targets: RemovalTargets<R>

  /** Removes the object that the command line names. Returns the result to print, if there is one. */
  protected abstract perform(): Promise<Term | undefined> | Promise<void>

  protected override get statics() {
    return this.ctor as typeof RemovalCommand
  }

  override async init(): Promise<void> {
    await super.init()
    const {match, where} = this.selectionFlags
    if (match === undefined && where === undefined) return
    const {parseSelection} = await import('../views/conditions.js')
    const {columns, flags} = this.statics
    const isNarrowed = this.explicitVhost !== undefined && columns.vhost && !flags?.vhost
    const vhostConditions = isNarrowed ? [`vhost=${this.explicitVhost}`] : []
    const conditions = [...(where ?? []), ...this.impliedConditions(), ...vhostConditions]
    this.selection = parseSelection({match, where: conditions}, columns, this.nameColumn)
  }

  /** The conditions that other flags of the command imply. */
  protected impliedConditions(): string[] {
    return []
  }

  private get selectionFlags() {
    return this.flags as unknown as InferredFlags<typeof bulkFlags>
  }

  private get nameColumn(): string {
    return this.statics.defaultColumns[0] ?? 'name'
  }

  override get formatterName(): FormatterName {
    return this.selection && !this.flags.formatter ? 'aligned' : super.formatterName
  }

  protected override get listOptions() {
    return {...super.listOptions, columns: this.statics.columns, keyFields: [this.nameColumn], hasExplicitColumns: true}
  }

  protected override fullBanner() {
    if (!this.selection) return super.fullBanner()
    const where = this.statics.flags?.vhost ? ` in vhost ${this.flags.vhost}` : ''
    return `Looking for ${this.statics.wording.many}${where} ...`
  }

  /** Imported lazily, since only a selection needs it. */
  private async createBulkRemoval(selection: Selection) {
    const {BulkRemoval} = await import('../removal/bulk_removal.js')
    const {client, flags, statics, targets} = this
    return new BulkRemoval<R>({
      client,
      targets,
      selection,
      columns: statics.columns,
      defaultColumns: statics.defaultColumns,
      wording: statics.wording,
      vhost: statics.flags?.vhost ? flags.vhost : undefined,
      formatTable: async (rows: Row[]) => (await loadFormatter('aligned')).formatRows(rows, this.formatOptions),
      print: (result) => this.printResultAs(result),
    })
  }

  protected override async preview(): Promise<void> {
    if (this.selection) await (await this.createBulkRemoval(this.selection)).list()
    await super.preview()
  }

  protected override async work(): Promise<void> {
    if (!this.selection) return this.printOutcome((await this.perform()) as Term | undefined)
    await (await this.createBulkRemoval(this.selection)).remove(this.selectionFlags.yes)
  }
}
