import type {Command} from '@oclif/core/command'
import type {InferredFlags} from '@oclif/core/interfaces'
import type {Row, Term} from '../../lib/erlang/term.js'
import type {Columns} from '../../output/columns.js'
import {type FormatterName, loadFormatter} from '../../output/formatters/index.js'
import {consent, selecting} from '../parser/flags.js'
import type {Effect} from '../parser/load.js'
import type {Selection} from '../views/conditions.js'
import {ApiCommand} from './api.js'
import type {Targets, Words} from './selected.js'

/**
 * A command that removes one object by its name. Under rmqctl's own name, it also removes all that --match and --where select.
 * Without --yes it only lists them.
 */
export abstract class RemovalCommand<T extends typeof Command, R> extends ApiCommand<T> {
  static override effect: Effect = 'write'
  static extensionFlags = {...selecting, ...consent}
  static override exits = {
    differs: 'With --match or --where: nothing was changed, since --yes is missing',
    partial: 'With --match or --where: some were left, for the reasons that are printed',
  }
  /** The columns that conditions can be about. */
  static columns: Columns<never> = {}
  /** Those that are always shown, beginning with the one that --match is about. */
  static shownColumns = ['name']
  static words: Words

  protected selection: Selection | undefined

  protected abstract readonly targets: Targets<R>

  /** Removes the object that the command line names. Returns the result to print, if there is one. */
  protected abstract perform(): Promise<Term | undefined> | Promise<void>

  protected override get statics() {
    return this.ctor as typeof RemovalCommand
  }

  override async init(): Promise<void> {
    await super.init()
    const {match, where} = this.selecting
    if (match === undefined && where === undefined) return
    const {parseSelection} = await import('../views/conditions.js')
    const {columns, flags} = this.statics
    const isNarrowed = this.explicitVhost !== undefined && columns.vhost && !flags?.vhost
    const more = isNarrowed ? [`vhost=${this.explicitVhost}`] : []
    const all = [...(where ?? []), ...this.ownConditions(), ...more]
    this.selection = parseSelection({match, where: all}, columns, this.nameColumn)
  }

  /** What other options of the command mean as conditions. */
  protected ownConditions(): string[] {
    return []
  }

  private get selecting() {
    return this.flags as unknown as InferredFlags<typeof RemovalCommand.extensionFlags>
  }

  private get nameColumn(): string {
    return this.statics.shownColumns[0] ?? 'name'
  }

  /** The node's own tool knows no selection. */
  protected override get isExtension(): boolean {
    return super.isExtension || this.selection !== undefined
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
    return `Looking for ${this.statics.words.many}${where} ...`
  }

  /** Everything else is only loaded for a selection. */
  private async selected(selection: Selection) {
    const {Selected} = await import('./selected.js')
    const {client, flags, statics, targets} = this
    return new Selected<R>({
      ...{client, targets, selection, columns: statics.columns, shown: statics.shownColumns, words: statics.words},
      vhost: statics.flags?.vhost ? flags.vhost : undefined,
      layOut: async (rows: Row[]) => (await loadFormatter('aligned')).formatRows(rows, this.formatOptions),
      print: (result) => this.printResultAs(result),
    })
  }

  protected override async preview(): Promise<void> {
    if (this.selection) await (await this.selected(this.selection)).list()
  }

  protected override async work(): Promise<void> {
    if (!this.selection) return this.printOutcome((await this.perform()) as Term | undefined)
    await (await this.selected(this.selection)).remove(this.selecting.yes)
  }
}
