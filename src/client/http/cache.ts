import type {HttpClient} from './client.js'

/** The results of `cachePerClient`, by the function that has loaded them. */
export type Facts = Map<object, Promise<unknown>>

/** Caches the result of `load` for the clients that share `HttpClient.facts`. A failure is not cached. */
export function cachePerClient<T>(load: (client: HttpClient) => Promise<T>): (client: HttpClient) => Promise<T> {
  return (client) => {
    const result = client.facts.getOrInsertComputed(load, () => load(client)) as Promise<T>
    result.catch(() => client.facts.delete(load))
    return result
  }
}
