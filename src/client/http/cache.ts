import type {HttpClient} from './client.js'

/** Caches the result of `load` for each client, whatever its guards are. A failure is not cached. */
export function cachePerClient<T>(load: (client: HttpClient) => Promise<T>): (client: HttpClient) => Promise<T> {
  const cache = new WeakMap<HttpClient, Promise<T>>()
  return (client) => {
    const result = cache.getOrInsertComputed(client.unguarded, () => load(client))
    result.catch(() => cache.delete(client.unguarded))
    return result
  }
}
