import * as Args from '@oclif/core/args'
import {ConfigCommand} from '../../cli/base/config.ts'
import {checkProfiles} from '../../config/check.ts'
import {ConfigError, NoProfile} from '../../lib/errors.ts'
import {pluralize} from '../../lib/text.ts'

export default class Check extends ConfigCommand<typeof Check> {
  static override summary = 'Validate the configuration file'
  static override description =
    'Validate the keys, types, URLs, files and programs of one or all profiles, and the permissions of the configuration file. Does not contact a broker or run any program'
  static override exits = {config: 'A setting is invalid'}
  static override args = {profile: Args.string({description: 'Profile to check (default: all)'})}
  static override effect = 'read' as const

  protected override banner() {
    return 'Checking the profiles ...'
  }

  protected override async work() {
    const profiles = await this.profiles()
    const requested = this.args.profile
    if (requested !== undefined && !profiles.tables.has(requested)) throw new NoProfile(requested, profiles.file)
    const all = await checkProfiles(this.context, profiles)
    const findings = all.filter(
      ({profile}) => requested === undefined || profile === undefined || profile === requested,
    )
    await this.printTable(
      findings.map(({profile = '', setting = '', status, message}) => ({profile, setting, status, message})),
    )
    const {length} = findings.filter(({status}) => status === 'failed')
    if (length > 0) throw new ConfigError(`${pluralize(length, 'setting')} cannot be used.`)
  }
}
