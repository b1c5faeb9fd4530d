import {ConfigCommand} from '../../cli/base/config.js'
import {
  parseSettings,
  promptAndAddSecret,
  settingArgs,
  settingFlags,
  validateSettings,
} from '../../cli/flags/profile_settings.js'
import {repeatable} from '../../cli/parser/flags.js'
import {type ProfileChanges, upsertProfile} from '../../config/file/edits.js'
import {isTable} from '../../config/toml.js'
import {NoProfile} from '../../lib/errors.js'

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
    const {prompt, 'dry-run': isDryRun} = this.flags
    await this.prepareEdit(({file, tables}) => {
      if (!tables.has(profile)) throw new NoProfile(profile, file)
    })
    if (prompt !== undefined && !isDryRun)
      this.#changes = await promptAndAddSecret(this.context, this.#changes, prompt, profile)
    const table = (await this.profiles()).tables.get(profile)
    const warnings = await validateSettings(
      this.context,
      this.#changes,
      isTable(table) ? table : {},
      profile,
      this.file,
    )
    if (!this.printer.isQuiet && !isDryRun) for (const warning of warnings) this.io.warn(`Warning: ${warning}`)
  }

  protected override banner() {
    return `Changing profile ${JSON.stringify(this.args.profile)} in ${this.file} ...`
  }

  protected override work() {
    const {profile} = this.args
    return this.saveEdit(profile, (text, location) => upsertProfile(text, profile, this.#changes, location))
  }
}
