import {HttpError, ToolError} from '../../lib/errors.js'
import type {JsonObject} from '../../lib/json.js'
import {type HttpClient, path} from '../http/client.js'
import {PluginDisabled, ShovelNotFound} from './broker_errors.js'
import * as session from './session.js'
import * as vhosts from './vhosts.js'

/** A static shovel has no virtual host. Source and destination are known only while the shovel is running. */
export interface Shovel {
  name: string
  vhost?: string
  type: 'static' | 'dynamic'
  node: string
  /** `starting`, `running`, `terminated`; from 4.0 on also `blocked`, `flow`. */
  state: string
  /** When the state changed. The hour may have only one digit. */
  timestamp: string
  /** Why the shovel terminated. */
  reason?: string
  src_protocol?: string
  src_uri?: string
  src_address?: string
  src_queue?: string
  src_exchange?: string
  src_exchange_key?: string
  dest_protocol?: string
  dest_uri?: string
  dest_address?: string
  dest_queue?: string
  dest_exchange?: string
  dest_exchange_key?: string
  /** The number of messages left to forward. This and the next three members exist from 4.1 on. */
  remaining?: number | 'unlimited'
  remaining_unacked?: number | 'unlimited'
  /** The number of messages that wait to be forwarded. */
  pending?: number
  forwarded?: number
}

/** Lists the shovels of all nodes. @throws ToolError (69) if the management plugin of shovels is disabled */
export async function list(client: HttpClient): Promise<Shovel[]> {
  try {
    return await client.list<Shovel>('/shovels', {}, {name: 'string', vhost: 'string?', node: 'string'})
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    throw new PluginDisabled('shovels', 'rabbitmq_shovel_management')
  }
}

/** Even administrators see only the shovels of virtual hosts that they have permissions in. */
export async function hiddenVhosts(client: HttpClient): Promise<string[]> {
  const {name} = await session.whoami(client)
  const granted = await client.list<{vhost: string}>(path`/users/${name}/permissions`, {}, {vhost: 'string'})
  const all = await vhosts.list(client, ['name'])
  return all.map((vhost) => vhost.name).filter((vhost) => !granted.some((grant) => grant.vhost === vhost))
}

/** What a shovel does, by the names of its runtime parameter. */
export type Definition = JsonObject

/** The URI of a virtual host of the same cluster, over which a shovel needs no password. */
export const uriOf = (vhost: string) => `amqp:///${encodeURIComponent(vhost)}`

/**
 * Creates a dynamic shovel. An administrator needs no permissions in the virtual host if the shovel is imported.
 * @throws ToolError (69) if the plugin is disabled; UnknownOutcome if nobody can tell whether the shovel has run
 */
export async function start(client: HttpClient, vhost: string, name: string, value: Definition): Promise<void> {
  const parameter = path`/parameters/shovel/${vhost}/${name}`
  // The shovel may have done its work already, and would do it again.
  const ifLost = async () => ((await exists(client, parameter)) ? 'done' : 'unknown')
  try {
    if (session.isAdministrator(await session.whoami(client)))
      await client.post('/definitions', {parameters: [{vhost, component: 'shovel', name, value}]}, {ifLost})
    else await client.put(parameter, {value}, {ifLost})
  } catch (error) {
    if (!HttpError.is(error, 400)) throw error
    throw /component shovel not found/.test(error.reason)
      ? new ToolError(
          'this needs the shovel plugin of the broker: enable it with rabbitmq-plugins enable rabbitmq_shovel.',
          'unavailable',
        )
      : new ToolError(`the broker refused the shovel: ${error.reason.trim()}`, 'unavailable')
  }
}

/** Whether a dynamic shovel is there. One with a limit removes itself at its end. */
export const isDefined = (client: HttpClient, vhost: string, name: string) =>
  exists(client, path`/parameters/shovel/${vhost}/${name}`)

/** Deletes the runtime parameter of a dynamic shovel, which stops it. @throws ShovelNotFound */
export async function remove(client: HttpClient, vhost: string, name: string): Promise<void> {
  const parameter = path`/parameters/shovel/${vhost}/${name}`
  // On 4.x `/shovels/vhost/V/N` answers 204 to an unknown name, and restarts a shovel whose name contains `/restart`.
  if (!(await exists(client, parameter))) throw new ShovelNotFound(name)
  try {
    await client.delete(parameter)
  } catch (error) {
    // 3.10.8 answers 500 if the shovel removes itself at the same time.
    if (HttpError.is(error, 404, 500) && !(await exists(client, parameter))) throw new ShovelNotFound(name)
    throw error
  }
}

/** @throws ShovelNotFound; ToolError (69) if the API does not show the state of the shovel */
export async function restart(client: HttpClient, vhost: string, name: string): Promise<void> {
  try {
    await client.delete(path`/shovels/vhost/${vhost}/${name}/restart`, {ifLost: 'unknown'})
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    if (!(await exists(client, path`/parameters/shovel/${vhost}/${name}`))) throw new ShovelNotFound(name)
    const user = await session.whoami(client)
    throw new ToolError(
      `the state of shovel '${name}' is not visible: either it failed to start, or user '${user.name}' has no permissions in its virtual host.`,
      'unavailable',
    )
  }
}

async function exists(client: HttpClient, parameter: string): Promise<boolean> {
  try {
    await client.get(parameter)
    return true
  } catch (error) {
    if (HttpError.is(error, 404)) return false
    throw error
  }
}
