import {serializeExport} from '../../client/api/definitions/export.ts'
import {assertHasVhosts, assertImportable, assertNotForApply} from '../../client/api/definitions/import.ts'
import {getItems, mapItems} from '../../client/api/definitions/items.ts'
import * as deletionMarks from '../../client/api/exchanges/deletion_marks.ts'
import {path} from '../../client/http/path.ts'
import {isObject, type JsonObject} from '../../lib/json.ts'
import {parseUserJson} from '../../lib/user_json.ts'
import {withoutUndefinedDefaultType} from '../../model/undefined_queue_type.ts'
import {withoutOwnItems} from '../../operations/exports/own_objects.ts'
import {assertNoReplacement} from '../../operations/exports/unfinished_replacements.ts'
import {fetchJournalParameters} from '../../operations/replace/journal.ts'
import {assertNoForeignUri} from '../../operations/state/link_uris.ts'
import {replaceFile} from '../../output/files.ts'
import {inputLimits, readTextFile} from '../../output/input.ts'
import {AdminCommandError, AdminUsageError, throwFileError} from './errors.ts'
import type {AdminSession} from './session.ts'

/** Writes the definitions of the broker, or of one virtual host, to a file. */
export async function exportDefinitions(session: AdminSession, args: readonly string[]): Promise<void> {
  const file = parseFileArgument(args)
  const apiPath = getDefinitionsPath(session)
  const {vhost} = session.settings
  const [definitions, journals] = await session.send(apiPath, (client) =>
    Promise.all([client.get<JsonObject>(apiPath), vhost ? fetchJournalParameters(client) : undefined]),
  )
  const cleaned = mapItems(withoutOwnItems(definitions), {vhosts: withoutUndefinedDefaultType})
  const text = serializeExport(session.client, cleaned)
  await replaceFile(session.context.shutdown, file, text).catch(throwFileError(file, 'written'))
  session.log(`Exported definitions for ${session.host} to "${file}"`)
  assertNoReplacement({global_parameters: journals ?? [], ...definitions}, 'export', vhost || undefined)
}

/** Imports a definitions file into the broker, or into one virtual host. */
export async function importDefinitions(session: AdminSession, args: readonly string[]): Promise<void> {
  const file = parseFileArgument(args)
  const apiPath = getDefinitionsPath(session)
  const text = await readTextFile(file, inputLimits.document).catch(throwFileError(file, 'read'))
  // The Python script sends the file unparsed, and from 3.11 on the broker takes the first value of a repeated key.
  const parsed = await parseUserJson(text, 'first').catch(() => {
    // The parser's message may quote a password.
    throw new AdminCommandError(`The file ${file} is not valid JSON.`)
  })
  const {vhost} = session.settings
  const definitions = isObject(parsed) ? withoutOwnItems(parsed) : parsed
  const exchanges = isObject(definitions) ? getItems(definitions, 'exchanges') : []
  await session.send(apiPath, async (client) => {
    if (isObject(definitions)) {
      assertNotForApply(definitions)
      if (vhost) assertNoForeignUri(getItems(definitions, 'parameters'), vhost, definitions.original_vhost_name)
      else assertHasVhosts(definitions)
      await assertImportable(client, definitions)
    }
    await deletionMarks.clearBeforeImport(
      client,
      vhost ? exchanges.map((exchange) => ({...exchange, vhost})) : exchanges,
    )
    await client.post(apiPath, definitions)
  })
  // The Python script prints the host and the file in this order.
  session.log(
    `Uploaded definitions from "${session.host}" to ${file}. The import process may take some time. Consult server logs to track progress.`,
  )
  if (isObject(parsed)) assertNoReplacement(parsed, 'import')
}

function parseFileArgument([file, ...extraArgs]: readonly string[]): string {
  if (file === undefined || extraArgs.length > 0) throw new AdminUsageError('Exactly one argument required')
  return file
}

const getDefinitionsPath = ({settings: {vhost}}: AdminSession) => (vhost ? path`/definitions/${vhost}` : '/definitions')
