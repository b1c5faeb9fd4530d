import {listNames, type NameKind} from '../../client/api/names.ts'
import {connect} from '../../config/connect.ts'
import {resolveSettings, type Settings} from '../../config/resolve.ts'
import type {Context} from '../../output/context.ts'
import {withNameCache} from './name_cache.ts'

/** The time limit for a completion, including rmqctl's startup. */
const defaultTimeoutMs = 500
/** The least time that the broker gets, even if the startup has used up the time limit. */
const minTimeoutMs = 200

interface NameQuery {
  prefix: string
  flags: Record<string, unknown>
  context: Context
}

/**
 * Returns the names that begin with a prefix, from the cache if they are recent or if the request fails.
 *
 * @throws ToolError for unusable settings, including a password that requires a prompt or a command
 */
export async function fetchNames(kind: NameKind, {prefix, flags, context}: NameQuery): Promise<readonly string[]> {
  const settings = await resolveSettings(flags, context, true)
  const request = async () => {
    const client = connect(context, {...settings, retries: 0, timeout: getTimeLeftMs(context.env) / 1000})
    // Closing is not awaited: an unresponsive broker would keep the socket open for too long.
    return listNames(client, kind, settings.vhost, prefix).finally(() => void client.close())
  }
  return withNameCache(context, {cacheKey: await buildCacheKey(settings, kind), prefix, request})
}

const getTimeLeftMs = (env: NodeJS.ProcessEnv) =>
  Math.max((Number(env.RMQCTL_TAB_MS) || defaultTimeoutMs) - performance.now(), minTimeoutMs)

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
