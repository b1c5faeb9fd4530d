import {HttpError, ToolError} from '../../lib/errors.js'
import type {Json} from '../../lib/json.js'
import {type HttpClient, path} from '../http/client.js'
import {ParameterNotFound, VhostNotFound} from './broker_errors.js'
import * as policies from './policies.js'
import * as vhosts from './vhosts.js'

/** The component `policy` has an API of its own. */
export interface Parameter {
  vhost: string
  component: string
  name: string
  value: Json
}

export interface GlobalParameter {
  name: string
  value: Json
}

/** Lists the parameters of all virtual hosts that the user can see. */
export const list = (client: HttpClient) =>
  client.list<Parameter>('/parameters', {}, {component: 'string', name: 'string'})

/** @throws VhostNotFound; ToolError (77) if the virtual host may be hidden from the user */
export async function listInVhost(client: HttpClient, vhost: string): Promise<Parameter[]> {
  const own = (await list(client)).filter((parameter) => parameter.vhost === vhost)
  if (own.length === 0) await expectVhost(client, vhost)
  return own
}

/**
 * Creates or replaces a parameter.
 * @throws VhostNotFound; ToolError (69) with the text of the broker if it refuses it
 */
export async function set(client: HttpClient, {vhost, component, name, value}: Parameter): Promise<void> {
  try {
    await client.put(path`/parameters/${component}/${vhost}/${name}`, {value})
  } catch (error) {
    if (HttpError.is(error, 404)) throw await vhosts.explainNotFound(client, vhost)
    throw HttpError.is(error, 400) ? toRefusal(error.reason) : error
  }
}

/** @throws ParameterNotFound, also for an unknown virtual host; ToolError (77) if it may be hidden from the user */
export async function clear(client: HttpClient, {vhost, component, name}: Omit<Parameter, 'value'>): Promise<void> {
  // The API would answer 404 or 500.
  if (component === 'policy') throw toRefusal('policies may not be cleared using this method')
  try {
    await client.delete(path`/parameters/${component}/${vhost}/${name}`)
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    await expectVhost(client, vhost).catch((reason) => {
      if (!(reason instanceof VhostNotFound)) throw reason
    })
    throw new ParameterNotFound(name)
  }
}

export const listGlobal = (client: HttpClient) =>
  client.list<GlobalParameter>('/global-parameters', {}, {name: 'string'})

export const setGlobal = (client: HttpClient, {name, value}: GlobalParameter) =>
  client.put(path`/global-parameters/${name}`, {value})

/** @throws ParameterNotFound */
export async function clearGlobal(client: HttpClient, name: string): Promise<void> {
  try {
    await client.delete(path`/global-parameters/${name}`)
  } catch (error) {
    throw HttpError.is(error, 404) ? new ParameterNotFound(name) : error
  }
}

/** No path returns the parameters of a single virtual host, but listing policies needs the same permission. */
const expectVhost = (client: HttpClient, vhost: string) => policies.listInVhost(client, 'policies', vhost)

const toRefusal = (reason: string) => new ToolError(reason, 'unavailable', {layout: 'block'})
