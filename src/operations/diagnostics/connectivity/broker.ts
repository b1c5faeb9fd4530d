import * as nodes from '../../../client/api/nodes/index.ts'
import * as permissions from '../../../client/api/permissions/index.ts'
import * as session from '../../../client/api/session/index.ts'
import * as statistics from '../../../client/api/statistics.ts'
import * as vhosts from '../../../client/api/vhosts/index.ts'
import {NodeNotRunning} from '../../../client/broker_errors.ts'
import type {Credentials} from '../../../client/http/auth.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import type {TimeBudget} from '../../../client/http/deadline.ts'
import {RetryDelays} from '../../../client/http/delays.ts'
import {defaultLimits, Endpoint} from '../../../client/http/endpoint.ts'
import type {Target} from '../../../client/http/options.ts'
import {type HttpResponse, isHtml, toResponseError} from '../../../client/http/response.ts'
import {connect, createHooks} from '../../../config/connect.ts'
import type {Settings, TargetNode} from '../../../config/resolve.ts'
import {HttpError, TimedOut} from '../../../lib/errors.ts'
import {prefetch} from '../../../lib/parallel.ts'
import {formatList} from '../../../lib/text.ts'
import {isTested, seriesOf, testedVersions} from '../../../model/capabilities.ts'
import type {Context} from '../../../output/context.ts'
import {type ConnectivityResult, errorToResult, failedResult, okResult, warningResult} from './check_results.ts'

const maxSkewSeconds = 60

/** Checks RabbitMQ's version and clock, encoded slashes and the user's access. Failures are returned as results. */
export async function checkBroker(
  context: Context,
  target: Target,
  settings: Settings,
  timeoutMs: number,
): Promise<ConnectivityResult[]> {
  const endpoint = new Endpoint(
    target,
    {...defaultLimits, connectMs: timeoutMs},
    createHooks(context.io, settings),
    new RetryDelays(),
  )
  const request = {
    method: 'GET',
    path: '/api/overview?columns=node,rabbitmq_version,erlang_version&disable_stats=true',
  } as const
  const sentAt = Date.now()
  const timeBudget = {endpointMs: timeoutMs, remainingMs: timeoutMs, totalMs: timeoutMs}
  let response: HttpResponse
  let pathResult: ConnectivityResult
  let userCheck: Promise<ConnectivityResult[]> | undefined
  try {
    const credentials = await endpoint.resolveCredentials()
    const attempt = await endpoint.send(request, timeBudget, credentials)
    if (attempt.error instanceof TimedOut && (await respondsAlone(endpoint, timeBudget, credentials))) {
      const detail = 'the node responds, but not to requests that involve all nodes: another node may be frozen'
      return [failedResult('node', detail, 'check the other nodes; a frozen one counts as down after about a minute')]
    }
    if (!attempt.response) return [errorToResult('http', attempt.error)]
    response = attempt.response
    if (checkVersion(response)) userCheck = prefetch(checkUser(context, target, settings))
    pathResult = await checkEncodedSlash(endpoint, timeBudget, credentials)
  } catch (error) {
    return [errorToResult('user', error)]
  } finally {
    await endpoint.close()
  }
  const httpResult = okResult('http', `returned ${response.status} in ${Date.now() - sentAt} ms`)
  const clockResult = checkClock(response, sentAt)
  const versionResult = checkVersion(response)
  if (versionResult) {
    const userResults = (await userCheck) ?? []
    // If paths are altered, the results for the user would only repeat that.
    return [httpResult, versionResult, clockResult, pathResult, ...(pathResult.status === 'ok' ? userResults : [])]
  }
  const error = toResponseError(request, response)
  return HttpError.is(error, 401, 403)
    ? [httpResult, clockResult, errorToResult('user', error)]
    : [errorToResult('http', error)]
}

/** Whether a node answers `GET /api/whoami`, which it can do without contacting the other nodes. */
async function respondsAlone(endpoint: Endpoint, timeBudget: TimeBudget, credentials: Credentials): Promise<boolean> {
  const {response} = await endpoint.send({method: 'GET', path: '/api/whoami'}, timeBudget, credentials)
  return response?.status === 200
}

/** Some reverse proxies decode `%2F` in a path, so that names containing a slash never reach the broker. */
async function checkEncodedSlash(endpoint: Endpoint, timeBudget: TimeBudget, credentials: Credentials) {
  const altered = await endpoint.probePath({method: 'GET', path: '/api/vhosts/%2F'}, timeBudget, credentials)
  return altered?.error
    ? errorToResult('path', altered.error)
    : okResult('path', 'names with a slash reach the broker unchanged')
}

