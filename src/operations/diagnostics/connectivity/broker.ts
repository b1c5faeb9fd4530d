import {NodeNotRunning} from '../../../client/api/broker_errors.js'
import * as nodes from '../../../client/api/nodes.js'
import * as permissions from '../../../client/api/permissions.js'
import * as session from '../../../client/api/session.js'
import * as statistics from '../../../client/api/statistics.js'
import {isAtLeast} from '../../../client/api/versions.js'
import * as vhosts from '../../../client/api/vhosts.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {Time} from '../../../client/http/deadline.js'
import {Endpoint, usualLimits} from '../../../client/http/endpoint.js'
import type {Login, Target} from '../../../client/http/options.js'
import {type Answer, isHtml, toError} from '../../../client/http/response.js'
import {connect, createHooks} from '../../../config/connect.js'
import type {NamedNode, Settings} from '../../../config/resolve.js'
import {HttpError} from '../../../lib/errors.js'
import type {Io} from '../../../output/io.js'
import {failed, fromError, ok, type Verdict, warning} from './check_results.js'

const oldest = '3.10.0'
const skewSeconds = 60

/** Checks what answers at the endpoint, its release and clock, and the user's tags and permissions. */
export async function examineBroker(io: Io, target: Target, settings: Settings, limitMs: number): Promise<Verdict[]> {
  const endpoint = new Endpoint(target, {...usualLimits, connectMs: limitMs}, createHooks(io, settings))
  const request = {
    method: 'GET',
    path: '/api/overview?columns=node,rabbitmq_version,erlang_version&disable_stats=true',
  } as const
  const sentAt = Date.now()
  const time = {share: limitMs, left: limitMs, total: limitMs}
  let answer: Answer
  let path: Verdict
  try {
    const login = await endpoint.prepareLogin()
    const attempt = await endpoint.send(request, time, login)
    if (!attempt.answer) return [fromError('http', attempt.error)]
    answer = attempt.answer
    path = await examinePath(endpoint, time, login)
  } catch (error) {
    return [fromError('user', error)]
  } finally {
    await endpoint.close()
  }
  const answered = ok('http', `answered ${answer.status} in ${Date.now() - sentAt} ms`)
  const skew = checkClock(answer, sentAt)
  const release = checkRelease(answer)
  if (release) {
    const user = path.verdict === 'ok' ? await examineUser(io, target, settings) : []
    return [answered, release, skew, path, ...user]
  }
  const error = toError(request, answer)
  return HttpError.is(error, 401, 403) ? [answered, skew, fromError('user', error)] : [fromError('http', error)]
}

/** Some gateways decode `%2F` in a path, so that names with a slash never reach the broker. */
async function examinePath(endpoint: Endpoint, time: Time, login: Login): Promise<Verdict> {
  const altered = await endpoint.findAlteredPath({method: 'GET', path: '/api/vhosts/%2F'}, time, login)
  return altered?.error ? fromError('path', altered.error) : ok('path', 'names with a slash reach the broker unchanged')
}

/** Returns undefined if the answer is not RabbitMQ's. */
function checkRelease(answer: Answer): Verdict | undefined {
  if (answer.status !== 200 || isHtml(answer)) return undefined
  let overview: {node?: unknown; rabbitmq_version?: unknown; erlang_version?: unknown} | null
  try {
    overview = JSON.parse(answer.text)
  } catch {
    return undefined
  }
  const {rabbitmq_version: version, node, erlang_version: erlang} = overview ?? {}
  if (typeof version !== 'string') return undefined
  const of = typeof node === 'string' ? ` of ${node}` : ''
  const on = typeof erlang === 'string' ? ` on Erlang ${erlang}` : ''
  const detail = `RabbitMQ ${version}${of}${on}`
  return isAtLeast(version, oldest)
    ? ok('release', detail)
    : warning('release', detail, `upgrade: releases before ${oldest} are not tested`)
}

