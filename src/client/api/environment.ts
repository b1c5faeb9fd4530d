import {ignoreError, ignoreStatus, MissingFromApi} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'

/**
 * Fetches the application environment of the serving node as printed Erlang terms: `GET /api/config/effective` (since
 * 3.9.27, 3.10.13 and 3.11.5; administrators only).
 *
 * @throws MissingFromApi (69) if the RabbitMQ version lacks the endpoint
 */
export const getText = (client: HttpClient): Promise<string> => client.getText('/config/effective')

/**
 * Like `getText`, but returns `undefined` if `GET /api/config/effective` does not exist or the user may not read it.
 */
export const findText = (client: HttpClient): Promise<string | undefined> =>
  getText(client).catch(ignoreError(MissingFromApi)).catch(ignoreStatus(401, 404))
