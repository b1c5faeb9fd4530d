import {ConfigCommand} from '../../cli/base/config.ts'
import {describeLogin} from '../../cli/connection/identity.ts'
import {completeSettings, parseSettings, settingArgs, settingFlags} from '../../cli/flags/profile_settings.ts'
import {omitClusterVariables} from '../../config/clusters.ts'
import {type ProfileChanges, upsertProfile} from '../../config/file/edits.ts'
import {isAddressKey} from '../../config/target.ts'
import {ToolError} from '../../lib/errors.ts'
import {shellJoin} from '../../lib/shell_quote.ts'

export default class Add extends ConfigCommand<typeof Add> {
  static override summary = 'Add a profile to the configuration file'
  static override description =
    'Add a profile to the configuration file. A new file is readable only by its owner. On a terminal, it then tests the profile, unless --quiet is given'
  static override usage = 'add <profile> <key>=<value> [<key>=<value> ...] [--prompt <key>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> prod url=https://mq:15671 username=alice --prompt password',
    '<%= config.bin %> <%= command.id %> lab --url http://lab1:15672 --url http://lab2:15672 --vhost orders',
  ]
  static override access = 'a broker only for the test'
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

  protected override async work() {
    const {profile} = this.args
    await this.saveEdit(profile, (text, location) => upsertProfile(text, profile, this.#changes, location))
    const namesBroker = [...this.#changes.keys()].some(isAddressKey) && !this.#changes.get('via_always')
    if (namesBroker && this.io.stdout.isInteractive && this.printer.showsBanner) await this.#test(profile)
  }

  /** A failure is only a warning, since the broker may not exist yet. */
  async #test(profile: string) {
    if (this.#changes.has('oauth_issuer') && !this.#changes.has('oauth_client_secret'))
      return this.io.log(`To use it, run: ${shellJoin(['rmqctl', '--profile', profile, 'login'])}`)
    try {
      const identity = await describeLogin({config: this.file, profile: [profile]}, omitClusterVariables(this.context))
      this.io.log(`Connected to ${identity}.`)
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      this.warn(`the profile is saved, but its test failed: ${error.message}`)
    }
  }
}
