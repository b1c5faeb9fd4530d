import type {HttpClient} from '../../client/http/client.js'

/** The cluster on which a queue has its consumers, and to which its messages are moved. */
export type HomeCluster = 'old' | 'new'

export type ClusterClients = Record<HomeCluster, HttpClient>
