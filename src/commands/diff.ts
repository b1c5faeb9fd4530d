import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {accessFlags, definitionFileArgs, scopeFlags, toAccessOptions, toScopeOptions} from '../cli/flags/definitions.ts'
import {vhost} from '../cli/parser/flags.ts'
import {resolveCluster, resolveDestination} from '../config/clusters.ts'
import {connect} from '../config/connect.ts'
import {ToolError, UsageError} from '../lib/errors.ts'
import {endSentence, formatList} from '../lib/text.ts'
import {groupByCategory, toExport} from '../operations/definitions/apply/undo.ts'
import {kinds, permission, topicPermission, user} from '../operations/definitions/kinds/index.ts'
import type {DefinitionItem} from '../operations/definitions/kinds/kind.ts'
import {loadDesiredState, toDesiredState} from '../operations/definitions/load/reader.ts'
import {type Comparison, compareWithBroker} from '../operations/definitions/plan/comparison.ts'
import {ItemFilter} from '../operations/definitions/plan/item_filter.ts'
import {fetchUserDefinedItems} from '../operations/definitions/plan/live_state.ts'
import {hasWrites} from '../operations/definitions/plan/plan.ts'
import {assertSourceVhost, listReadableKinds} from '../operations/definitions/plan/readable_kinds.ts'
import {predictFailure} from '../operations/definitions/plan/requirements.ts'
import {renderPlan} from '../operations/definitions/report/output.ts'
import {listRequiredFlags} from '../operations/definitions/report/report.ts'

export default class Diff extends ApiCommand<typeof Diff> {
  static override isExtension = true
  static override summary = 'Show configuration drift: the changes that apply would make'
  static override description =
    'Show the changes that apply would make for definitions files or, with --from, for another cluster. Objects that exist only on the broker count only with --prune'
  static override usage = 'diff <file> [<file> ...] [--override <file>] [--prune] [--exit-code]'
  static override aliases = ['plan']
  static override examples = [
    '<%= config.bin %> <%= command.id %> orders.yaml',
    '<%= config.bin %> <%= command.id %> base.yaml --override production.yaml',
    '<%= config.bin %> <%= command.id %> --prune --exit-code definitions/',
    '<%= config.bin %> <%= command.id %> --from staging --to production',
  ]
  static override ignoresDryRun = true
  static override section = 'Definitions'
  static override access =
    'the administrator tag for users, permissions and limits; access to the virtual host for everything else'
  static override exits = {differs: 'There are differences (with --exit-code), or a change cannot be applied'}
  static override args = {file: {...definitionFileArgs.file, required: false}}
  static override flags = {
    ...vhost,
    ...scopeFlags,
    ...accessFlags,
    from: Flags.string({
      helpValue: '<cluster>',
      summary: 'Source cluster to use instead of files: a profile or a URL',
    }),
    to: Flags.string({helpValue: '<cluster>', summary: 'Target cluster: a profile or a URL'}),
    'exit-code': Flags.boolean({summary: 'Exit with 2 if there are differences'}),
  }
  static override limits = {idleMs: 0}
  static override effect = 'read' as const

  protected override validate() {
    const {from} = this.flags
    if (from === undefined && !this.args.file) throw UsageError.notEnoughArguments()
    if (from !== undefined && this.args.file) throw new UsageError('specify either files or --from')
  }

  protected override resolveSettings() {
    const {to} = this.flags
    return to === undefined ? super.resolveSettings() : resolveDestination(to, this.flags, this.context)
  }

  /** With --from, objects that exist only on the connected cluster are shown too. */
  async #compare(): Promise<Comparison> {
    const {flags, client, explicitVhost} = this
    const {file: files = []} = this.args
    const scope = toScopeOptions(flags)
    const options = {
      filter: scope.filter,
      context: this.context,
      vhost: explicitVhost,
      defaultVhost: flags.vhost,
      overrides: flags.override,
      access: toAccessOptions(flags, this.context, this.connection.settings),
    }
    if (flags.from === undefined) return compareWithBroker(client, await loadDesiredState(files, options), scope)
    const settings = await resolveCluster(flags.from, {...flags, vhost: undefined, node: undefined}, this.context)
    const source = connect(this.context, settings, {idleMs: 0})
    try {
      const sourceKinds = await listReadableKinds(source, explicitVhost, scope.filter)
      await assertSourceVhost(source, explicitVhost)
      const targetKinds = await listReadableKinds(client, explicitVhost, scope.filter)
      const readKinds = sourceKinds.filter((kind) => targetKinds.includes(kind))
      const unread = kinds.filter((kind) => scope.filter.matchesKind(kind) && !readKinds.includes(kind))
      const names = formatList(unread.map(({plural}) => plural))
      if (names) this.io.warn(`Note: ${names} are not compared: that needs the administrator tag on both clusters.`)
      const items = await fetchUserDefinedItems(source, explicitVhost, readKinds)
      const definitions = {rmqctl: {covers_vhosts: true}, ...groupByCategory([], readKinds), ...toExport('', items)}
      const desired = await toDesiredState(source.url, definitions, options)
      const pruning = {prune: true, pruneUsers: true, pruneVhosts: explicitVhost === undefined}
      const filter = readKinds.includes(user) ? await this.#omitOtherUsers(items) : scope.filter
      return await compareWithBroker(client, desired, {...scope, ...pruning, filter})
    } finally {
      await source.close()
    }
  }

  /** With --vhost, selects only the users that have permissions there on either cluster. */
  async #omitOtherUsers(sourceItems: readonly DefinitionItem[]): Promise<ItemFilter> {
    const {client, flags, explicitVhost} = this
    if (explicitVhost === undefined) return new ItemFilter(flags.only)
    const grants = await fetchUserDefinedItems(client, explicitVhost, [permission, topicPermission])
    const names = new Set([...sourceItems, ...grants].map(({item}) => item.user))
    return new ItemFilter(flags.only, (kind, item) => kind !== user || names.has(item.name))
  }

  protected override banner() {
    return this.io.stdout.isInteractive ? `Comparing definitions with ${this.connection.name} ...` : undefined
  }

  protected override async work() {
    const {flags, client} = this
    const comparison = await this.#compare()
    const {plan} = comparison
    for (const note of comparison.notes) this.io.warn(`Note: ${endSentence(note)}`)
    const isForApply = flags.from === undefined
    const missingFlags = isForApply && hasWrites(plan) ? listRequiredFlags(plan) : []
    const failure = isForApply ? await predictFailure(client, plan, this.io.redactor) : undefined
    const report = {...comparison, missingFlags, failure: failure?.reason}
    await this.printer.printResult(renderPlan(this.io.stdout, report, this.printer.isQuiet))
    // A drift check that passes must say what it has not compared.
    if (flags['exit-code'] && !hasWrites(plan) && plan.isPrunable)
      this.printer.printNotes(['add --prune to show objects that exist only on the broker'])
    if (failure) throw new ToolError(`apply would fail: ${failure.reason}`, failure.error.exit)
    if (flags['exit-code'] && hasWrites(plan)) throw ToolError.bare('', 'differs')
  }
}
