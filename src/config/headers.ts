import type {SourcedValue} from './layers.ts'

/** The headers that rmqctl sets itself, and hop-by-hop ones. */
const reservedNames =
  /^(authorization|host|accept(-encoding)?|content-.*|connection|keep-alive|te|transfer-encoding|upgrade|expect)$/

/**
 * Parses lines such as `X-Api-Key: value` (RFC 9110, section 5). Their values may be secrets, so no message quotes them.
 *
 * @returns the values by lowercase name
 * @throws UsageError (64) or ConfigError (78) if a line is malformed, or a name is reserved or repeated
 */
export function parseHeaders({value: lines, source, layer}: SourcedValue<readonly string[]>): Record<string, string> {
  const headers = new Map<string, string>()
  for (const line of lines) {
    const [, name, value] = /^([\w!#$%&'*+.^`|~-]+):[ \t]*([!-~][\t -~]*)$/.exec(line) ?? []
    if (!name || !value) throw layer.createError(`${source} must be 'NAME: VALUE', in ASCII and with a value.`)
    const key = name.toLowerCase()
    if (reservedNames.test(key)) {
      const advice = key === 'authorization' ? ': use --token for a bearer token' : ''
      throw layer.createError(`${source} cannot set the header ${name}, which rmqctl manages${advice}.`)
    }
    if (headers.has(key)) throw layer.createError(`${source} sets the header ${name} twice.`)
    headers.set(key, value.trimEnd())
  }
  return Object.fromEntries(headers)
}
