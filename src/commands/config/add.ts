import {ConfigCommand} from '../../cli/base/config.js'
import {completeSettings, parseSettings, settingArgs, settingFlags} from '../../cli/flags/profile_settings.js'
import {type ProfileChanges, upsertProfile} from '../../config/file/edits.js'
import {ToolError} from '../../lib/errors.js'

export default class Add extends ConfigCommand<typeof Add> {
  static override summary = 'Add a profile to the configuration file'
  static override description = 'Add a profile to the configuration file. A new file is readable only by its owner'
  static override usage = 'add <profile> <key>=<value> [<key>=<value> ...] [--prompt <key>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> prod url=https://mq:15671 username=alice --prompt password',
    '<%= config.bin %> <%= command.id %> lab --url http://lab1:15672 --url http://lab2:15672 --vhost orders',
  ]
  static override args = settingArgs
  static override flags = settingFlags
  static override effect = 'write' as const

  #changes: ProfileChanges = new Map()

  protected override validate() {
    super.validate()
    this.#changes = parseSettings(this.args.setting, this.flags)
  }

  protected override async prepare() {
    const {profile} = this.args
    const profiles = await this.prepareEdit(({file, tables}) => {
      const message = `Profile ${JSON.stringify(profile)} already exists in ${file}: use config edit to change it.`
      if (tables.has(profile)) throw new ToolError(message, 'dataError')
    })
    this.#changes = await completeSettings(this, this.#changes, this.flags, profile, profiles)
  }

  protected override banner() {
    return `Adding profile ${JSON.stringify(this.args.profile)} to ${this.file} ...`
  }

  protected override work() {
    const {profile} = this.args
    return this.saveEdit(profile, (text, location) => upsertProfile(text, profile, this.#changes, location))
  }
}
