import {ConfigCommand} from '../../cli/base/config.js'
import {listEffectiveSettings} from '../../config/effective.js'

export default class Show extends ConfigCommand<typeof Show> {
  static override summary = 'Show the settings in use and where each comes from'
  static override description =
    'Show the settings in use, and the option, variable or profile key that each comes from. Secrets are hidden, and no broker is contacted'
  static override examples = ['<%= config.bin %> <%= command.id %> --profile prod']
  static override effect = 'read' as const

  protected override banner() {
    return 'Showing the settings in force ...'
  }

  protected override async work() {
    await this.printTable(await listEffectiveSettings(this.flags, this.context))
  }
}
