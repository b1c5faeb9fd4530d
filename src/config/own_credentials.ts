import {homedir} from 'node:os'
import {delimiter, dirname, join, resolve} from 'node:path'
import {ConfigError, ignoreError} from '../lib/errors.ts'
import type {Context} from '../output/context.ts'
import {type ConnectionFlags, createFlagLayer, type SettingKey, splitUrls} from './layers.ts'
import {listTokenFiles} from './oauth/token_file.ts'
import {findExplicitConfig, locateConfig, readProfiles} from './profiles.ts'
import type {Settings} from './resolve.ts'
import {isTable} from './toml.ts'
import {extractUserinfo} from './urls.ts'

export interface OwnCredentials {
  /** Configuration, password, key, token and kubeconfig files, also of other profiles. They need not exist. */
  files: string[]
  /** Passwords except `guest`, tokens, passphrases, client secrets and secrets in headers, also of other profiles. */
  secrets: string[]
  usernames: string[]
}

/** Whether an environment variable may hold credentials. Case is ignored, as on Windows. */
export const isOwnVariable = (name: string): boolean =>
  /^(?:RMQCTL_|RABBITMQADMIN_|RABBITMQ_ERLANG_COOKIE$|(?:HTTPS?|ALL)_PROXY$)/i.test(name)

/**
 * Lists the credentials that rmqctl itself uses, and the files that hold them.
 *
 * @param settings absent for a command that uses no broker. If present, their credentials are fetched, which may run
 *   `password_command` or prompt.
 */
export async function listOwnCredentials(
  flags: ConnectionFlags,
  context: Context,
  settings?: Settings,
): Promise<OwnCredentials> {
  const {env} = context
  const config = locateConfig(findExplicitConfig(flags, env), env)
  const profiles = await readProfiles(flags, context).catch(ignoreError(ConfigError))
  const tables = [...(profiles?.tables.values() ?? [])].filter(isTable)
  const profileFiles = tables.flatMap((table) => [table.password_file, table.key]).filter(isText)
  const findValues = (key: SettingKey) => {
    const values = [
      createFlagLayer(flags).values[key],
      env[`RMQCTL_${key.toUpperCase()}`],
      ...tables.map((table) => table[key]),
    ]
    return values.flat().filter(isText)
  }
  const urls = findValues('url').flatMap((text) => splitUrls(text) ?? [])
  const logins = []
  for (const target of settings?.targets ?? []) logins.push(await target.login.getCredentials())
  const files = [
    config,
    locateConfig(undefined, env),
    join(env.HOME || homedir(), '.rabbitmqadmin.conf'),
    flags['password-file'],
    flags.key,
    env.RMQCTL_PASSWORD_FILE,
    env.RMQCTL_KEY,
    ...(await listTokenFiles(env)),
    ...(env.KUBECONFIG ?? join(env.HOME || homedir(), '.kube', 'config')).split(delimiter),
    ...profileFiles.map((file) => resolve(dirname(config), file)),
  ]
  const secrets = [
    ...(['password', 'token', 'key_passphrase', 'oauth_client_secret'] as const).flatMap(findValues),
    // In `X-Key: Bearer TOKEN`, the secret is the last word. A short one is more likely a name.
    ...findValues('http_header').flatMap((lines) => lines.match(/[^\s:]{8,}(?=\s*$)/gm) ?? []),
    ...[...urls, ...findValues('proxy')].map((url) => extractUserinfo(url).password),
    ...logins.map((login) => ('token' in login ? login.token : login.password)),
  ]
  const usernames = [
    flags.username,
    env.RMQCTL_USERNAME,
    ...tables.map((table) => table.username),
    ...urls.map((url) => extractUserinfo(url).username),
    ...logins.map((login) => 'username' in login && login.username),
  ]
  return {
    files: files.filter(isText),
    // RabbitMQ's default password is public.
    secrets: secrets.filter(isText).filter((secret) => secret !== 'guest'),
    usernames: usernames.filter(isText),
  }
}

const isText = (value: unknown): value is string => typeof value === 'string' && value !== ''
