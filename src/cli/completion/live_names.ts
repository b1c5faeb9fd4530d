import {listNames, type NameKind} from '../../client/api/names.js'
import {connect} from '../../config/connect.js'
import {resolveSettings, type Settings} from '../../config/resolve.js'
import type {Context} from '../../output/context.js'
import {failureBackoffMs, type NameSource, refreshCache, withNameCache} from './name_cache.js'

/** The time limit for a completion, including rmqctl's startup. */
const defaultTimeoutMs = 500
/** The least time that the broker gets, even if the startup has used up the time limit. */
const minTimeoutMs = 200

interface NameQuery {
  prefix: string
  flags: Record<string, unknown>
  context: Context
}

/** This is shorter than `failureBackoffMs`, so that two refreshes cannot overlap. */
const backgroundTimeoutMs = failureBackoffMs - 2000

/**
 * Returns the names that begin with a prefix, from the cache if they are recent or if the request fails.
 *
 * @throws ToolError for unusable settings, including a password that requires a prompt or a command
 */
export async function fetchNames(kind: NameKind, query: NameQuery): Promise<readonly string[]> {
  const {env, io} = query.context
  // A program that has called `main` with streams in memory cannot be started again.
  const refresh = io.stdout.fd === undefined ? undefined : () => startRefresh(kind, query)
  return withNameCache(env, await createSource(kind, query, () => getTimeLeftMs(env)), refresh)
}

const getTimeLeftMs = (env: NodeJS.ProcessEnv) =>
  Math.max((Number(env.RMQCTL_TAB_MS) || defaultTimeoutMs) - performance.now(), minTimeoutMs)

/** The flags may include a password, so they are passed in the environment, which other users cannot read. */
async function startRefresh(kind: NameKind, {prefix, flags, context}: NameQuery): Promise<void> {
  const {spawnProgram} = await import('../../config/executables.js')
  const env = {...context.env, RMQCTL_TAB_REFRESH: JSON.stringify({kind, prefix, flags})}
  const args = [...process.execArgv, `${process.argv[1]}`, '__complete']
  const child = spawnProgram(process.execPath, args, {env, detached: true, stdio: 'ignore', windowsHide: true})
  child.on('error', () => {}).unref()
}

/** Refreshes the cache in the background process. `job` is the value of `RMQCTL_TAB_REFRESH`. @throws ToolError */
export async function refreshNames(context: Context, job: string): Promise<void> {
  const {kind, ...query} = JSON.parse(job) as NameQuery & {kind: NameKind}
  const source = await createSource(kind, {...query, context}, () => backgroundTimeoutMs)
  await refreshCache(context.env, source, getTimeLeftMs(context.env))
}

async function createSource(
  kind: NameKind,
  {prefix, flags, context}: NameQuery,
  getTimeoutMs: () => number,
): Promise<NameSource> {
  const settings = await resolveSettings(flags, context, true)
  const request = async () => {
    const client = connect(context, {...settings, retries: 0, timeout: getTimeoutMs() / 1000})
    // Closing is not awaited: an unresponsive broker would keep the socket open for too long.
    return listNames(client, kind, settings.vhost, prefix).finally(() => void client.close())
  }
  return {cacheKey: await buildCacheKey(settings, kind), prefix, request}
}

/** The key includes the user, because different users see different names. */
async function buildCacheKey({targets, vhost}: Settings, kind: NameKind): Promise<string> {
  const identities = await Promise.all(
    targets.map(async ({url, login}) => {
      const resolved = await login.getCredentials()
      return [url.href, 'token' in resolved ? resolved.token : resolved.username]
    }),
  )
  return JSON.stringify([identities, vhost, kind])
}