/**
 * The Date header has whole seconds and can be a second old, and the request took some time: small differences are
 * fine.
 */
function checkClock({header}: Answer, sentAt: number): Verdict {
  const theirs = Date.parse(header('date'))
  if (Number.isNaN(theirs)) return warning('clock', 'the answer has no date', 'nothing to do, unless you use tokens')
  const skew = Math.round((theirs - (sentAt + Date.now()) / 2) / 1000)
  const by =
    Math.abs(skew) <= 2
      ? 'agrees with this machine'
      : `is ${Math.abs(skew)} s ${skew > 0 ? 'ahead of' : 'behind'} this machine`
  if (Math.abs(skew) < skewSeconds) return ok('clock', by)
  return warning('clock', by, 'synchronise both clocks with NTP: certificates and tokens depend on them')
}

async function examineUser(io: Io, target: Target, settings: Settings): Promise<Verdict[]> {
  const client = connect(io, {...settings, targets: [target], retries: 0})
  try {
    const user = await session.whoami(client)
    const tags = session.parseTags(user.tags)
    const next = session.seesAll(user) ? '' : 'the monitoring or administrator tag would show all virtual hosts'
    const who = ok('user', `${JSON.stringify(user.name)} with ${tags.join(', ') || 'no tags'}`, next)
    const access = await examineVhost(client, settings, user).catch((error) => fromError('vhost', error))
    return [
      who,
      access,
      ...(await examineStatistics(client)),
      ...(settings.node ? [await examineNode(client, settings.node)] : []),
    ]
  } catch (error) {
    return [fromError('user', error)]
  } finally {
    await client.close()
  }
}

async function examineStatistics(client: HttpClient): Promise<Verdict[]> {
  if (await statistics.areCollected(client)) return []
  return [
    failed(
      'statistics',
      'a node collects none any more, so the API answers 500 to whatever needs them',
      "on every node, run rabbitmqctl eval 'rabbit_mgmt_agent_sup_sup:start_child().', or start the node again",
    ),
  ]
}

/** Every other command fails if this node is not in the cluster. */
async function examineNode(client: HttpClient, {name, source}: NamedNode): Promise<Verdict> {
  try {
    await nodes.expectRunning(client, name)
    return ok('node', `${name} runs in this cluster`)
  } catch (error) {
    if (!(error instanceof NodeNotRunning)) return fromError('node', error)
    return failed('node', `${name} does not run in this cluster`, `use the URL of that node, or remove ${source}`)
  }
}

/** The API shows permissions only to administrators. */
async function examineVhost(
  client: HttpClient,
  {vhost, hasVhost}: Pick<Settings, 'vhost' | 'hasVhost'>,
  user: session.Whoami,
): Promise<Verdict> {
  const name = JSON.stringify(vhost)
  const isAdministrator = session.isAdministrator(user)
  if (!(await vhosts.exists(client, vhost))) {
    if (!hasVhost) return ok('vhost', `the user does not see ${name}`, 'choose another one with --vhost')
    if (session.seesAll(user))
      return failed('vhost', `virtual host ${name} does not exist`, 'check --vhost, or run add_vhost')
    const next = 'check --vhost, or ask an administrator to run set_permissions'
    return {
      ...failed('vhost', `virtual host ${name} does not exist, or the user has no access to it`, next),
      isRefusal: true,
    }
  }
  if (!isAdministrator) return ok('vhost', `${name} exists; only administrators can see permissions`)
  const grants = await permissions.listForUser(client, user.name)
  const grant = grants.find((each) => each.vhost === vhost)
  if (!grant) {
    const next = `to publish, purge or delete, run set_permissions -p ${vhost} ${user.name} ".*" ".*" ".*"`
    return warning('vhost', `no permissions in ${name}`, next)
  }
  const {configure, write, read} = grant
  return ok('vhost', `${name}: configure ${quote(configure)}, write ${quote(write)}, read ${quote(read)}`)
}

const quote = (pattern: string) => JSON.stringify(pattern)
