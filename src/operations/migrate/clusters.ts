import {ifThere} from '../../client/api/broker_errors.js'
import {findListeners} from '../../client/api/cluster.js'
import * as exchanges from '../../client/api/exchanges.js'
import * as features from '../../client/api/features.js'
import * as nodes from '../../client/api/nodes.js'
import * as overview from '../../client/api/overview.js'
import * as parameters from '../../client/api/parameters.js'
import * as users from '../../client/api/users.js'
import {isAtLeast} from '../../client/api/versions.js'
import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import type {Login} from '../../client/http/options.js'
import type {Recorder} from '../../client/http/recorder.js'
import {resolveCluster} from '../../config/clusters.js'
import {connect} from '../../config/connect.js'
import type {ConnectionOptions} from '../../config/options.js'
import type {Settings} from '../../config/resolve.js'
import {ToolError} from '../../lib/errors.js'
import type {Json} from '../../lib/json.js'
import type {Context} from '../../output/context.js'
import {migrationPrefix, temporaryName} from '../messages/move/temporary.js'
import type {Target} from './definitions.js'

/** Makes the AMQP URI of a virtual host of the old cluster, as the new one reaches it, from the one that was used before. */
export type UriMaker = (vhost: string, before?: string) => string

/** The cluster that people leave, and how the new one reaches it. */
export class OldCluster {
  private constructor(
    readonly client: HttpClient,
    /** Such as `blue`. */
    readonly name: string,
    private readonly settings: Settings,
  ) {}

  /**
   * @param name a profile or a URL
   * @param recorder that of the new cluster, so that a rehearsal changes neither
   */
  static async connect(
    context: Context,
    name: string,
    flags: ConnectionOptions,
    recorder?: Recorder,
  ): Promise<OldCluster> {
    const settings = {...(await resolveCluster(name, flags, context)), ...(recorder && {recorder})}
    const client = connect(context.io, settings, {idleMs: 0})
    return new OldCluster(client, settings.profile ?? client.url, settings)
  }

  /**
   * Makes the AMQP URIs of its virtual hosts.
   * @param asked such as `amqps://mq1:5671`; by default that of an earlier URI, or the host of the API with the port that the broker
   * names
   * @param own the login of the shovels; by default that of this command
   * @throws ToolError (78) if the command has a token and no password
   */
  async findUris(asked?: string, own?: Login): Promise<UriMaker> {
    const [target] = this.settings.targets
    const login = own ?? ((await target?.login()) as Login)
    if ('token' in login)
      throw new ToolError(
        `shovels need a user with a password on ${this.name}, and this command has a token: add --make-user.`,
        'config',
      )
    const usual = asked ?? (await this.findAddress())
    const user = `${encodeURIComponent(login.username)}:${encodeURIComponent(login.password)}`
    return (vhost, before) => {
      const base = new URL(asked ?? before ?? usual)
      return `${base.protocol}//${user}@${base.host}/${encodeURIComponent(vhost)}${base.search}`
    }
  }

  private async findAddress(): Promise<string> {
    const listeners = (await findListeners(this.client)) ?? []
    const {protocol, hostname} = new URL(this.client.url)
    const wanted = protocol === 'https:' ? ['amqp/ssl', 'amqp'] : ['amqp', 'amqp/ssl']
    const found = wanted.flatMap((name) => listeners.find((each) => each.protocol === name) ?? [])[0]
    if (!found) throw new ToolError(`${this.name} does not tell its AMQP port: add --from-amqp.`, 'unavailable')
    return `${found.protocol === 'amqp' ? 'amqp' : 'amqps'}://${hostname}:${found.port}`
  }
}

interface Identity {
  id: Json
  nodes: nodes.Node[]
}

/** Definitions that were imported bring the id of their cluster along, so that it is not enough. */
async function identify(client: HttpClient): Promise<Identity> {
  const [all, members] = await Promise.all([
    parameters.listGlobal(client),
    nodes.list(client, ['name', 'os_pid', 'uptime']),
  ])
  return {id: all.find(({name}) => name === 'internal_cluster_id')?.value ?? null, nodes: members}
}

