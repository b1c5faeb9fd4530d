import {unescape as percentDecode} from 'node:querystring'
import {isObject, type Json} from './json.ts'

/**
 * `URL` cannot be used, because it rejects a user without a host.
 *
 * @see https://www.rabbitmq.com/docs/uri-spec
 */
const uriPattern =
  /^amqps?:\/\/(?:(?<user>[^\s/?#@:]*)(?::[^\s/?#@:]*)?@)?(?<address>(?:\[[\da-f:.]+\]|[\w.%-]*)(?::\d+)?)(?:\/(?<vhost>[^\s/?#]*))?(?:\?[^\s#]*)?$/i

/**
 * Splits an AMQP URI into its user, its virtual host and its `address` (host and port), or returns `undefined` if it is
 * malformed. The address is empty for a direct connection within the cluster, as in `amqp:///orders`.
 */
export function parseUri(uri: string): {user: string | undefined; address: string; vhost: string} | undefined {
  const {user, address, vhost = '/'} = uriPattern.exec(uri)?.groups ?? {}
  return address === undefined ? undefined : {user: user && percentDecode(user), address, vhost: percentDecode(vhost)}
}

/** Lists the URIs in the value of a runtime parameter. Each member of an upstream set may have its own. */
export function listUris(value: Json | undefined, field = ''): {field: string; uri: string}[] {
  if (Array.isArray(value)) return value.flatMap((each) => listUris(each, field))
  if (isObject(value)) return Object.entries(value).flatMap(([name, each]) => listUris(each, name))
  return /^(?:src-|dest-)?uri$/.test(field) ? [{field, uri: String(value)}] : []
}
