import {existsSync} from 'node:fs'
import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.js'
import {assertWritableFile, writeDefinitionsText} from '../cli/flags/definition_files.js'
import {vhost} from '../cli/parser/flags.js'
import {warnOfUnwritable} from '../client/api/definitions/export.js'
import * as vhosts from '../client/api/vhosts/index.js'
import {ToolError} from '../lib/errors.js'
import {formatList} from '../lib/text.js'
import {dump} from '../operations/definitions/export/dump.js'
import {serializeDefinitions} from '../operations/definitions/export/serialize.js'
import {describeItem} from '../operations/definitions/load/naming.js'

export default class Dump extends ApiCommand<typeof Dump> {
  static override isExtension = true
  static override summary = 'Export an editable definitions file for apply'
  static override description =
    "Export the broker's definitions as an editable file for apply, without built-in objects or default values, and with variable references instead of passwords. For a backup, use export_definitions"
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
    const {definitions, omitted, unreadable, variables, hasUserPasswords} = await dump(this.client, vhostName)
    warnOfUnwritable(this.client, definitions)
    const text = await serializeDefinitions(definitions, isJson)
    if (file === '-') this.io.print(text)
    else await writeDefinitionsText(this.context, file, text)
    const names = omitted.slice(0, 5).map(describeItem)
    const more = omitted.length > names.length ? [`${omitted.length - names.length} more`] : []
    if (names.length > 0)
      this.io.warn(
        `Note: temporary objects and their bindings were omitted, because they delete themselves: ${[...names, ...more].join(', ')}.`,
      )
    if (unreadable.length > 0)
      this.io.warn(
        `Note: ${formatList(unreadable.map(({plural}) => plural))} were omitted, because reading them needs the administrator tag. The file has no lists for them, so apply --prune keeps them.`,
      )
    const advice = " To keep the current password of a user, remove that user's password field instead."
    if (variables.length > 0)
      this.io.warn(
        `Note: passwords were replaced with environment variables. Set them before you apply the file: ${variables.join(', ')}.${hasUserPasswords ? advice : ''}`,
      )
  }
}
