import {BaseCommand} from '../cli/base/base.js'
import {accessFlags, definitionFileArgs, overrideFlag, toAccessOptions} from '../cli/flags/definitions.js'
import {vhost} from '../cli/parser/flags.js'
import {pluralize} from '../lib/text.js'
import {loadDesiredState} from '../operations/definitions/load/reader.js'
import {describeMissingDependencies} from '../operations/definitions/plan/dependencies.js'

export default class Validate extends BaseCommand<typeof Validate> {
  static override isExtension = true
  static override summary = 'Validate definitions files offline'
  static override description =
    'Validate definitions files without contacting a broker or resolving secrets. References to missing objects are reported, but are not errors'
  static override usage = 'validate <file> [<file> ...] [--override <file>]'
  static override examples = ['<%= config.bin %> <%= command.id %> orders.yaml']
  static override ignoresDryRun = true
  static override section = 'Definitions'
  static override args = definitionFileArgs
  static override flags = {...vhost, ...overrideFlag, ...accessFlags}
  static override effect = 'read' as const
  static override access = 'no broker'

  protected override async work() {
    const desired = await loadDesiredState(this.args.file, {
      context: this.context,
      vhost: this.flags.vhost,
      defaultVhost: '/',
      overrides: this.flags.override,
      isValidationOnly: true,
      access: toAccessOptions(this.flags, this.context),
    })
    const {present, absent, notes} = desired
    for (const each of [...notes, ...(await describeMissingDependencies(desired))]) this.io.warn(`Note: ${each}.`)
    await this.printer.printValue(`The files are valid: ${pluralize(present.size + absent.size, 'object')}.`)
  }
}
