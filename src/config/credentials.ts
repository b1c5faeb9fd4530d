import {validateToken} from '../client/http/auth.ts'
import {Login} from '../client/http/login.ts'
import {ConfigError} from '../lib/errors.ts'
import type {Context} from '../output/context.ts'
import {promptForSecret} from '../output/prompt.ts'
import {findSetting, type SettingKey, type SettingsLayer} from './layers.ts'
import {type ExplicitValue, readSettingFile} from './profiles.ts'
import {findKubernetesTarget, type UrlSource} from './target.ts'

type Username = {value: string; source?: string}

interface Secret {
  /** With `kubernetes`, the password is read from a Kubernetes Secret. So is the username, unless one is set. */
  kind: 'password' | 'token' | 'kubernetes'
  source: string
  createLogin: (username: Username) => Login | Promise<Login>
}

/** The username and the password or token that take precedence for a URL, each with the setting that has supplied it. */
export interface SelectedCredentials {
  /** The username. Defaults to `guest`, which is only a placeholder if `secret` is a token or a Kubernetes Secret. */
  username: Username
  /** The password or token. If absent, `guest` uses its default password, and any other user is prompted for one. */
  secret?: Secret
}

/** Resolves the credentials for each URL, prompting at most once per password. */
export class CredentialResolver {
  readonly #logins = new Map<string, Login>()
  readonly #context: Context
  readonly #commandTimeout: number | undefined
  readonly #isUnattended

  /**
   * @param commandTimeout the timeout of `password_command` and `token_command`, in seconds
   * @param isUnattended whether to use only stored secrets, without prompting or running a command
   */
  constructor(context: Context, commandTimeout?: number, isUnattended = false) {
    this.#context = context
    this.#commandTimeout = commandTimeout
    this.#isUnattended = isUnattended
  }

  /**
   * Resolves the credentials for a URL. If necessary, the Login runs a secret command or prompts on first use.
   *
   * @throws ConfigError (78) if the user has no password and cannot be prompted, and as `select` does
   */
  async resolve(layers: readonly SettingsLayer[], urlSource: UrlSource): Promise<Login> {
    const {url, username, password} = urlSource.address
    // URLs share a login unless their userinfo differs. A username without a password gets a prompt for each URL.
    const key = JSON.stringify([username, password ?? (username && url.origin)])
    const login = this.#logins.get(key) ?? (await this.#createLogin(layers, urlSource))
    this.#logins.set(key, login)
    return login
  }

