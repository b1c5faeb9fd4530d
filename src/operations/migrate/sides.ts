import type {HttpClient} from '../../client/http/client.js'

/** One of the two clusters of a blue-green migration: the one being left (`old`), or the one that replaces it (`new`). */
export type ClusterSide = 'old' | 'new'

export type ClusterClients = Record<ClusterSide, HttpClient>
