import {validateToken} from '../../client/http/auth.ts'
import {Login, toMarginMs} from '../../client/http/login.ts'
import {isLoopback} from '../../client/http/options.ts'
import {LoginRefused} from '../../lib/errors.ts'
import {shellJoin} from '../../lib/shell_quote.ts'
import type {Context} from '../../output/context.ts'
import {findSetting, type SettingsLayer} from '../layers.ts'
import {findUrls} from '../target.ts'
import type {Issuer, TokenResponse} from './issuer.ts'
import {findOAuthSettings, type OAuthSettings} from './settings.ts'
import {type StoredLogin, TokenFile} from './token_file.ts'

/**
 * Gets, stores and renews the OAuth 2 tokens for one cluster. Its methods throw LoginRefused (77) if the issuer refuses,
 * ToolError (69 or 75) if it is unavailable, and ConfigError (78) for wrong settings or an unusable token file.
 */
export class SingleSignOn {
  readonly file: TokenFile
  /** The OAuth settings, or `undefined` if no issuer is set. Without them, only `logOut` works. */
  readonly settings: OAuthSettings | undefined
  readonly #context: Context
  readonly #layers: readonly SettingsLayer[]
  readonly #binding: string
  /** The advice in errors about a missing or expired token. It ends in a command. */
  readonly #advice: string
  #issuer: Issuer | undefined

  private constructor(context: Context, layers: readonly SettingsLayer[], address: readonly unknown[]) {
    this.#context = context
    this.#layers = layers
    this.settings = findOAuthSettings(layers)
    const {file, profile} = findUrls(layers)[0]?.layer ?? {}
    this.file = new TokenFile(context, profile === undefined ? address : [file, profile])
    this.#binding = JSON.stringify([address, this.settings?.issuer, this.settings?.clientId])
    this.#advice = `to log in, run: ${shellJoin(['rmqctl', ...(profile === undefined ? [] : ['--profile', profile]), 'login'])}`
  }

  static async resolve(context: Context, layers: readonly SettingsLayer[]): Promise<SingleSignOn> {
    const urls = findUrls(layers).map(({address}) => address.url)
    const address: unknown[] = urls.map(({href}) => href).sort()
    // These URLs are relative to the far end of the tunnel.
    if (urls.some(({hostname}) => isLoopback(hostname)))
      address.push(findSetting(layers, 'ssh')?.value, findSetting(layers, 'proxy')?.value.replace(/^.*@/, ''))
    const kubernetes = findSetting(layers, 'kubernetes')
    if (kubernetes) {
      const {KubernetesCluster} = await import('../tunnels/kubernetes.ts')
      address.push(kubernetes.value, (await KubernetesCluster.resolve(context, layers)).contextName)
    }
    return new SingleSignOn(context, layers, address)
  }

  /** Gets and stores new tokens. Without a client secret, `onCode` shows the device flow's URL and code. */
  async logIn(onCode: (url: string, code: string) => void): Promise<StoredLogin> {
    const issuer = await this.#getIssuer()
    const response = await (this.#hasSecret ? issuer.authorizeClient() : issuer.authorizeDevice(onCode))
    return this.file.update(async () => this.#toStoredLogin(response))
  }

  /** Removes the tokens, and returns whether there were any. A failed revocation causes only a warning. */
  async logOut(): Promise<boolean> {
    const stored = await this.file.remove()
    if (stored?.refreshToken === undefined) return stored !== undefined
    const warn = (reason: string) => this.#context.io.warn(`Warning: the refresh token was not revoked: ${reason}`)
    // The token must not be sent to another issuer.
    if (stored.binding !== this.#binding) warn('the profile has changed since the login.')
    else await (await this.#getIssuer()).revoke(stored.refreshToken).catch(({message}) => warn(message))
    return true
  }

  /**
   * Creates the Login that supplies the client with access tokens.
   *
   * @param isUnattended whether to use the stored token without renewing it. An interrupted renewal could use up the refresh
   *   token without storing the new one.
   */
  async createLogin(isUnattended: boolean): Promise<Login> {
    const stored = this.#select(await this.file.read())
    const isRenewable = !isUnattended && (this.#hasSecret || stored?.refreshToken !== undefined)
    const source = stored ? `the login stored in ${this.file.path}` : `${this.settings?.source}`
    let token: string | undefined
    return new Login(async () => {
      token = (isRenewable ? await this.#renew(token) : this.#require(stored)).accessToken
      return {token, source, renewal: this.#advice}
    }, isRenewable)
  }

  /** @param usedToken an access token to replace even if its renewal is not yet due */
  async #renew(usedToken: string | undefined): Promise<StoredLogin> {
    const isFresh = (login: StoredLogin) => login.accessToken !== usedToken && Date.now() < login.renewAt
    const stored = this.#select(await this.file.read())
    if (stored && isFresh(stored)) return stored
    const issuer = await this.#getIssuer()
    if (!stored && this.#hasSecret) return this.#toStoredLogin(await issuer.authorizeClient())
    return this.file.update(async (current) => {
      const login = this.#require(this.#select(current))
      if (isFresh(login)) return login
      if (login.refreshToken === undefined) return this.#toStoredLogin(await issuer.authorizeClient())
      const response = await issuer.refresh(login.refreshToken).catch((error) => {
        throw error instanceof LoginRefused ? new LoginRefused({summary: error.summary, detail: this.#advice}) : error
      })
      return this.#toStoredLogin({refresh_token: login.refreshToken, ...response})
    })
  }

  get #hasSecret(): boolean {
    return this.settings?.clientSecret !== undefined
  }

  #select(stored: StoredLogin | undefined): StoredLogin | undefined {
    return stored?.binding === this.#binding ? stored : undefined
  }

  #require(stored: StoredLogin | undefined): StoredLogin {
    if (stored) return stored
    throw new LoginRefused({summary: 'You are not logged in to this broker', detail: this.#advice})
  }

  #toStoredLogin({access_token, refresh_token, expires_in: seconds = 3600}: TokenResponse): StoredLogin {
    const renewAt = Date.now() + seconds * 1000 - toMarginMs(seconds * 1000)
    return {
      binding: this.#binding,
      accessToken: validateToken(access_token, 'the issuer'),
      refreshToken: refresh_token,
      renewAt,
    }
  }

  async #getIssuer(): Promise<Issuer> {
    this.#issuer ??= new (await import('./issuer.ts')).Issuer(
      this.#context,
      this.#layers,
      this.settings as OAuthSettings,
    )
    return this.#issuer
  }
}
