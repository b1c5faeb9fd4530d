import {listNames, type NameKind} from '../../client/api/names.js'
import {connect} from '../../config/connect.js'
import {resolveSettings, type Settings} from '../../config/resolve.js'
import type {Context} from '../../output/context.js'
import {withNameCache} from './name_cache.js'

/** The total time that a user waits after pressing Tab. `RMQCTL_TAB_MS` overrides it. */
const defaultTimeoutMs = 500
/** The minimum timeout for the request, however long startup has taken. */
const minTimeoutMs = 200

interface NameQuery {
  prefix: string
  flags: Record<string, unknown>
  context: Context
}

/**
 * Fetches the names of objects on the broker that begin with a prefix. Falls back to the cache if the request fails.
 *
 * @throws ToolError for unusable settings, including a password that requires a prompt or a command
 */
export async function fetchNames(kind: NameKind, {prefix, flags, context}: NameQuery): Promise<readonly string[]> {
  const {io, env} = context
  const settings = await resolveSettings(flags, context, true)
  return withNameCache(env, await buildCacheKey(settings, kind), prefix, async () => {
    const timeout = Math.max((Number(env.RMQCTL_TAB_MS) || defaultTimeoutMs) - performance.now(), minTimeoutMs) / 1000
    const client = connect(io, {...settings, retries: 0, timeout})
    // Closing is not awaited: an unresponsive broker would keep the socket open for too long.
    return listNames(client, kind, settings.vhost, prefix).finally(() => void client.close())
  })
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
