import {CheckCommand} from '../cli/base/check.ts'
import * as features from '../client/api/features.ts'
import {compareBytes} from '../lib/byte_order.ts'
import {atoms} from '../lib/erlang/term.ts'
import type {CheckResult} from '../output/check_result.ts'

export default class CheckIfAnyDeprecatedFeaturesAreUsed extends CheckCommand<
  typeof CheckIfAnyDeprecatedFeaturesAreUsed
> {
  static override summary = 'Fail if a deprecated feature is in use'
  static override aliases = ['diagnostics:check_if_any_deprecated_features_are_used']
  static override examples = ['<%= config.bin %> <%= command.id %> --quiet']
  static override guides = ['feature-flags', 'monitoring']
  static override access = 'the management tag'

  protected override banner() {
    return 'Checking if any deprecated features are used ...'
  }

  protected override async probe(): Promise<CheckResult> {
    const used = await features.listDeprecated(this.client, 'used')
    const metrics = [{label: 'deprecated_features', value: used.length}]
    if (used.length === 0) return {status: 'OK', summary: 'Cluster reported no deprecated features in use', metrics}
    const names = used.map(({name}) => name).sort(compareBytes)
    const message = 'Cluster reported deprecated features in use'
    const object = {result: 'error', deprecated_features: atoms(names), message}
    return {status: 'CRITICAL', summary: [`${message}:`, ...names].join('\n'), text: names.join('\n'), object, metrics}
  }
}
