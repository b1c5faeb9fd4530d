/** Helpers for the commands that set up a login, and so contact a broker without being an `ApiCommand`. */

import * as session from '../../client/api/session/index.ts'
import {loginKeys} from '../../config/credentials.ts'
import {type ConnectionFlags, findSetting, type SettingsLayer} from '../../config/layers.ts'
import {resolveSettings} from '../../config/resolve.ts'
import {readLayers} from '../../config/sources.ts'
import {hasAddress} from '../../config/target.ts'
import {ConfigError, ignoreError, ToolError} from '../../lib/errors.ts'
import {stripUserinfo} from '../../lib/redact.ts'
import {shellJoin} from '../../lib/shell_quote.ts'
import type {Context} from '../../output/context.ts'
import {Connection} from './connection.ts'

/** The timeout in seconds, unless the settings have one. */
const defaultTimeout = 10

async function withConnection<T>(
  flags: ConnectionFlags,
  context: Context,
  task: (connection: Connection) => Promise<T>,
) {
  const connection = new Connection(await resolveSettings(flags, context))
  connection.open(context, connection.settings.timeout ?? defaultTimeout, {})
  return task(connection).finally(() => connection.close())
}

/**
 * Logs in (`GET /api/whoami`), and returns a phrase such as
 * `prod (https://mq.example:15671) as "alice" (administrator)`.
 *
 * @throws ToolError if the broker is unreachable, or refuses the credentials
 */
export const describeLogin = (flags: ConnectionFlags, context: Context): Promise<string> =>
  withConnection(flags, context, async (connection) => {
    const {name, tags} = await session.whoami(connection.client)
    return `${connection.name} as ${JSON.stringify(name)} (${session.parseTags(tags).join(', ')})`
  })

/**
 * Creates the error for `rmqctl login` without the setting `oauth_issuer`. The message suggests the OAuth 2 issuer that the
 * broker advertises. rmqctl never uses that issuer automatically, since it could be an attacker's.
 */
export const suggestIssuer = (flags: ConnectionFlags, context: Context): Promise<ConfigError> =>
  // The request needs no credentials, so these avoid a prompt.
  withConnection({...flags, username: 'guest', password: ''}, context, async ({client}) => {
    const issuer = await session.findAdvertisedIssuer(client).catch(ignoreError(ToolError))
    const layers = await readLayers(flags, context)
    const owner = layers.find(hasAddress)
    const start =
      owner?.profile === undefined
        ? ['add', 'NAME', `url=${client.url}`, ...listRouteSettings(layers)]
        : ['edit', owner.profile, ...listCredentialRemovals(owner)]
    if (flags.config !== undefined) start.push('--config', flags.config)
    const command = shellJoin(['rmqctl', 'config', ...start, `oauth_issuer=${issuer ?? 'URL'}`, 'oauth_client_id=ID'])
    const advice = issuer ? 'if you trust the one that the broker advertises' : 'to set one'
    return new ConfigError({
      summary: 'a password needs no login, and single sign-on needs an OAuth 2 issuer in the profile',
      detail: `${advice}, run: ${command}`,
    })
  })

/** With these settings, a suggested `config add` reaches the same broker. */
const listRouteSettings = (layers: readonly SettingsLayer[]): string[] =>
  (
    ['kubernetes', 'kube_context', 'kube_service', 'ssh', 'proxy', 'cacert', 'cert', 'key', 'tls_server_name'] as const
  ).flatMap((key) => {
    const value = findSetting(layers, key)?.value
    return value === undefined ? [] : `${key}=${key === 'proxy' ? stripUserinfo(value) : value}`
  })

/** A profile that switches to single sign-on must lose its other credentials, including those in its URLs. */
function listCredentialRemovals({values}: SettingsLayer): string[] {
  const urls = values.url?.some((url) => url.includes('@')) ? values.url : []
  const keys = (['username', ...loginKeys] as const).filter((key) => values[key] !== undefined)
  return [...urls.map((url) => `url=${stripUserinfo(url)}`), ...keys.flatMap((key) => ['--unset', key])]
}
