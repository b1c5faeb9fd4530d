import type {Login} from '../client/http/options.js'
import {ConfigError} from '../lib/errors.js'
import type {Context} from '../output/context.js'
import {readTextFileSync} from '../output/input.js'
import {findSetting, type Key, type Layer} from './layers.js'
import type {Address} from './urls.js'

/** Obtains a value when it is first needed, and then keeps it. */
export type Lazy<T> = () => Promise<T>

export interface UrlSource {
  address: Address
  /** The layer that names the URL. Missing for the built-in URL. */
  layer?: Layer | undefined
}

interface Secret {
  isToken: boolean
  source: string
  obtain: Lazy<string>
}

/** The credentials in use, and their sources. */
export interface Choice {
  /** `guest` if no layer names a user. */
  username: {value: string; source?: string}
  /** Without it, the user is asked for the password. Only guest has a built-in one. */
  secret?: Secret
}

/**
 * Whether the credentials of a layer may be sent to a URL. If the layer names URLs, they are only for those. If it names none,
 * credentials from options and variables are for every URL, and credentials from a profile only for the built-in URL. The same
 * holds for client certificates and for `insecure`.
 */
export function serves(layer: Layer, urlSource: UrlSource): boolean {
  if (layer.values.url !== undefined) return layer === urlSource.layer
  return layer.kind !== 'profile' || urlSource.layer === undefined
}

/** Finds the credentials for each URL. Asks for each password only once. */
export class Logins {
  readonly #obtained = new Map<string | Layer, Lazy<string>>()

  /**
   * @param seconds the time limit for a command that prints a secret
   * @param isUnattended whether to use only secrets that are stored: nobody is asked, and no command runs
   */
  constructor(
    private readonly context: Context,
    private readonly seconds?: number,
    private readonly isUnattended = false,
  ) {}

  /**
   * @param serving the layers whose credentials are for this URL, the most important first
   * @returns a function that runs a command or asks the user, if necessary
   * @throws ConfigError for a user without a password, an unreadable file, and a command that must not be run
   */
  async find(serving: readonly Layer[], urlSource: UrlSource): Promise<Lazy<Login>> {
    const {username, secret} = await this.choose(serving, urlSource)
    if (secret) {
      const {isToken, source, obtain} = secret
      if (isToken) return async () => ({token: expectToken(await obtain()), source})
      return async () => ({username: username.value, password: await obtain(), source})
    }
    if (username.value === 'guest') return async () => ({username: 'guest', password: 'guest'})
    return this.#ask(username.value, urlSource)
  }

  /**
   * Chooses a user and a secret that belong together. A password counts only for the user name of its layer. A token counts only
   * if no higher layer names a user.
   *
   * @throws ConfigError for a user name with a colon, an unreadable file, and a command that must not be run
   */
  async choose(serving: readonly Layer[], urlSource: UrlSource): Promise<Choice> {
    const names = serving.map((layer) => findUsername(layer, urlSource))
    const named = names.find((name) => name !== undefined)
    const isNamedAbove = (index: number) => names.slice(0, index).some((name) => name !== undefined)
    for (const [index, layer] of serving.entries()) {
      if (names[index] !== undefined && names[index]?.value !== named?.value) continue
      const secret = await this.#findSecret(layer, urlSource)
      if (secret && !(secret.isToken && isNamedAbove(index))) {
        return {username: secret.isToken ? guest : expectUsableName(named), secret}
      }
    }
    return {username: expectUsableName(named)}
  }

  /** Asks at a terminal: once for all URLs together, except for those that name a user. */
  #ask(username: string, {address}: UrlSource): Lazy<Login> {
    const {origin} = address.url
    if (this.isUnattended || !this.context.io.canPrompt) throw missingPasswordError(username, origin)
    const obtain = this.#once(address.username === undefined ? username : `${username} at ${origin}`, async () => {
      const {promptForSecret} = await import('../output/prompt.js')
      const answer = await promptForSecret(this.context, `Password of ${username} at ${origin}: `)
      if (answer === undefined) throw missingPasswordError(username, origin)
      return answer
    })
    return async () => ({username, password: await obtain()})
  }

  async #findSecret(layer: Layer, {address, ...urlSource}: UrlSource): Promise<Secret | undefined> {
    const isOwnUrl = layer === urlSource.layer
    const {password} = address
    if (isOwnUrl && password !== undefined) {
      return {isToken: false, source: layer.source('url'), obtain: async () => password}
    }
    const keys: Key[] = ['password', 'password_file', 'password_command', 'token', 'token_command']
    const isUserNamed = isOwnUrl && address.username !== undefined
    const named = keys.filter((key) => layer.values[key] !== undefined && !(isUserNamed && key.startsWith('token')))
    if (named.length > 1) throw layer.refuse(`Only one of ${named.map(layer.source).join(' and ')} can be given.`)
    const [key] = named
    if (key === undefined) return undefined
    const isToken = key.startsWith('token')
    const source = layer.source(key)
    if (key === 'password_command' || key === 'token_command') {
      if (this.isUnattended) throw new ConfigError(`The command of ${source} is not run to complete a name.`)
      const {prepareSecretCommand} = await import('./secret_commands.js')
      return {
        isToken,
        source,
        obtain: this.#once(layer, await prepareSecretCommand(this.context, layer, key, this.seconds)),
      }
    }
    const file = findSetting([layer], 'password_file')
    const text = file ? readFirstLine(file.value, file.source) : `${layer.values[key]}`
    if (isToken) expectToken(text)
    return {isToken, source, obtain: async () => text}
  }

  #once(key: string | Layer, obtain: Lazy<string>): Lazy<string> {
    let promise: Promise<string> | undefined
    const once = this.#obtained.get(key) ?? (() => (promise ??= obtain()))
    this.#obtained.set(key, once)
    return once
  }
}

const guest: Choice['username'] = {value: 'guest'}

function findUsername(layer: Layer, {address, ...urlSource}: UrlSource): Choice['username'] | undefined {
  if (layer === urlSource.layer && address.username !== undefined)
    return {value: address.username, source: layer.source('url')}
  return findSetting([layer], 'username')
}

function expectUsableName(username = guest): Choice['username'] {
  if (username.value.includes(':')) throw new ConfigError('A user name with a colon cannot log in over HTTP.')
  return username
}

/** @throws ConfigError for a token that cannot be sent in a header */
export function expectToken(text: string): string {
  if (/^[\x21-\x7e]+$/.test(text)) return text
  throw new ConfigError('The token is empty or has invalid characters.')
}

const missingPasswordError = (username: string, origin: string) =>
  new ConfigError(
    `There is no password for the user ${JSON.stringify(username)} at ${origin}: give --password-file, RMQCTL_PASSWORD or a profile.`,
  )

function readFirstLine(file: string, source: string): string {
  let text: string
  try {
    text = readTextFileSync(file)
  } catch (error) {
    throw new ConfigError(`The file ${file} of ${source} cannot be read (${(error as NodeJS.ErrnoException).code}).`)
  }
  const line = text.split(/\r?\n/, 1)[0]
  if (!line) throw new ConfigError(`The file ${file} of ${source} has no password on its first line.`)
  return line
}
