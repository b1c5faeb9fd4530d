import {listNames, type NameKind} from '../../client/api/names.js'
import {connect} from '../../config/connect.js'
import {resolveSettings, type Settings} from '../../config/resolve.js'
import type {Context} from '../../output/context.js'
import {NameCache} from './name_cache.js'

/** How long somebody who has pressed Tab waits in all. `RMQCTL_TAB_MS` changes it. */
const defaultMs = 500
/** The broker gets at least this, however slowly this program has started. */
const leastMs = 200

interface Place {
  start: string
  flags: Record<string, unknown>
  context: Context
}

/**
 * Names of objects on the broker that begin with a text. If the broker is silent, these are the names that it had before.
 *
 * @throws ToolError for settings that cannot be used; a password that only a person or a program knows is one of these
 */
export async function liveNames(kind: NameKind, {start, flags, context}: Place): Promise<readonly string[]> {
  const {io, env} = context
  const settings = await resolveSettings(flags, context, true)
  const cache = await NameCache.open(env, await describe(settings, kind))
  if (cache.isFresh(start)) return cache.namesFor(start)
  const timeout = Math.max((Number(env.RMQCTL_TAB_MS) || defaultMs) - performance.now(), leastMs) / 1000
  const client = connect(io, {...settings, retries: 0, timeout})
  try {
    const names = await listNames(client, kind, settings.vhost, start)
    await cache.keep(start, names)
    return names
  } catch {
    await cache.noteFailure()
    return cache.namesFor(start)
  } finally {
    // A broker that is silent would keep its socket open for longer than anybody waits.
    void client.close()
  }
}

/** What the names depend on. Different users see different names. */
async function describe({targets, vhost}: Settings, kind: NameKind): Promise<string> {
  const logins = await Promise.all(
    targets.map(async ({url, getCredentials}) => {
      const found = await getCredentials()
      return [url.href, 'token' in found ? found.token : found.username]
    }),
  )
  return JSON.stringify([logins, vhost, kind])
}