  async #createLogin(layers: readonly SettingsLayer[], urlSource: UrlSource): Promise<Login> {
    const {username, secret} = await this.select(layers, urlSource)
    if (secret) return secret.createLogin(username)
    if (username.value === 'guest') return new Login(async () => ({username: 'guest', password: 'guest'}))
    return this.#preparePrompt(username.value, urlSource)
  }

  /**
   * Selects a username and a matching secret. A layer's password is skipped if that layer sets a different username,
   * and a token if a higher layer sets a username. With --kubernetes, the cluster's Secret replaces `guest`.
   *
   * @throws ConfigError (78) if the username contains a colon, a file is unreadable, or `password_command` or
   *   `token_command` uses shell syntax or is in a config file that other users can modify
   */
  async select(layers: readonly SettingsLayer[], urlSource: UrlSource): Promise<SelectedCredentials> {
    const usernames = layers.map((layer) => findUsername(layer, urlSource))
    const selectedUsername = usernames.find((name) => name !== undefined)
    const hasHigherUsername = (index: number) => usernames.slice(0, index).some((name) => name !== undefined)
    for (const [index, layer] of layers.entries()) {
      if (usernames[index] !== undefined && usernames[index]?.value !== selectedUsername?.value) continue
      const secret = await this.#findSecret(layers, layer, urlSource)
      if (secret && secret.kind !== 'token') return {username: validateUsername(selectedUsername), secret}
      if (secret && !hasHigherUsername(index)) return {username: defaultUsername, secret}
    }
    const secret = selectedUsername ? undefined : this.#findKubernetesSecret(layers)
    if (secret) return {username: defaultUsername, secret}
    return {username: validateUsername(selectedUsername)}
  }

  #preparePrompt(username: string, {address}: UrlSource): Login {
    const {origin} = address.url
    if (this.#isUnattended || !this.#context.io.canPrompt) throw missingPasswordError(username, origin)
    return new Login(async () => {
      const password = await promptForSecret(this.#context, `Password for ${username} at ${origin}: `)
      if (password === undefined) throw missingPasswordError(username, origin)
      return {username, password}
    })
  }

  async #findSecret(
    layers: readonly SettingsLayer[],
    layer: SettingsLayer,
    {address, ...urlSource}: UrlSource,
  ): Promise<Secret | undefined> {
    const isUrlLayer = layer === urlSource.layer
    const {password} = address
    if (isUrlLayer && password !== undefined) return toPassword(layer.source('url'), async () => password)
    const hasUrlUsername = isUrlLayer && address.username !== undefined
    const key = findLoginKey(layer, hasUrlUsername ? passwordKeys : loginKeys)
    if (key === undefined) return undefined
    if (key === 'kube_secret') return this.#findKubernetesSecret(layers)
    const source = layer.source(key)
    if (key === 'oauth_issuer') return {kind: 'token', source, createLogin: () => this.#signOn(layers)}
    if (key === 'password_command' || key === 'token_command') {
      if (this.#isUnattended) throw new ConfigError(`The command of ${source} is not run during shell completion.`)
      const {prepareSecretCommand} = await import('./secret_commands.ts')
      const runCommand = await prepareSecretCommand(this.#context, layer, key, this.#commandTimeout)
      return key === 'token_command' ? toToken(source, runCommand, true) : toPassword(source, runCommand)
    }
    const file = findSetting([layer], 'password_file')
    const text = file ? readFirstLine(file) : `${layer.values[key]}`
    if (key !== 'token') return toPassword(source, async () => text)
    validateToken(text, source)
    return toToken(source, async () => text, false)
  }

  async #signOn(layers: readonly SettingsLayer[]): Promise<Login> {
    const {SingleSignOn} = await import('./oauth/single_sign_on.ts')
    return (await SingleSignOn.resolve(this.#context, layers)).createLogin(this.#isUnattended)
  }

  #findKubernetesSecret(layers: readonly SettingsLayer[]): Secret | undefined {
    const target = findKubernetesTarget(layers)
    if (!target) return undefined
    const source = `the Secret ${target.namespace}/${target.secret}`
    const fetch = async (username: Username) => {
      const {KubernetesCluster} = await import('./tunnels/kubernetes.ts')
      const cluster = await KubernetesCluster.resolve(this.#context, layers)
      return cluster.readCredentials(username === defaultUsername ? undefined : username.value)
    }
    return {kind: 'kubernetes', source, createLogin: (username) => new Login(() => fetch(username))}
  }
}

const passwordKeys: readonly SettingKey[] = ['password', 'password_file', 'password_command', 'kube_secret']
export const tokenKeys: readonly SettingKey[] = ['token', 'token_command', 'oauth_issuer']
export const loginKeys: readonly SettingKey[] = [...passwordKeys, ...tokenKeys]

function findLoginKey(layer: SettingsLayer, keys: readonly SettingKey[]): SettingKey | undefined {
  const presentKeys = keys.filter((key) => layer.values[key] !== undefined)
  if (presentKeys.length > 1)
    throw layer.createError(`Only one of ${presentKeys.map(layer.source).join(' and ')} can be given.`)
  return presentKeys[0]
}

const toPassword = (source: string, read: () => Promise<string>): Secret => ({
  kind: 'password',
  source,
  createLogin: ({value: username}) => new Login(async () => ({username, password: await read(), source})),
})

const toToken = (source: string, read: () => Promise<string>, isRenewable: boolean): Secret => ({
  kind: 'token',
  source,
  createLogin: () => new Login(async () => ({token: validateToken(await read(), source), source}), isRenewable),
})

const defaultUsername: Username = {value: 'guest'}

function findUsername(layer: SettingsLayer, {address, ...urlSource}: UrlSource): Username | undefined {
  if (layer === urlSource.layer && address.username !== undefined)
    return {value: address.username, source: layer.source('url')}
  return findSetting([layer], 'username')
}

function validateUsername(username = defaultUsername): Username {
  if (username.value.includes(':'))
    throw new ConfigError('HTTP authentication does not support user names that contain a colon.')
  return username
}

const missingPasswordError = (username: string, origin: string) =>
  new ConfigError({
    summary: `There is no password for the user ${JSON.stringify(username)} at ${origin}`,
    detail: 'use --password-file, RMQCTL_PASSWORD or a profile.',
  })

function readFirstLine(file: ExplicitValue): string {
  const [line] = readSettingFile(file).split(/\r?\n/, 1)
  if (!line) throw new ConfigError(`The file ${file.value} of ${file.source} has no password on its first line.`)
  return line
}