/** Checks a `GET /api/overview` response; `undefined` if it is an error, or is not from RabbitMQ. */
function checkVersion(response: HttpResponse): ConnectivityResult | undefined {
  if (response.status !== 200 || isHtml(response)) return undefined
  let overview: {node?: unknown; rabbitmq_version?: unknown; erlang_version?: unknown} | null
  try {
    overview = JSON.parse(response.text)
  } catch {
    return undefined
  }
  const {rabbitmq_version: version, node, erlang_version: erlang} = overview ?? {}
  if (typeof version !== 'string') return undefined
  const nodeSuffix = typeof node === 'string' ? ` of ${node}` : ''
  const erlangSuffix = typeof erlang === 'string' ? ` on Erlang ${erlang}` : ''
  const detail = `RabbitMQ ${version}${nodeSuffix}${erlangSuffix}`
  if (isTested(version)) return okResult('version', detail)
  return warningResult(
    'version',
    `${detail} is untested`,
    `rmqctl is tested with ${formatList(testedVersions.map(seriesOf))}`,
  )
}

/** The `Date` header has a resolution of one second and can be a second old, and the request takes time. */
function checkClock({header}: HttpResponse, sentAt: number): ConnectivityResult {
  const serverTime = Date.parse(header('date'))
  if (Number.isNaN(serverTime))
    return warningResult('clock', 'the response has no Date header', 'no action is needed unless you use tokens')
  const skewSeconds = Math.round((serverTime - (sentAt + Date.now()) / 2) / 1000)
  const detail =
    Math.abs(skewSeconds) <= 2
      ? 'in sync with this machine'
      : `is ${Math.abs(skewSeconds)} s ${skewSeconds > 0 ? 'ahead of' : 'behind'} this machine`
  if (Math.abs(skewSeconds) < maxSkewSeconds) return okResult('clock', detail)
  return warningResult('clock', detail, 'synchronise both clocks with NTP: certificates and tokens depend on them')
}

async function checkUser(context: Context, target: Target, settings: Settings): Promise<ConnectivityResult[]> {
  const client = connect(context, {...settings, targets: [target], retries: 0})
  try {
    const user = await session.whoami(client)
    const tags = session.parseTags(user.tags)
    const advice = session.canMonitor(user) ? '' : 'the monitoring or administrator tag would show all virtual hosts'
    const userResult = okResult('user', `${JSON.stringify(user.name)} with ${tags.join(', ') || 'no tags'}`, advice)
    const [vhostResult, statisticsResults] = await Promise.all([
      checkVhost(client, settings, user).catch((error) => errorToResult('vhost', error)),
      checkStatistics(client),
    ])
    const results = [userResult, vhostResult, ...statisticsResults]
    if (settings.node) results.push(await checkNode(client, settings.node))
    return results
  } catch (error) {
    return [errorToResult('user', error)]
  } finally {
    await client.close()
  }
}

async function checkStatistics(client: HttpClient): Promise<ConnectivityResult[]> {
  if (await statistics.areCollected(client)) return []
  const detail = 'a node has stopped collecting statistics, so requests that need them return 500'
  const advice = "on every node, run rabbitmqctl eval 'rabbit_mgmt_agent_sup_sup:start_child().', or restart the node"
  return [failedResult('statistics', detail, advice)]
}

/** Other commands fail if the selected node (for example, by `-n`) is not running in this cluster. */
async function checkNode(client: HttpClient, {name, source}: TargetNode): Promise<ConnectivityResult> {
  try {
    await nodes.assertRunning(client, await nodes.qualifyName(client, name))
    return okResult('node', `${name} is running in this cluster`)
  } catch (error) {
    if (!(error instanceof NodeNotRunning)) return errorToResult('node', error)
    return failedResult(
      'node',
      `${name} is not running in this cluster`,
      `use the URL of that node, or remove ${source}`,
    )
  }
}

/** If no virtual host was selected, a missing or hidden default one does not fail the check. */
async function checkVhost(client: HttpClient, {vhost, hasVhost}: Settings, user: session.CurrentUser) {
  const name = JSON.stringify(vhost)
  const ownGrants = session.isAdministrator(user) ? prefetch(permissions.findOwn(client, [vhost])) : undefined
  if (!(await vhosts.exists(client, vhost))) {
    if (!hasVhost) return okResult('vhost', `the user cannot access ${name}`, 'choose another one with --vhost')
    if (session.canMonitor(user))
      return failedResult('vhost', `virtual host ${name} does not exist`, 'check --vhost, or run add_vhost')
    const advice = `check --vhost, or ask an administrator to run ${session.formatGrantCommand(client, vhost, user)}`
    const detail = `virtual host ${name} does not exist, or the user has no access to it`
    return {...failedResult('vhost', detail, advice), isAccessDenied: true}
  }
  if (!ownGrants) return okResult('vhost', `${name} exists; only administrators can see permissions`)
  const grants = await ownGrants
  if (!grants) return okResult('vhost', `${name} exists; the permissions come from another authorization backend`)
  const grant = grants.find((candidate) => candidate.vhost === vhost)
  if (!grant && client.account.forbidsTemporaryUsers)
    return okResult('vhost', `${name} exists; the user has no permissions there, and temporary users are off`)
  if (!grant)
    return okResult('vhost', `${name} exists; rmqctl creates a temporary user when it needs permissions there`)
  const {configure, write, read} = grant
  return okResult('vhost', `${name}: configure ${quote(configure)}, write ${quote(write)}, read ${quote(read)}`)
}

const quote = (pattern: string) => JSON.stringify(pattern)
