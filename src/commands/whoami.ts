import {ApiCommand} from '../cli/base/api.js'
import {findPermittedVhosts} from '../client/api/session/access.js'
import * as session from '../client/api/session/index.js'
import * as vhosts from '../client/api/vhosts/index.js'
import {readExpiry} from '../client/http/auth.js'
import {compareBytes} from '../lib/byte_order.js'
import {ignoreError, ToolError} from '../lib/errors.js'
import {formatApproximateDuration, formatDateTime} from '../lib/numbers.js'
import {formatList} from '../lib/text.js'
import {fromJson} from '../output/columns.js'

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
      tunnel: client.tunnel?.label ?? '',
      profile: connection.settings.profile ?? '',
      user: user.name,
      tags: session.parseTags(user.tags),
      vhosts: names,
      credentials: credentials.source ?? (isDefault ? 'built in' : 'interactive prompt'),
      token_expiry: Number.isFinite(expiry) ? new Date(expiry).toISOString() : '',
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
    const limitation = await this.#findLimitation(names)
    if (limitation) this.io.warn(`Note: user '${user.name}' can see all virtual hosts, but ${limitation}.`)
  }

  /**
   * Returns a clause such as `has no permissions in 'b'` about the user's access to the virtual hosts in `names`.
   * Returns `undefined` if the user is known to have permissions in all of them.
   */
  async #findLimitation(names: string[]): Promise<string | undefined> {
    const permitted = await findPermittedVhosts(this.client, names).catch(ignoreError(ToolError))
    if (!permitted) return 'its permissions in them are unknown'
    if (names.every((name) => permitted.has(name))) return undefined
    // A virtual host that has been deleted meanwhile has no permissions either.
    const remaining = new Set((await vhosts.listNames(this.client).catch(ignoreError(ToolError))) ?? names)
    return describeLimitedAccess(
      names.filter((name) => remaining.has(name)),
      permitted,
    )
  }
}

/**
 * Returns a clause such as `has permissions only in 'a'` or `has no permissions in 'b'`, whichever names fewer virtual
 * hosts. Returns `undefined` if the user has permissions in all of `names`.
 */
function describeLimitedAccess(names: string[], permitted: Set<string>): string | undefined {
  const quote = (name: string) => `'${name}'`
  const granted = names.filter((name) => permitted.has(name)).map(quote)
  const denied = names.filter((name) => !permitted.has(name)).map(quote)
  if (denied.length === 0) return undefined
  if (granted.length === 0) return 'has no permissions in any of them'
  return granted.length < denied.length
    ? `has permissions only in ${formatList(granted, maxShownVhosts)}`
    : `has no permissions in ${formatList(denied, maxShownVhosts)}`
}

const describeExpiry = (expiry: number) =>
  Number.isFinite(expiry)
    ? `${formatDateTime(new Date(expiry))} (in ${formatApproximateDuration(expiry - Date.now())})`
    : 'unknown'
