import {getProplistValue, parseTerm} from '../../../lib/erlang/parse.js'
import {Atom, type Term, Tuple} from '../../../lib/erlang/term.js'
import {ignoreError, ignoreStatus, MissingFromApi} from '../../../lib/errors.js'
import type {HttpClient} from '../../http/client.js'

/**
 * Fetches the application environment of the serving node as printed Erlang terms: `GET /api/config/effective` (since
 * 3.9.27, 3.10.13 and 3.11.5; administrators only).
 *
 * @throws MissingFromApi (69) if the RabbitMQ version lacks the endpoint
 */
export const getText = (client: HttpClient): Promise<string> => client.getText('/config/effective')

/**
 * Fetches the application environment of the serving node as printed Erlang terms: `GET /api/config/effective`. Returns
 * `undefined` if the endpoint does not exist or the user may not read it.
 */
export const findText = (client: HttpClient): Promise<string | undefined> =>
  getText(client)
    .catch(ignoreError(MissingFromApi))
    .catch(ignoreStatus(401, 403, 404))

/**
 * Fetches one setting of the application `rabbit`, such as `max_message_size`: `GET /api/config/effective`.
 *
 * @returns `undefined` if the setting is not set or cannot be read
 */
export async function findSetting(client: HttpClient, name: string): Promise<Term | undefined> {
  const text = await findText(client)
  return text === undefined ? undefined : getProplistValue(parseTerm(text), 'rabbit', name)
}

/** Lists the running Erlang applications, including plugins, in a response of `GET /api/config/effective`. */
export function listApplications(text: string | undefined): string[] | undefined {
  const entries = text === undefined ? undefined : parseTerm(text)
  if (!Array.isArray(entries)) return undefined
  return entries.flatMap((entry) =>
    entry instanceof Tuple && entry.elements[0] instanceof Atom ? entry.elements[0].name : [],
  )
}
