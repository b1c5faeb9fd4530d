import {Login} from '../client/http/login.js'
import {ConfigError} from '../lib/errors.js'
import type {Context} from '../output/context.js'
import {readTextFileSync} from '../output/input.js'
import {promptForSecret} from '../output/prompt.js'
import {findSetting, type SettingKey, type SettingsLayer} from './layers.js'
import type {ExplicitValue} from './profiles.js'
import type {ParsedUrl} from './urls.js'

/** A URL and the layer that supplied it. */
export interface UrlSource {
  address: ParsedUrl
  /** Absent for the default URL. */
  layer?: SettingsLayer | undefined
}

type Username = {value: string; source?: string}

interface Secret {
  isToken: boolean
  source: string
  isCommand?: true
  getValue: () => Promise<string>
}

/** The selected username and secret, with their sources. */
export interface SelectedCredentials {
  /** `guest` if no layer sets a username. */
  username: Username
  /** If absent, the user is prompted for a password. Only `guest` has a default password. */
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
   * Resolves the credentials for a URL.
   *
   * @param layers the result of `readLayers`
   * @returns a login that runs a command or prompts on first use, if necessary
   * @throws ConfigError (78) if the user has no password and cannot be prompted, a file is unreadable, or a command
   *   must not be run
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
    if (secret) {
      const {isToken, isCommand, source, getValue} = secret
      if (isToken) return new Login(async () => ({token: validateToken(await getValue()), source}), isCommand)
      return new Login(async () => ({username: username.value, password: await getValue(), source}))
    }
    if (username.value === 'guest') return new Login(async () => ({username: 'guest', password: 'guest'}))
    return this.#preparePrompt(username.value, urlSource)
  }

  /**
   * Selects a matching username and secret. A layer's password is skipped if that layer sets a different username. A
   * token is skipped if a layer with higher precedence sets a username.
   *
   * @throws ConfigError (78) if the username contains a colon, a file is unreadable, or a command must not be run
   */
  async select(layers: readonly SettingsLayer[], urlSource: UrlSource): Promise<SelectedCredentials> {
    const usernames = layers.map((layer) => findUsername(layer, urlSource))
    const selectedUsername = usernames.find((name) => name !== undefined)
    const hasHigherUsername = (index: number) => usernames.slice(0, index).some((name) => name !== undefined)
    for (const [index, layer] of layers.entries()) {
      if (usernames[index] !== undefined && usernames[index]?.value !== selectedUsername?.value) continue
      const secret = await this.#findSecret(layer, urlSource)
      if (secret && !(secret.isToken && hasHigherUsername(index))) {
        return {username: secret.isToken ? defaultUsername : validateUsername(selectedUsername), secret}
      }
    }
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

  async #findSecret(layer: SettingsLayer, {address, ...urlSource}: UrlSource): Promise<Secret | undefined> {
    const isUrlLayer = layer === urlSource.layer
    const {password} = address
    if (isUrlLayer && password !== undefined) {
      return {isToken: false, source: layer.source('url'), getValue: async () => password}
    }
    const secretKeys: SettingKey[] = ['password', 'password_file', 'password_command', 'token', 'token_command']
    const hasUrlUsername = isUrlLayer && address.username !== undefined
    const presentKeys = secretKeys.filter(
      (key) => layer.values[key] !== undefined && !(hasUrlUsername && key.startsWith('token')),
    )
    if (presentKeys.length > 1)
      throw layer.createError(`Only one of ${presentKeys.map(layer.source).join(' and ')} can be given.`)
    const [key] = presentKeys
    if (key === undefined) return undefined
    const isToken = key.startsWith('token')
    const source = layer.source(key)
    if (key === 'password_command' || key === 'token_command') {
      if (this.#isUnattended) throw new ConfigError(`The command of ${source} is not run during shell completion.`)
      const {prepareSecretCommand} = await import('./secret_commands.js')
      const runCommand = await prepareSecretCommand(this.#context, layer, key, this.#commandTimeout)
      return {isToken, source, isCommand: true, getValue: runCommand}
    }
    const file = findSetting([layer], 'password_file')
    const text = file ? readFirstLine(file) : `${layer.values[key]}`
    if (isToken) validateToken(text)
    return {isToken, source, getValue: async () => text}
  }
}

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

/**
 * Returns the token unchanged.
 *
 * @throws ConfigError (78) if it cannot be sent in an HTTP header
 */
export function validateToken(text: string): string {
  if (/^[\x21-\x7e]+$/.test(text)) return text
  throw new ConfigError('The token is empty or has invalid characters.')
}

const missingPasswordError = (username: string, origin: string) =>
  new ConfigError({
    summary: `There is no password for the user ${JSON.stringify(username)} at ${origin}`,
    detail: 'use --password-file, RMQCTL_PASSWORD or a profile.',
  })

/** Reads the file that a setting names. @throws ConfigError (78) */
export function readSettingFile({value, source}: ExplicitValue): string {
  try {
    return readTextFileSync(value)
  } catch (error) {
    throw new ConfigError(`The file ${value} of ${source} cannot be read (${(error as NodeJS.ErrnoException).code}).`)
  }
}

function readFirstLine(file: ExplicitValue): string {
  const [line] = readSettingFile(file).split(/\r?\n/, 1)
  if (!line) throw new ConfigError(`The file ${file.value} of ${file.source} has no password on its first line.`)
  return line
}
