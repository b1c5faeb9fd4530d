import {getProplistValue, parseTerm} from '../../../lib/erlang/parse.ts'
import {Atom, type Term, Tuple} from '../../../lib/erlang/term.ts'
import {ignoreError, ignoreStatus, MissingFromApi} from '../../../lib/errors.ts'
import type {HttpClient} from '../../http/client.ts'

/**
 * Fetches the application environment of the serving node as printed Erlang terms: `GET /api/config/effective` (since
 * 3.9.27, 3.10.13 and 3.11.5; administrators only).
 *
 * @throws MissingFromApi (69) if the RabbitMQ version lacks the endpoint
 */
export const getText = (client: HttpClient): Promise<string> => client.getText('/config/effective')

/** Like `getText` (`GET /api/config/effective`), but returns `undefined` if the endpoint is missing or forbidden. */
export const findText = (client: HttpClient): Promise<string | undefined> =>
  getText(client)
    .catch(ignoreError(MissingFromApi))
    .catch(ignoreStatus(401, 403, 404))

/** Fetches a setting of an application, or `undefined` if it is unset or unreadable: `GET /api/config/effective`. */
export async function findSetting(client: HttpClient, name: string, application = 'rabbit'): Promise<Term | undefined> {
  const text = await findText(client)
  return text === undefined ? undefined : getProplistValue(parseTerm(text), application, name)
}

/** Lists the running Erlang applications, including plugins, in a response of `GET /api/config/effective`. */
export function listApplications(text: string | undefined): string[] | undefined {
  const entries = text === undefined ? undefined : parseTerm(text)
  if (!Array.isArray(entries)) return undefined
  return entries.flatMap((entry) =>
    entry instanceof Tuple && entry.elements[0] instanceof Atom ? entry.elements[0].name : [],
  )
}
