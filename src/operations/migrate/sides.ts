import type {HttpClient} from '../../client/http/client.ts'

export type ClusterSide = 'old' | 'new'

export type ClusterClients = Record<ClusterSide, HttpClient>
