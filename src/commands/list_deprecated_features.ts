import * as Flags from '@oclif/core/flags'
import {columnArgs, ListCommand} from '../cli/base/list.ts'
import * as features from '../client/api/features.ts'
import {type Columns, fields, fromAtoms} from '../output/columns.ts'

type Feature = features.DeprecatedFeature

export default class ListDeprecatedFeatures extends ListCommand<typeof ListDeprecatedFeatures, Feature> {
  static override summary = 'List deprecated features and their deprecation phases'
  static override aliases = ['diagnostics:list_deprecated_features']
  static override examples = ['<%= config.bin %> <%= command.id %> --used']
  static override section = 'Feature flags'
  static override guides = ['feature-flags']
  static override access = 'the management tag'
  static override args = columnArgs
  static override flags = {used: Flags.boolean({summary: 'List only features in use'})}
  static override defaultFormatter = 'pretty_table' as const
  static override columns = {
    ...fields<Feature>(fromAtoms)('name', 'deprecation_phase', 'state', 'provided_by'),
    ...fields<Feature>()('desc', 'doc_url'),
  } satisfies Columns<Feature>
  static override defaultColumns = ['name', 'deprecation_phase', 'state']

  protected get listing() {
    return {subject: this.flags.used ? 'deprecated features in use' : 'deprecated features'}
  }

  protected override items() {
    return features.listDeprecated(this.client, this.flags.used ? 'used' : 'all')
  }

  /** Versions before 4.1 do not report the state, so that column is omitted there unless it is requested. */
  protected override row(names: readonly string[], feature: Feature) {
    const hasExplicitColumns = this.args.column !== undefined && this.args.column.length > 0
    return super.row(hasExplicitColumns ? names : names.filter((name) => name in feature), feature)
  }
}
