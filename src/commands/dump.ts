import {existsSync} from 'node:fs'
import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {assertWritableFile, writeDefinitionsText} from '../cli/flags/definition_files.ts'
import {vhost} from '../cli/parser/flags.ts'
import {warnOfUnwritable} from '../client/api/definitions/export.ts'
import * as vhosts from '../client/api/vhosts/index.ts'
import {ToolError} from '../lib/errors.ts'
import {formatList} from '../lib/text.ts'
import {dump} from '../operations/definitions/export/dump.ts'
import {serializeDefinitions} from '../operations/definitions/export/serialize.ts'
import {assertNoReplacement} from '../operations/exports/unfinished_replacements.ts'

const passwordComment = `\
# Passwords are omitted: existing users keep theirs. To create a user, apply needs one, such as:
#   - {name: billing, password: '\${env:DEFINITIONS_BILLING_PASSWORD}', tags: []}
`

export default class Dump extends ApiCommand<typeof Dump> {
  static override isExtension = true
  static override summary = 'Export an editable definitions file for apply'
  static override description =
    'Export the definitions as an editable file for apply. It has no passwords, default values, or built-in or temporary objects. For a backup, use export_definitions'
  static override usage = 'dump [<file>] [--vhost <vhost>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> definitions.yaml',
    '<%= config.bin %> <%= command.id %> --vhost orders orders.yaml',
  ]
  static override section = 'Definitions'
  static override access = 'the administrator tag, or with --vhost the policymaker tag and access to the virtual host'
  static override args = {
    file: Args.string({description: 'File to write, as JSON if its name ends in .json (default: standard output)'}),
  }
  static override flags = {
    vhost: {...vhost.vhost, summary: 'Export only this virtual host (default: all)'},
    force: Flags.boolean({summary: 'Replace the file if it exists'}),
  }
  static override writesFile = true
  static override limits = {idleMs: 0}
  static override effect = 'read' as const

  protected override validate() {
    const {file = '-'} = this.args
    if (file !== '-' && !this.flags.force && existsSync(file))
      throw new ToolError(`${file} already exists: choose another file, or add --force to overwrite it.`, 'dataError')
    if (file !== '-') assertWritableFile(file)
  }

  protected override banner() {
    const {file = '-'} = this.args
    return file === '-' ? undefined : `Writing definitions to ${file} ...`
  }

  protected override async preview() {
    if (this.explicitVhost !== undefined) await vhosts.assertExists(this.client, this.explicitVhost)
  }

  protected override async work() {
    const {file = '-'} = this.args
    const vhostName = this.explicitVhost
    const isJson = this.printer.formatterName === 'json' || /\.json$/i.test(file)
    const {definitions, unreadable, variables, unfiltered} = await dump(this.client, vhostName)
    warnOfUnwritable(this.client, definitions)
    const comment = isJson || !definitions.users ? '' : passwordComment
    const text = comment + serializeDefinitions(definitions, isJson)
    if (file === '-') this.io.print(text)
    else await writeDefinitionsText(this.context, file, text)
    if (unreadable.length > 0)
      this.io.warn(
        `Note: ${formatList(unreadable.map(({plural}) => plural))} were omitted, because reading them needs the administrator tag.`,
      )
    if (variables.length > 0)
      this.io.warn(`Note: parameters contain secrets. Before diff or apply, set them in ${variables.join(', ')}.`)
    assertNoReplacement(unfiltered, 'export', vhostName)
  }
}
