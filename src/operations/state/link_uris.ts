import {listUris, parseUri} from '../../lib/amqp_uri.ts'
import {ToolError} from '../../lib/errors.ts'
import {isObject, type Json, type JsonObject} from '../../lib/json.ts'

const isLink = ({component}: JsonObject) => /^(?:shovel$|federation-)/.test(String(component))

/**
 * Checks that the URIs of a shovel or federation upstream are valid, and that the local ones lead to `vhost`. A local
 * URI such as `amqp:///other` needs no credentials, so the author of a definitions file could use it to gain the
 * importing user's access.
 *
 * @returns the problem, such as `its src-uri is not a valid AMQP URI`, or `undefined`. It never quotes the URI.
 */
export function describeForeignUri(parameter: JsonObject, vhost: string): string | undefined {
  if (!isLink(parameter)) return undefined
  const {component, value} = parameter
  for (const {field, uri} of listUris(value)) {
    const location = parseUri(uri)
    if (!location) return `its ${field} is not a valid AMQP URI`
    const protocol = (isObject(value) ? value[field.replace('uri', 'protocol')] : undefined) ?? 'amqp091'
    // The protocol `local` stays within the cluster, whatever the host.
    const isLocal = location.address === '' || (protocol !== 'amqp091' && protocol !== 'amqp10')
    // Without a path, an upstream is in the virtual host of the federated object.
    const isOwn = location.vhost === vhost || (component !== 'shovel' && /^amqps?:\/\/[^/]*$/.test(uri))
    if (isLocal && !isOwn) return `its ${field} leads to another virtual host of this cluster`
  }
  return undefined
}

/**
 * Returns the problem if a shovel is copied from the virtual host `original` to `vhost`, but a URI still names `original`. The
 * copy would take or duplicate the messages of the original. Any host counts, because a cluster can have many names.
 */
export function describeStaleUri(
  {component, value}: JsonObject,
  vhost: string,
  original: Json | undefined,
): string | undefined {
  const isCopy = component === 'shovel' && original !== undefined && original !== vhost
  const stale = isCopy && listUris(value).find(({uri}) => parseUri(uri)?.vhost === original)
  if (!stale) return undefined
  return `its ${stale.field} would still use vhost ${JSON.stringify(original)}: change its URIs, or remove it from the file`
}

/**
 * Throws ToolError (65) if `describeStaleUri` or `describeForeignUri` finds a problem in a parameter to be imported into `vhost`.
 *
 * @param original the `original_vhost_name` of the definitions
 */
export function assertNoForeignUri(parameters: readonly JsonObject[], vhost: string, original: Json | undefined): void {
  for (const parameter of parameters) {
    const reason = describeStaleUri(parameter, vhost, original) ?? describeForeignUri(parameter, vhost)
    if (reason)
      throw new ToolError(`--vhost does not allow parameter ${JSON.stringify(parameter.name)}: ${reason}.`, 'dataError')
  }
}

/**
 * Returns an error clause if a link's URI has an `@` after its host part. rmqctl redacts everything before the last
 * `@`, so it would show the local URI `amqp:///a?@host/b` as `amqp://****@host/b`.
 */
export function describeMisleadingUri(parameter: JsonObject): string | undefined {
  const misleading =
    isLink(parameter) && listUris(parameter.value).find(({uri}) => /^[^/]*\/\/[^/?#]*[/?#].*@/s.test(uri))
  if (!misleading) return undefined
  return `the ${misleading.field} is ambiguous: percent-encode /, ? and # in the credentials, and @ after the host`
}

/** Whether a link has a URI that needs the tag of `Requirements.usesLocalUris`. */
export const hasLocalUri = (parameter: JsonObject): boolean =>
  isLink(parameter) &&
  listUris(parameter.value).some(({uri}) => parseUri(uri)?.address === '' && !/^[^/]*\/\/[^/]*:[^/]+@/.test(uri))
