import type {HttpClient} from './client.ts'

/** Caches the result of `load` with `HttpClient.recall`. */
export function cachePerClient<T>(load: (client: HttpClient) => Promise<T>): (client: HttpClient) => Promise<T> {
  return (client) => client.recall(load, () => load(client))
}
