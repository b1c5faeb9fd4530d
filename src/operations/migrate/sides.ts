import type {HttpClient} from '../../client/http/client.js'

/** One of the two clusters. A queue has its consumers on its active cluster, to which its messages are moved. */
export type ClusterSide = 'old' | 'new'

export type ClusterClients = Record<ClusterSide, HttpClient>
