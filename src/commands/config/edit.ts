import {ConfigCommand} from '../../cli/base/config.ts'
import {completeSettings, parseSettings, settingArgs, settingFlags} from '../../cli/flags/profile_settings.ts'
import {repeatable} from '../../cli/parser/flags.ts'
import {type ProfileChanges, upsertProfile} from '../../config/file/edits.ts'
import {NoProfile} from '../../lib/errors.ts'

export default class Edit extends ConfigCommand<typeof Edit> {
  static override summary = 'Change settings of a profile'
  static override description =
    'Change settings of a profile. The rest of the configuration file, including comments, is preserved'
  static override usage = 'edit <profile> [<key>=<value> ...] [--unset <key>] [--prompt <key>]'
  static override examples = ['<%= config.bin %> <%= command.id %> prod timeout=30 --unset vhost']
  static override args = settingArgs
  static override flags = {
    ...settingFlags,
    unset: repeatable({helpValue: '<key>', summary: 'Setting to remove; can be repeated'}),
  }
  static override effect = 'write' as const

  #changes: ProfileChanges = new Map()

  protected override validate() {
    super.validate()
    this.#changes = parseSettings(this.args.setting, this.flags, this.flags.unset)
  }

  protected override async prepare() {
    const {profile} = this.args
    const profiles = await this.prepareEdit(({file, tables}) => {
      if (!tables.has(profile)) throw new NoProfile(profile, file)
    })
    this.#changes = await completeSettings(this, this.#changes, this.flags, profile, profiles)
  }

  protected override banner() {
    return `Changing profile ${JSON.stringify(this.args.profile)} in ${this.file} ...`
  }

  protected override work() {
    const {profile} = this.args
    return this.saveEdit(profile, (text, location) => upsertProfile(text, profile, this.#changes, location))
  }
}
