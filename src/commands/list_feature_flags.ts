import {columnArgs, ListCommand} from '../cli/base/list.ts'
import * as features from '../client/api/features.ts'
import {type Columns, fields, fromAtoms} from '../output/columns.ts'

type FeatureFlag = features.FeatureFlag

export default class ListFeatureFlags extends ListCommand<typeof ListFeatureFlags, FeatureFlag> {
  static override summary = 'List feature flags and their states'
  static override aliases = ['diagnostics:list_feature_flags']
  static override examples = ['<%= config.bin %> <%= command.id %> name state stability']
  static override section = 'Feature flags'
  static override guides = ['feature-flags']
  static override access = 'the management tag; before 3.13 the administrator tag'
  static override args = columnArgs
  static override columns = {
    ...fields<FeatureFlag>(fromAtoms)('name', 'state', 'stability', 'provided_by'),
    ...fields<FeatureFlag>()('desc', 'doc_url'),
  } satisfies Columns<FeatureFlag>
  static override defaultColumns = ['name', 'state']

  protected readonly listing = {subject: 'feature flags'}

  protected override items() {
    return features.listFlags(this.client)
  }
}
