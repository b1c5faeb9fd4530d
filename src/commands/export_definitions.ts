import {dirname} from 'node:path'

import * as Args from '@oclif/core/args'
import {ApiCommand} from '../cli/base/api.ts'
import {
  assertJsonFormat,
  assertPathExists,
  assertWritableFile,
  formatFlag,
  writeDefinitionsText,
} from '../cli/flags/definition_files.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import * as definitions from '../client/api/definitions/export.ts'
import {jsonToTerm} from '../lib/erlang/term.ts'
import {parse} from '../lib/json.ts'
import {withoutOwnItems} from '../operations/exports/own_objects.ts'
import {assertNoReplacement} from '../operations/exports/unfinished_replacements.ts'
import {fetchJournalParameters} from '../operations/replace/journal.ts'

export default class ExportDefinitions extends ApiCommand<typeof ExportDefinitions> {
  static override summary = 'Export users, virtual hosts, queues and all other definitions to a file'
  static override description =
    'Export users, virtual hosts, queues and all other definitions to a file, or with --vhost those of one virtual host. A new file is readable only by its owner, because it contains password hashes. Without the administrator tag, use dump --vhost'
  static override usage = 'export_definitions <file_path | "-"> [--format <json | erlang>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> definitions.json',
    '<%= config.bin %> <%= command.id %> --vhost orders orders.json',
  ]
  static override section = 'Definitions'
  static override guides = ['definitions']
  static override limitation = "definitions are exported only as JSON, not in Erlang's format"
  static override access = 'the administrator tag'
  static override args = {
    file_path: Args.string({required: true, description: 'File to write, or - for standard output'}),
  }
  static override flags = {...vhost, ...formatFlag, ...timeout}
  static override writesFile = true
  static override limits = {idleMs: 0}
  static override effect = 'read' as const

  /** Always true: --vhost limits the export to one virtual host, whereas rabbitmqctl ignores the flag. */
  protected override get extendsVhostFlag() {
    return true
  }

  protected override get avoidsVia() {
    return this.args.file_path !== '-' && !this.hidesLocalTool
  }

  protected override validate() {
    const {file_path: path} = this.args
    assertJsonFormat(this.flags.format)
    // `dirname` ignores a slash at the end, so a letter is added: `backups/` must be an existing directory.
    if (path !== '-') assertPathExists(dirname(`${path}x`), 'Directory')
  }

  protected override banner() {
    const {file_path: path} = this.args
    return path === '-' ? undefined : `Exporting definitions in JSON to a file at "${path}" ...`
  }

  protected override get sizeAdvice() {
    return this.explicitVhost === undefined ? ['export one virtual host at a time with --vhost'] : []
  }

  protected override async preview() {
    const {file_path: path} = this.args
    if (path !== '-' && !this.invocation.tool.isCompatibilityMode) assertWritableFile(path)
  }

  /** Only --vhost narrows the export, because a default virtual host from the settings must not shrink a backup. */
  protected override async work() {
    const {file_path: path} = this.args
    const {client, explicitVhost} = this
    const [exported, journals] = await Promise.all([
      definitions.exportAll(client, explicitVhost),
      explicitVhost === undefined ? undefined : fetchJournalParameters(client),
    ])
    const text = definitions.serializeExport(client, withoutOwnItems(exported))
    if (path === '-' && this.printer.isPlain) await this.printer.printValue(jsonToTerm(parse(text)))
    else if (path === '-') this.io.print((await this.printer.format(text)).trimEnd())
    else await writeDefinitionsText(this.context, path, text)
    assertNoReplacement({...exported, ...(journals && {global_parameters: journals})}, 'export', explicitVhost)
  }
}
