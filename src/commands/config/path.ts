import {ConfigCommand} from '../../cli/base/config.ts'
import {findExplicitConfig, locateConfig} from '../../config/profiles.ts'

export default class Path extends ConfigCommand<typeof Path> {
  static override summary = 'Print the path of the configuration file, whether it exists or not'
  static override defaultFormatter = 'string' as const
  static override effect = 'read' as const

  protected override async work() {
    const path = locateConfig(findExplicitConfig(this.flags, this.context.env), this.context.env)
    await this.printer.printMessage(path, {path})
  }
}
