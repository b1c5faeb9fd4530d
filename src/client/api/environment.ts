import {HttpError} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import {featureMissingFromApi} from './versions.js'

/**
 * Returns the application environment of the node that answers, as Erlang prints it. Only administrators may see it,
 * from 3.9.27, 3.10.13 and 3.11.5 on.
 *
 * @throws ToolError (69) if the release does not have it
 */
export async function getText(client: HttpClient): Promise<string> {
  try {
    return await client.text('/config/effective')
  } catch (error) {
    if (HttpError.is(error, 404))
      throw await featureMissingFromApi(client, "a node's application environment in its API", '3.10.13')
    throw error
  }
}

/** Returns undefined if the user may not see it or the release does not have it. */
export async function getTextIfAny(client: HttpClient): Promise<string | undefined> {
  try {
    return await client.text('/config/effective')
  } catch (error) {
    if (HttpError.is(error, 401, 404)) return undefined
    throw error
  }
}
