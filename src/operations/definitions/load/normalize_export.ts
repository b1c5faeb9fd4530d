import {isObject, type Json, type JsonObject} from '../../../lib/json.js'

/** An export without the oddities of some releases. */
export function withoutOddities(document: JsonObject): JsonObject {
  const hasOldHashes = /^3\.[0-5]\b/.test(String(document.rabbit_version))
  const repairs: Partial<Record<string, (item: JsonObject) => JsonObject>> = {
    // Up to 3.5 RabbitMQ knew only one kind of hash, and exports do not name it.
    users: (user) => (hasOldHashes ? {hashing_algorithm: 'rabbit_password_hashing_md5', ...user} : user),
    // 3.10 exports `undefined` if it has imported the exchange without this member.
    exchanges: (exchange) => (exchange.auto_delete === 'undefined' ? {...exchange, auto_delete: false} : exchange),
  }
  const repaired = Object.entries(document).map(([name, items]): [string, Json] => {
    const repair = repairs[name]
    if (!repair || !Array.isArray(items)) return [name, items]
    return [name, items.map((item) => (isObject(item) ? repair(item) : item))]
  })
  return Object.fromEntries(repaired)
}
