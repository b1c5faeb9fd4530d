import * as Args from '@oclif/core/args'
import {signingKeysReason, ViaCommand} from '../cli/base/via.ts'
import {assertSigningKey, signingKeyFlags} from '../cli/flags/signing_keys.ts'

export default class AddSigningKey extends ViaCommand<typeof AddSigningKey> {
  static override summary = 'Add a signing key for OAuth 2 tokens'
  static override usage = 'add_signing_key <name> [--json=<json_key>] [--pem=<public_key>] [--pem-file=<pem_file>]'
  static override examples = ['<%= config.bin %> <%= command.id %> key-1 --pem-file /etc/rabbitmq/key-1.pem']
  static override section = 'Auth Backend Oauth2 plugin'
  static override guides = ['oauth2']
  static override viaReason = signingKeysReason
  static override args = {name: Args.string({required: true, description: 'Identifier of the key'})}
  static override flags = signingKeyFlags

  protected override validate() {
    assertSigningKey(this.flags)
  }
}
