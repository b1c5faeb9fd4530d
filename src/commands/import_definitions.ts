import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {
  assertJsonFormat,
  assertPathExists,
  formatFlag,
  parseDefinitions,
  readDefinitionsText,
} from '../cli/flags/definition_files.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import * as definitions from '../client/api/definitions/import.ts'
import {getItems, selectVhost} from '../client/api/definitions/items.ts'
import {parseTags} from '../client/api/session/index.ts'
import {nodeSupports} from '../client/api/versions.ts'
import * as vhosts from '../client/api/vhosts/index.ts'
import {termMap} from '../lib/erlang/term.ts'
import {ToolError} from '../lib/errors.ts'
import {isObject, type JsonObject} from '../lib/json.ts'
import {pluralize} from '../lib/text.ts'
import {describeMistakenTags} from '../model/user_tags.ts'
import {withoutOwnItems} from '../operations/exports/own_objects.ts'
import {assertNoReplacement} from '../operations/exports/unfinished_replacements.ts'
import {assertNoForeignUri} from '../operations/state/link_uris.ts'
import {renameOnlyVhost} from '../operations/state/vhost_export.ts'

export default class ImportDefinitions extends ApiCommand<typeof ImportDefinitions> {
  static override summary = 'Import definitions from a file'
  static override description =
    'Import definitions from a file. With --vhost, import only those of that virtual host, without users and permissions. A file with a single virtual host goes into that of --vhost'
  static override usage = 'import_definitions <file_path> [--format <json | erlang>] [--skip-if-unchanged]'
  static override examples = ['<%= config.bin %> <%= command.id %> definitions.json']
  static override section = 'Definitions'
  static override guides = ['definitions']
  static override limitation = "definitions are imported only as JSON, not in Erlang's format"
  static override access = 'the administrator tag'
  static override verifyWith = 'export_definitions'
  static override args = {
    file_path: Args.string({description: 'File to read (default: standard input)'}),
  }
  static override flags = {
    ...vhost,
    ...formatFlag,
    'skip-if-unchanged': Flags.boolean({summary: 'Import nothing if the broker already has all of the definitions'}),
    ...timeout,
  }
  static override limits = {idleMs: 0}
  static override effect = 'write' as const

  #size = 0

  protected override get toolReadsStdin() {
    return this.args.file_path === undefined
  }

  /** Always true: --vhost limits the import to one virtual host, whereas rabbitmqctl ignores the flag. */
  protected override get extendsVhostFlag() {
    return true
  }

  protected override get avoidsVia() {
    return this.args.file_path !== undefined && !this.hidesLocalTool
  }

  protected override validate() {
    const {file_path: path} = this.args
    assertJsonFormat(this.flags.format)
    if (path !== undefined) assertPathExists(path, 'File')
    if (/\.ya?ml$/i.test(path ?? '')) this.io.hint('Note: import_definitions reads only JSON. For YAML, use apply.')
  }

  protected override banner() {
    const {file_path: path} = this.args
    return `Importing definitions in JSON from ${path === undefined ? 'standard input' : `a file at "${path}"`} ...`
  }

  /** Returns the progress line. It has only the number of definitions, because the broker does not report its progress. */
  protected override progress() {
    return this.#size > 0 ? `Importing ${pluralize(this.#size, 'definition')}` : ''
  }

  protected override async preview() {
    const {file_path: path} = this.args
    if (this.invocation.tool.isCompatibilityMode) return
    await this.#selectDefinitions(await parseDefinitions(await readDefinitionsText(this.io, path)))
  }

  protected override async work() {
    const file = await parseDefinitions(await readDefinitionsText(this.io, this.args.file_path))
    const selected = await this.#selectDefinitions(file)
    this.#size = Object.values(selected).flat().length
    const isUnchanged =
      this.flags['skip-if-unchanged'] &&
      (await definitions.isAlreadyImported(this.client, selected, this.explicitVhost))
    // The import may change the caller's password, so what the output needs is requested before it.
    await this.node.prefetch()
    const message =
      isUnchanged || this.printer.isObjectFormat || this.printer.isQuiet
        ? undefined
        : await this.#formatSuccessMessage()
    if (isUnchanged)
      this.io.warn('Note: nothing was imported, because the broker already has all of these definitions.')
    else await definitions.importAll(this.client, selected)
    this.#reportMistakenTags(selected)
    if (this.printer.isObjectFormat)
      this.io.print((await this.printer.format(termMap({node: await this.node.getName(), result: 'ok'}))).trimEnd())
    else if (message) await this.printer.printValue(message)
    const isListed = getItems(file, 'vhosts').some(({name}) => name === this.explicitVhost)
    assertNoReplacement(file, 'import', isListed ? this.explicitVhost : undefined)
  }

  #reportMistakenTags({users}: JsonObject): void {
    for (const {name, tags} of [users].flat().filter(isObject)) {
      const names = [tags]
        .flat()
        .filter((tag) => typeof tag === 'string')
        .flatMap(parseTags)
      for (const note of describeMistakenTags(String(name), names)) this.io.hint(note)
    }
  }

  async #selectDefinitions(file: JsonObject): Promise<JsonObject> {
    definitions.assertNotForApply(file)
    const all = withoutOwnItems(file)
    const {explicitVhost: name} = this
    if (name === undefined) {
      definitions.assertHasVhosts(all)
      return all
    }
    const renamed = this.invocation.tool.isCompatibilityMode ? undefined : renameOnlyVhost(all, name)
    const inVhost = selectVhost(renamed ?? all, name)
    assertNoForeignUri(inVhost.parameters ?? [], name, (renamed ?? all).original_vhost_name)
    // An existing virtual host keeps its own settings, such as its default queue type.
    if (renamed && (await vhosts.exists(this.client, name))) return {...inVhost, vhosts: []}
    if (Object.values(inVhost).some((items) => items.length > 0)) return inVhost
    throw new ToolError(`The file has no definitions for virtual host '${name}'.`, 'dataError')
  }

  /** Returns rabbitmqctl's message that the import has started. rmqctl prints it after the import has finished. */
  async #formatSuccessMessage() {
    const advice = (await nodeSupports(this.client, 'cliImportAdvice')) ? ' Watch target node logs for completion.' : ''
    return `Successfully started definition import. This process is asynchronous and can take some time.${advice}`
  }
}
