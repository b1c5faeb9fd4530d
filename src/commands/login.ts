import {BaseCommand} from '../cli/base/base.ts'
import {describeLogin, suggestIssuer} from '../cli/connection/identity.ts'
import {CredentialResolver} from '../config/credentials.ts'
import {SingleSignOn} from '../config/oauth/single_sign_on.ts'
import {readLayers} from '../config/sources.ts'
import {findUrls} from '../config/target.ts'
import {ConfigError, ToolError} from '../lib/errors.ts'

export default class Login extends BaseCommand<typeof Login> {
  static override isExtension = true
  static override summary = 'Log in with single sign-on'
  static override description =
    'Get OAuth 2 tokens from the oauth_issuer of the profile, and store them for its URL. You approve the login in a browser, on any device, unless oauth_client_secret is set'
  static override examples = ['<%= config.bin %> <%= command.id %> --profile prod']
  static override section = 'Configuration and Environment'
  static override guides = ['oauth2']
  static override access = 'a token with a tag scope, such as rabbitmq.tag:management'
  static override exits = {noPermission: 'The issuer or the broker refused the login'}
  static override singleClusterReason = 'each login needs its own approval'
  static override effect = 'write' as const

  #signOn!: SingleSignOn

  protected override async prepare() {
    const {flags, context} = this
    const layers = await readLayers(flags, context)
    this.#signOn = await SingleSignOn.resolve(context, layers)
    const source = this.#signOn.settings?.source
    if (source === undefined) throw await suggestIssuer(flags, context)
    for (const urlSource of findUrls(layers)) {
      const {username, secret} = await new CredentialResolver(context).select(layers, urlSource)
      if (secret?.source !== source)
        throw new ConfigError(`${secret?.source ?? username.source} takes precedence over ${source}: remove it.`)
    }
  }

  protected override banner() {
    return `Logging in with ${this.#signOn.settings?.issuer.href.replace(/\/$/, '')} ...`
  }

  protected override async work() {
    const {refreshToken} = await this.#signOn.logIn((url, code) =>
      this.io.alert(`Open ${url} in a browser, and confirm the code ${code}.`),
    )
    if (refreshToken === undefined && this.#signOn.settings?.clientSecret === undefined)
      this.warn('the login cannot be renewed, because there is no refresh token: add offline_access to oauth_scope.')
    const identity = await describeLogin(this.flags, this.context).catch((error) => {
      throw error instanceof ToolError
        ? new ToolError(`the tokens are stored, but ${error.message}`, error.exit)
        : error
    })
    await this.printer.printMessage(`Logged in to ${identity}.`)
  }
}
