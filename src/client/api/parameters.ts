import {HttpError, InvalidName, ignoreError, TooLarge, translateStatus, UnexpectedResponse} from '../../lib/errors.ts'
import {isObject, type Json} from '../../lib/json.ts'
import {listItemFeatures} from '../../model/required_features.ts'
import {ignoreNotFound, ParameterNotFound, rejectionError, UnknownComponent, VhostNotFound} from '../broker_errors.ts'
import type {HttpClient} from '../http/client.ts'
import {path} from '../http/path.ts'
import {checkLinkLogins} from './permissions/link_logins.ts'
import * as policies from './policies/index.ts'
import {assertSupported} from './versions.ts'
import * as vhosts from './vhosts/index.ts'

/** A runtime parameter of a virtual host. Policies are stored as parameters too, but served at `/api/policies`. */
export type Parameter = {
  vhost: string
  component: string
  name: string
  value: Json
}

export type GlobalParameter = {
  name: string
  value: Json
}

/**
 * Lists the runtime parameters of all virtual hosts visible to the user: `GET /api/parameters[/{component}]`. If a
 * stored value makes that response too large or too deeply nested to parse, they are fetched one by one.
 *
 * @param requiredVhosts by default, all. In other virtual hosts, an unreadable parameter is omitted.
 * @throws ToolError (69) with the path of a required parameter that is unreadable
 */
export async function list(
  client: HttpClient,
  requiredVhosts?: readonly string[],
  component?: string,
): Promise<Parameter[]> {
  const listPath = component === undefined ? '/parameters' : path`/parameters/${component}`
  const all = await ifReadable(client.list<Parameter>(listPath, {}, parameterShape))
  if (all) return all
  const result: Parameter[] = []
  for (const each of await client.list<Parameter>(listPath, {columns: 'vhost,component,name'}, parameterShape)) {
    const isRequired = requiredVhosts?.includes(each.vhost) ?? true
    const parameter = await (isRequired ? find(client, each) : ifReadable(find(client, each)))
    if (parameter) result.push(parameter)
  }
  return result
}

const parameterShape = {component: 'string', name: 'string'} as const

/**
 * Lists the runtime parameters of a virtual host: `GET /api/parameters/{component}/{vhost}`. No endpoint has all
 * components of one virtual host, so without a component they are filtered from `GET /api/parameters`.
 *
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function listInVhost(client: HttpClient, vhost: string, component?: string): Promise<Parameter[]> {
  const fetchComponent = async (name: string) =>
    ignoreNotFound(ifReadable(client.list<Parameter>(path`/parameters/${name}/${vhost}`, {}, parameterShape)))
  const inComponent =
    component === undefined ? undefined : await fetchComponent(component).catch(ignoreError(InvalidName))
  if (inComponent) return inComponent
  const parameters = (await list(client, [vhost], component)).filter((parameter) => parameter.vhost === vhost)
  if (parameters.length === 0) await assertVhostExists(client, vhost)
  return parameters
}

/**
 * Fetches a runtime parameter, or `undefined` if there is none: `GET /api/parameters/{component}/{vhost}/{name}`.
 *
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function find(
  client: HttpClient,
  {vhost, component, name}: Omit<Parameter, 'value'>,
): Promise<Parameter | undefined> {
  const parameter = await ignoreNotFound(client.get<Parameter>(path`/parameters/${component}/${vhost}/${name}`))
  if (!parameter) await assertVhostExists(client, vhost)
  return parameter
}

/**
 * Creates or replaces a runtime parameter: `PUT /api/parameters/{component}/{vhost}/{name}`.
 *
 * @throws VhostNotFound (65)
 * @throws UnknownComponent (69)
 * @throws ToolError (69) with the broker's message if it rejects the parameter
 */
