import type {JsonObject} from '../lib/json.ts'

export interface Exchange {
  /** The name, which is empty for the default exchange. */
  name: string
  type: string
  durable: boolean
  auto_delete: boolean
  internal: boolean
  arguments: JsonObject
  policy?: string | null
  message_stats?: {publish_in?: number; publish_in_details?: {samples?: {sample: number; timestamp: number}[]}}
}

export const exchangeFlags = ['durable', 'auto_delete', 'internal']

export type Binding = {
  /** The name of the source exchange, which is empty for the default exchange. */
  source: string
  destination: string
  destination_type: 'queue' | 'exchange'
  routing_key: string
  arguments: JsonObject
  /** Distinguishes bindings between the same source and destination. */
  properties_key: string
}

/** Returns a map key that distinguishes objects of the same name in different virtual hosts. */
export const keyOf = ({vhost, name}: {vhost: string; name: string}) => JSON.stringify([vhost, name])
