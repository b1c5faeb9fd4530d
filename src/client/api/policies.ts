import {HttpError, ToolError} from '../../lib/errors.js'
import type {JsonObject} from '../../lib/json.js'
import {type HttpClient, path} from '../http/client.js'
import {ParameterNotFound, VhostNotFound} from './broker_errors.js'
import * as session from './session.js'
import * as vhosts from './vhosts.js'

/** Operator policies limit what policies can set. Both have the same requests under two paths. */
export type Kind = 'policies' | 'operator-policies'

export interface Policy {
  pattern: string
  /** `queues`, `exchanges` or `all`; from 3.12 on also a type of queue. */
  'apply-to': string
  definition: JsonObject
  priority: number | bigint
}

export interface NamedPolicy extends Policy {
  vhost: string
  name: string
}

const policyShape = {name: 'string', pattern: 'string', definition: 'object'} as const

/** Lists the policies of all virtual hosts that the user can see. */
export const list = (client: HttpClient, kind: Kind) => client.list<NamedPolicy>(`/${kind}`, {}, policyShape)

/**
 * Lists the policies that mirror classic queues, in all virtual hosts. Only releases before 4.0 have such policies.
 * @throws ToolError (77) unless the user is an administrator
 */
export async function listMirroring(client: HttpClient, kind: Kind): Promise<NamedPolicy[]> {
  const all = await list(client, kind)
  await session.expectAdministrator(client, 'policies')
  return all.filter(({definition}) => 'ha-mode' in definition)
}

/** Removes mirroring from every policy, one by one. A policy without other settings is deleted. */
export async function removeMirroring(client: HttpClient, kind: Kind): Promise<void> {
  for (const {vhost, name, definition, ...policy} of await listMirroring(client, kind)) {
    const kept = withoutMirroring(definition)
    if (kept === undefined) await clear(client, kind, vhost, name)
    else await set(client, kind, vhost, name, {...policy, definition: kept})
  }
}

/** Returns the definition of a policy without its `ha-*` keys, or undefined if it has no others. */
export function withoutMirroring(definition: JsonObject): JsonObject | undefined {
  const kept = Object.entries(definition).filter(([setting]) => !mirrorSettings.has(setting))
  return kept.length === 0 ? undefined : Object.fromEntries(kept)
}

const mirrorSettings = new Set([
  'ha-mode',
  'ha-params',
  'ha-sync-mode',
  'ha-sync-batch-size',
  'ha-promote-on-shutdown',
  'ha-promote-on-failure',
])

/** @throws VhostNotFound; ToolError (77) if the virtual host may be hidden from the user */
export const listInVhost = (client: HttpClient, kind: Kind, vhost: string) =>
  vhosts.listContents(client, vhost, kind, (path) => client.list<NamedPolicy>(path, {}, policyShape))

/**
 * Creates or replaces a policy.
 * @throws VhostNotFound; ToolError (69) with the text of the broker if it refuses it, or if it forbids such changes
 */
export async function set(client: HttpClient, kind: Kind, vhost: string, name: string, policy: Policy): Promise<void> {
  try {
    await client.put(path`/${kind}/${vhost}/${name}`, policy)
  } catch (error) {
    if (HttpError.is(error, 400)) throw new ToolError(error.reason, 'unavailable', {layout: 'block'})
    if (HttpError.is(error, 405)) throw changesForbidden()
    if (HttpError.is(error, ...vhostMissing)) await listInVhost(client, kind, vhost)
    throw error
  }
}

/** @throws ParameterNotFound, also for an unknown virtual host; ToolError (77) if it may be hidden from the user */
export async function clear(client: HttpClient, kind: Kind, vhost: string, name: string): Promise<void> {
  try {
    await client.delete(path`/${kind}/${vhost}/${name}`)
  } catch (error) {
    if (HttpError.is(error, 405)) throw changesForbidden()
    if (!HttpError.is(error, ...vhostMissing)) throw error
    const isThere = await listInVhost(client, kind, vhost).catch((reason) => {
      if (!(reason instanceof VhostNotFound)) throw reason
    })
    throw isThere && error.status !== 404 ? error : new ParameterNotFound(name)
  }
}

/** The answers to an unknown virtual host: 4.0.5 answers 500 when an operator policy is set or cleared. */
const vhostMissing = [404, 500]

/** Possible from 3.13 on, see https://www.rabbitmq.com/docs/management#restrictions */
const changesForbidden = () =>
  new ToolError(
    'the configuration of the broker forbids changes to operator policies over the management API: see management.restrictions.operator_policy_changes.disabled.',
    'unavailable',
  )
