import {isObject, type Json, type JsonObject} from '../../../lib/json.js'
import {supports} from '../../../model/capabilities.js'

/** Returns a copy of a definitions export with version-specific quirks corrected. */
export function normalizeExport(document: JsonObject): JsonObject {
  const hasMd5Hashes = supports(String(document.rabbit_version), 'md5Exports')
  const normalizers: Partial<Record<string, (item: JsonObject) => JsonObject>> = {
    // Up to 3.5, RabbitMQ supported only MD5 hashes, and exports do not name the algorithm.
    users: (user) => (hasMd5Hashes ? {hashing_algorithm: 'rabbit_password_hashing_md5', ...user} : user),
    // RabbitMQ 3.10 exports the string `undefined` if the exchange was imported without this field.
    exchanges: (exchange) => (exchange.auto_delete === 'undefined' ? {...exchange, auto_delete: false} : exchange),
  }
  const entries = Object.entries(document).map(([name, items]): [string, Json] => {
    const normalize = normalizers[name]
    if (!normalize || !Array.isArray(items)) return [name, items]
    return [name, items.map((item) => (isObject(item) ? normalize(item) : item))]
  })
  return Object.fromEntries(entries)
}
