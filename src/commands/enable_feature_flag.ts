import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ActionCommand} from '../cli/base/action.ts'
import * as features from '../client/api/features.ts'
import * as nodeVersions from '../client/api/nodes/versions.ts'
import {nodeSupports} from '../client/api/versions.ts'
import {FeatureFlagUnsupported} from '../client/broker_errors.ts'
import {ignoreError, ToolError, UsageError} from '../lib/errors.ts'

export default class EnableFeatureFlag extends ActionCommand<typeof EnableFeatureFlag> {
  static override summary = 'Enable a feature flag, or all stable ones'
  static override description =
    'Enable a feature flag, or all stable ones. This cannot be undone. Both all and khepri_db are refused unless every node is running and reports the same version'
  static override usage = 'enable_feature_flag [--opt-in] <all | feature_flag>'
  static override examples = ['<%= config.bin %> <%= command.id %> all']
  static override section = 'Feature flags'
  static override guides = ['feature-flags']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_feature_flags'
  static override args = {
    feature_flag: Args.string({required: true, description: 'Name of the flag, or all for all stable flags'}),
  }
  static override flags = {
    'opt-in': Flags.boolean({char: 'o', summary: 'Enable the flag even if it is experimental'}),
    experimental: Flags.boolean({char: 'e', hidden: true}),
  }

  protected override validate() {
    if (this.args.feature_flag !== '') return
    throw UsageError.badArgument('feature flag (or group) name cannot be an empty string')
  }

  protected override banner() {
    const {feature_flag: name} = this.args
    return name === 'all' ? 'Enabling all feature flags ...' : `Enabling feature flag "${name}" ...`
  }

  protected override async perform() {
    const {feature_flag: name} = this.args
    const hasOptedIn = this.flags['opt-in'] || this.flags.experimental
    if (name === 'all' && hasOptedIn) {
      const isOldOption = !this.flags['opt-in'] && (await nodeSupports(this.client, 'cliExperimentalOption'))
      throw ToolError.block(isOldOption ? experimentalMessage : optInMessage, 'usage')
    }
    try {
      await (name === 'all' ? this.#enableAll() : features.enableFlag(this.client, name, hasOptedIn))
    } catch (error) {
      if (!(error instanceof FeatureFlagUnsupported)) throw error
      throw ToolError.block(`This feature flag is not supported by node ${await this.node.getName()}`, 'usage')
    }
  }

  /**
   * During an upgrade, an old node does not know the flags of a new node, so there may be none to enable. The command
   * then succeeds, like rabbitmqctl, but warns about the mixed versions.
   */
  async #enableAll() {
    const enabled = await features.enableAllFlags(this.client)
    if (enabled.length > 0) return
    // A request that only serves a warning must not fail the command.
    const members = await nodeVersions.list(this.client).catch(ignoreError(ToolError))
    const mismatch = members && nodeVersions.findMismatch(members)
    if (mismatch)
      this.warn(
        `no flag was enabled, and ${mismatch}: if an upgrade is in progress, run this again after the last node.`,
      )
  }
}

const experimentalMessage =
  '`--experimental` flag is not allowed when enabling all feature flags.\nUse --experimental with a specific feature flag if you want to enable an experimental feature.'

/** rabbitmqctl's error for `enable_feature_flag all --opt-in`, including its typo "if to enable". */
const optInMessage =
  '`--opt-in` (aliased as `--experimental`) flag is not allowed when enabling all feature flags.\nUse --opt-in with a specific feature flag name if to enable an opt-in flag'