/** By how much the uptime of a node may differ in two answers, which are not of the same moment. */
const toleranceMs = 60_000

/**
 * Shovels between a cluster and itself would carry the same messages round for ever.
 * @throws ToolError (64) if both names lead to the same cluster
 */
export async function expectTwo(old: OldCluster, now: HttpClient): Promise<void> {
  const [one, other] = (await Promise.all([old.client, now].map(identify))) as [Identity, Identity]
  const isSame = one.nodes.some(({name, os_pid, uptime = 0}) =>
    other.nodes.some(
      (node) => node.name === name && node.os_pid === os_pid && Math.abs((node.uptime ?? 0) - uptime) < toleranceMs,
    ),
  )
  if (one.id === other.id && isSame)
    throw new ToolError(`${old.name} is the new cluster itself: name another one with --from or --to.`, 'usage')
}

/** The global parameter of the new cluster that tells with which one it is connected. */
const partner = `${migrationPrefix}from`

interface Partner {
  id: Json
  nodes: string[]
  /** The user that the old cluster has for the shovels alone. */
  user?: string
}

const findPartner = async (now: HttpClient) =>
  (await parameters.listGlobal(now)).find(({name}) => name === partner)?.value as Partner | undefined

/** Any policymaker of the new cluster can change the note, so the name of a real user does not count. */
async function findShovelUser(now: HttpClient): Promise<string | undefined> {
  const user = (await findPartner(now))?.user
  return user?.startsWith(migrationPrefix) ? user : undefined
}

/**
 * Notes in the new cluster with which one it is connected. Otherwise a command that names a third one would end the links, since that
 * one has no messages.
 *
 * @returns the name of the user for the shovels, if this command or an earlier one wants such a user
 */
export async function notePartner(old: OldCluster, now: HttpClient, wantsUser: boolean): Promise<string | undefined> {
  const {id, nodes} = await identify(old.client)
  // Otherwise a policymaker could delete the note, and the next start would put an administrator's password into the shovels.
  const hadUser = (await users.list(old.client, ['name'])).some(({name}) => name.startsWith(migrationPrefix))
  const user = (await findShovelUser(now)) ?? (wantsUser || hadUser ? temporaryName('migrate') : undefined)
  await parameters.setGlobal(now, {name: partner, value: {id, nodes: nodes.map(({name}) => name), ...(user && {user})}})
  return user
}

/** @throws ToolError (64) if the new cluster is connected with another one */
export async function expectPartner(old: OldCluster, now: HttpClient): Promise<void> {
  const noted = await findPartner(now)
  if (!noted) return
  const {id, nodes} = await identify(old.client)
  if (noted.id === id && nodes.some(({name}) => noted.nodes.includes(name))) return
  throw new ToolError(
    `the new cluster is connected with ${noted.nodes.join(', ')}, and not with ${old.name}: name the right one with --from, or finish that migration first.`,
    'usage',
  )
}

/** Forgets it at the end, and deletes the user of the shovels. */
export async function forgetPartner(old: OldCluster, now: HttpClient): Promise<void> {
  const user = await findShovelUser(now)
  if (user) await ifThere(users.remove(old.client, user))
  await ifThere(parameters.clearGlobal(now, partner))
}

/** Finds out what the new cluster accepts. */
export async function describeTarget(client: HttpClient, queueType?: string): Promise<Target> {
  const {rabbitmq_version: release} = await overview.get(client)
  const [types, allUsers, allVhosts, deprecated] = await Promise.all([
    exchanges.listTypes(client),
    users.listWithHashes(client),
    vhosts.list(client, ['name', 'default_queue_type']),
    isAtLeast(release, '4.1') ? features.listDeprecated(client, 'all') : [],
  ])
  return {
    release,
    users: new Map(allUsers.map(({name, password_hash: hash}) => [name, hash])),
    vhosts: new Map(allVhosts.map(({name, default_queue_type: type}) => [name, type])),
    exchangeTypes: new Set(types),
    refusesTransient: deprecated.some(({name, state}) => name === 'transient_nonexcl_queues' && state === 'denied'),
    queueType,
  }
}
