import * as Args from '@oclif/core/args'
import {ConfigCommand} from '../../cli/base/config.ts'
import {setTopLevelKey} from '../../config/file/edits.ts'
import {currentProfileKey} from '../../config/profiles.ts'
import {NoProfile} from '../../lib/errors.ts'

export default class Use extends ConfigCommand<typeof Use> {
  static override summary = 'Set the current profile'
  static override description =
    'Set the current profile in the configuration file. --profile and RMQCTL_PROFILE take precedence. If none is set, the profile named default is used'
  static override examples = ['<%= config.bin %> <%= command.id %> prod', '<%= config.bin %> <%= command.id %> default']
  static override args = {profile: Args.string({required: true, description: 'Name of the profile'})}
  static override effect = 'write' as const

  protected override async prepare() {
    const {profile} = this.args
    await this.prepareEdit(({file, tables}) => {
      // `default` need not exist: it clears the selection.
      if (profile !== 'default' && !tables.has(profile)) throw new NoProfile(profile, file)
    })
    for (const name of ['RMQCTL_PROFILE', 'RMQCTL_URL', 'RMQCTL_KUBERNETES'])
      if (this.context.env[name]) this.io.warn(`Warning: ${name} is set and takes precedence over the current profile.`)
  }

  protected override banner() {
    return `Using profile ${JSON.stringify(this.args.profile)} from now on ...`
  }

  protected override work() {
    const {profile} = this.args
    return this.saveEdit(profile, (text) =>
      setTopLevelKey(text, currentProfileKey, profile === 'default' ? undefined : profile, this.file),
    )
  }
}
