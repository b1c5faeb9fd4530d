import {ApiCommand} from '../cli/base/api.ts'
import * as session from '../client/api/session/index.ts'
import * as vhosts from '../client/api/vhosts/index.ts'
import {readExpiry} from '../client/http/auth.ts'
import {compareBytes} from '../lib/byte_order.ts'
import {formatApproximateDuration, formatDateTime} from '../lib/numbers.ts'
import {fromJson} from '../output/columns.ts'

/** The maximum number of virtual hosts that the text output names. JSON has all of them. */
const maxShownVhosts = 20

export default class Whoami extends ApiCommand<typeof Whoami> {
  static override isExtension = true
  static override summary = 'Show the broker and the user that commands use'
  static override description =
    'Show the broker and the user that commands use: its tags, the virtual hosts that it can see, the source of the credentials, and the expiry of a token'
  static override examples = ['<%= config.bin %> <%= command.id %> --profile prod']
  static override section = 'Configuration and Environment'
  static override access = 'the management tag'
  static override isForAllVhosts = true
  static override effect = 'read' as const

  protected override async work() {
    const {client, connection} = this
    // One request goes first, so that a wrong password costs one failed login.
    const user = await session.whoami(client)
    const names = (await vhosts.listNames(client)).sort(compareBytes)
    const credentials = await client.login.getCredentials()
    const expiry = readExpiry(credentials)
    const isDefault = 'username' in credentials && credentials.username === 'guest'
    const result = {
      url: client.url,
      tunnel: client.tunnel?.label ?? null,
      profile: connection.settings.profile ?? null,
      user: user.name,
      tags: session.parseTags(user.tags),
      vhosts: names,
      credentials: credentials.source ?? (isDefault ? 'built in' : 'interactive prompt'),
      token_expiry: Number.isFinite(expiry) ? new Date(expiry).toISOString() : null,
    }
    const more = names.length > maxShownVhosts ? ` and ${names.length - maxShownVhosts} more` : ''
    const lines: Array<[string, string]> = [
      ['Target', connection.name],
      ['User', result.user],
      ['Tags', result.tags.join(', ')],
      ['Virtual hosts', `${names.slice(0, maxShownVhosts).join(', ')}${more}` || 'none'],
      ['Credentials', result.credentials],
    ]
    if ('token' in credentials) lines.push(['Token expiry', describeExpiry(expiry)])
    await this.printer.printResult({
      lines: lines.map(([name, text]) => `${`${name}:`.padEnd(15)}${text}`),
      object: fromJson(result),
      rows: [Object.entries(result).map(([key, value]) => [key, [value].flat().join(', ')])],
    })
  }
}

const describeExpiry = (expiry: number) =>
  Number.isFinite(expiry)
    ? `${formatDateTime(new Date(expiry))} (in ${formatApproximateDuration(expiry - Date.now())})`
    : 'unknown'
