import {parseUri} from '../../client/api/shovels.js'
import {ToolError} from '../../lib/errors.js'
import {shellQuote} from '../../lib/shell_quote.js'
import {interpolate} from '../definitions/load/interpolation.js'

/**
 * Resolves `${env:NAME}` and `${file:PATH}` in the values of a flag, as in definitions files. A file or a variable may
 * have one URI per line.
 *
 * @returns a single URI as a string, and several as a list
 * @throws ToolError (65) for an unresolved reference or a malformed URI, which is not quoted
 */
export function resolveUris(env: NodeJS.ProcessEnv, flag: string, values: readonly string[]): string | string[] {
  const {value, unresolved} = interpolate(env, values, '.', () => true, undefined)
  if (unresolved[0]) throw new ToolError(`--${flag}: ${unresolved[0].message}.`, 'dataError')
  const uris = (value as string[]).flatMap((text) => text.trim().split(/\s*\n\s*/))
  if (uris.some((uri) => !parseUri(uri) || /%(?![\da-f]{2})/i.test(uri)))
    throw new ToolError(
      `--${flag} must be an AMQP URI such as amqps://host:5671/vhost, with special characters in the user, password and virtual host percent-encoded. To read it from a file or a variable, write ${shellQuote(`\${file:PATH}`)} or ${shellQuote(`\${env:NAME}`)}.`,
      'dataError',
    )
  return uris.length === 1 ? (uris[0] as string) : uris
}
