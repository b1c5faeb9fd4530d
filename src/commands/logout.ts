import {BaseCommand} from '../cli/base/base.ts'
import {SingleSignOn} from '../config/oauth/single_sign_on.ts'
import {readLayers} from '../config/sources.ts'

export default class Logout extends BaseCommand<typeof Logout> {
  static override isExtension = true
  static override summary = 'Remove the tokens of a login'
  static override description =
    'Remove the tokens that login has stored for the profile, and have the issuer revoke the refresh token. A copy of the access token stays valid until it expires'
  static override examples = ['<%= config.bin %> <%= command.id %> --profile prod']
  static override section = 'Configuration and Environment'
  static override access = 'no broker'
  static override effect = 'write' as const

  protected override async work() {
    const signOn = await SingleSignOn.resolve(this.context, await readLayers(this.flags, this.context))
    await this.printer.printMessage(
      (await signOn.logOut())
        ? 'Logged out.'
        : 'There is no stored login for this broker. To select another, use --profile.',
    )
  }
}
