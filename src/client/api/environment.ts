import {ignoreStatus, translateStatus} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import {missingFromApiError} from './versions.js'

/**
 * Fetches the application environment of the serving node as printed Erlang terms: `GET /api/config/effective` (since
 * 3.9.27, 3.10.13 and 3.11.5; administrators only).
 *
 * @throws MissingFromApi (69) if the RabbitMQ version lacks the endpoint
 */
export async function getText(client: HttpClient): Promise<string> {
  const unsupportedError = () => missingFromApiError(client, "a node's application environment in its API", '3.10.13')
  return client.getText('/config/effective').catch(translateStatus({404: unsupportedError}))
}

/**
 * Like `getText`, but returns `undefined` if `GET /api/config/effective` does not exist or the user may not read it.
 */
export const findText = (client: HttpClient): Promise<string | undefined> =>
  client.getText('/config/effective').catch(ignoreStatus(401, 404))
