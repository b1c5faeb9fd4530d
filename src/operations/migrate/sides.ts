import type {HttpClient} from '../../client/http/client.js'

export type ClusterSide = 'old' | 'new'

export type ClusterClients = Record<ClusterSide, HttpClient>
