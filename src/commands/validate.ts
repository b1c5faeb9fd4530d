import * as Flags from '@oclif/core/flags'
import {BaseCommand} from '../cli/base/base.ts'
import {accessFlags, definitionFileArgs, overrideFlag, toAccessOptions} from '../cli/flags/definitions.ts'
import {vhost} from '../cli/parser/flags.ts'
import {ProblemList} from '../lib/errors.ts'
import {pluralize} from '../lib/text.ts'
import {loadDesiredState} from '../operations/definitions/load/reader.ts'
import {describeMissingDependencies} from '../operations/definitions/plan/dependencies.ts'

export default class Validate extends BaseCommand<typeof Validate> {
  static override isExtension = true
  static override summary = 'Validate definitions files offline'
  static override description =
    'Validate definitions files without contacting a broker or resolving secrets. Likely typos and references to missing objects are notes, which are errors only with --strict'
  static override usage = 'validate <file> [<file> ...] [--override <file>] [--strict]'
  static override examples = ['<%= config.bin %> <%= command.id %> orders.yaml']
  static override ignoresDryRun = true
  static override section = 'Definitions'
  static override args = definitionFileArgs
  static override flags = {
    ...vhost,
    ...overrideFlag,
    ...accessFlags,
    strict: Flags.boolean({summary: 'Treat notes as errors'}),
  }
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
    const {present, absent} = desired
    const notes = [...desired.notes, ...(await describeMissingDependencies(desired, this.flags.strict))].map(
      (note) => `${note}.`,
    )
    if (this.flags.strict && notes.length > 0) throw new ProblemList(notes)
    for (const note of notes) this.io.warn(`Note: ${note}`)
    await this.printer.printValue(`The files are valid: ${pluralize(present.size + absent.size, 'object')}.`)
  }
}