export async function set(client: HttpClient, {vhost, component, name, value}: Parameter): Promise<void> {
  await assertSupported(client, listItemFeatures('parameters', {component, value}))
  await put(client, {vhost, component, name, value}).catch(
    translateStatus({
      400: ({reason, cause}) =>
        reason.includes(`component ${component} not found`)
          ? new UnknownComponent(reason)
          : rejectionError(reason, cause),
      404: () => vhosts.explainNotFound(client, vhost),
    }),
  )
}

/**
 * Like `set`, with the broker's own errors: `PUT /api/parameters/{component}/{vhost}/{name}`.
 *
 * @throws NothingChanged (77) as `checkLinkLogins` does
 */
export async function put(
  client: HttpClient,
  parameter: Parameter,
  body: unknown = {value: parameter.value},
): Promise<void> {
  const {vhost, component, name} = parameter
  await checkLinkLogins(client, parameter)
  await client.put(path`/parameters/${component}/${vhost}/${name}`, body)
}

/**
 * Deletes a runtime parameter: `DELETE /api/parameters/{component}/{vhost}/{name}`.
 *
 * @throws ParameterNotFound (69), also for an unknown virtual host
 * @throws ToolError (69) for the component `policy`, (77) if the virtual host may exist but the user has no access to
 *   it
 */
export async function clear(client: HttpClient, {vhost, component, name}: Omit<Parameter, 'value'>): Promise<void> {
  // The API would respond with 404 or 500.
  if (component === 'policy') throw rejectionError('policies may not be cleared using this method')
  try {
    await client.delete(path`/parameters/${component}/${vhost}/${name}`)
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    await assertVhostExists(client, vhost).catch(ignoreError(VhostNotFound))
    throw new ParameterNotFound(name)
  }
}

/** Lists the global runtime parameters: `GET /api/global-parameters`. */
export const listGlobal = (client: HttpClient) =>
  client.list<GlobalParameter>('/global-parameters', {}, {name: 'string'})

/**
 * Lists the global parameters whose names start with `prefix`: `GET /api/global-parameters[/{name}]`. A `value` becomes
 * `null` if it cannot be parsed, is nested more than 50 levels deep, or has a prototype replaced by a `__proto__` key.
 */
export async function listGlobalByPrefix(client: HttpClient, prefix: string): Promise<GlobalParameter[]> {
  const all = await ifReadable(listGlobal(client))
  const listed = all ?? (await client.list<GlobalParameter>('/global-parameters', {columns: 'name'}, {name: 'string'}))
  const result: GlobalParameter[] = []
  for (const each of listed.filter(({name}) => name.startsWith(prefix))) {
    const fetchOne = () => ignoreNotFound(client.get<GlobalParameter>(path`/global-parameters/${each.name}`))
    const value = (all ? each : await ifReadable(fetchOne()))?.value ?? null
    result.push({name: each.name, value: isPlain(value) ? value : null})
  }
  return result
}

const ifReadable = <T>(request: Promise<T>) =>
  request.catch(ignoreError(UnexpectedResponse)).catch(ignoreError(TooLarge))

/** Whether an untrusted value is safe to walk recursively. */
export function isPlain(value: Json, depth = 0): boolean {
  if (!isObject(value) && !Array.isArray(value)) return true
  const hasOwnFields = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype
  return depth < 50 && hasOwnFields && Object.values(value).every((child) => isPlain(child, depth + 1))
}

/** Creates or replaces a global runtime parameter: `PUT /api/global-parameters/{name}`. */
export const setGlobal = (client: HttpClient, {name, value}: GlobalParameter) =>
  client.put(path`/global-parameters/${name}`, {value})

/** Deletes a global runtime parameter: `DELETE /api/global-parameters/{name}`. Throws ParameterNotFound (69). */
export async function clearGlobal(client: HttpClient, name: string): Promise<void> {
  await client.delete(path`/global-parameters/${name}`).catch(translateStatus({404: () => new ParameterNotFound(name)}))
}

/** No endpoint returns all parameters of one virtual host, but listing its policies needs the same permission. */
const assertVhostExists = (client: HttpClient, vhost: string) => policies.listInVhost(client, 'policies', vhost)
