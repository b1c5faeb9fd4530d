import {HttpError} from '../../lib/errors.js'
import type {JsonObject} from '../../lib/json.js'
import {type HttpClient, path} from '../http/client.js'
import {ifThere} from './broker_errors.js'
import * as parameters from './parameters.js'

/**
 * The broker marks an exchange with a runtime parameter of this component while it deletes it. If the client of the API goes away at
 * that moment, the mark stays. From then on the broker answers each declaration of the exchange with success, and creates nothing
 * (3.10.8 to 4.3.6).
 */
export const component = 'exchange-delete-in-progress'

/** It has the name of its exchange. */
export interface Mark {
  vhost: string
  name: string
}

/** Lists the marks of all virtual hosts that the user can see. That needs the policymaker tag. */
export const list = (client: HttpClient) => client.list<Mark>(path`/parameters/${component}`, {}, {name: 'string'})

/** Lets the broker create exchanges again. */
export async function clear(client: HttpClient, isMeant: (mark: Mark) => boolean): Promise<void> {
  for (const {vhost, name} of (await list(client)).filter(isMeant))
    await ifThere(parameters.clear(client, {vhost, component, name}))
}

/**
 * Clears the marks of the exchanges that an import is about to create. It does nothing for a user who may not see marks,
 * whose import the broker refuses too.
 */
export async function clearBeforeImport(client: HttpClient, exchanges: readonly JsonObject[]): Promise<void> {
  if (exchanges.length === 0) return
  try {
    await clear(client, (mark) => exchanges.some(({vhost, name}) => vhost === mark.vhost && name === mark.name))
  } catch (error) {
    if (!HttpError.is(error, 401, 403)) throw error
  }
}

/** The words of the command that clears a mark. */
export const clearingWords = ({vhost, name}: Mark) => ['clear_parameter', '-p', vhost, '--', component, name]
