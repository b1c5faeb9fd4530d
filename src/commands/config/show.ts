import {ConfigCommand} from '../../cli/base/config.ts'
import {listEffectiveSettings} from '../../config/effective.ts'

export default class Show extends ConfigCommand<typeof Show> {
  static override summary = 'Show the effective settings and their sources'
  static override description =
    'Show the effective settings and the option, environment variable or profile key that sets each. Secrets are redacted, and no broker is contacted'
  static override examples = ['<%= config.bin %> <%= command.id %> --profile prod']
  static override effect = 'read' as const

  protected override banner() {
    return 'Showing the effective settings ...'
  }

  protected override async work() {
    await this.printTable(await listEffectiveSettings(this.flags, this.context))
  }
}
