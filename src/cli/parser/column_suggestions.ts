import {findClosestMatch} from '../../lib/suggestion.ts'

/** Other names for each column, from the management UI, the API, `top` and other lists. The first that fits wins. */
const foreignNames: Record<string, string> = {
  messages: 'total count depth length size backlog msgs message_count',
  messages_ready: 'ready',
  messages_unacknowledged: 'unacked unack unacknowledged messages_unacked',
  message_bytes: 'bytes',
  messages_ram: 'in_memory',
  messages_persistent: 'persistent',
  'message_stats.publish_details.rate': 'incoming in in_s rate publish publish_rate',
  'message_stats.deliver_get_details.rate': 'outgoing out out_s deliver deliver_get deliver_rate',
  'message_stats.ack_details.rate': 'ack ack_rate',
  'message_stats.redeliver_details.rate': 'redelivered redeliver_rate',
  'recv_oct_details.rate': 'from_client in_s',
  'send_oct_details.rate': 'to_client out_s',
  consumers: 'cons consumer_count',
  consumer_count: 'consumers',
  arguments: 'args features',
  durable: 'durability',
  state: 'status running',
  type: 'kind queue_type',
  vhost: 'virtual_host name',
  user: 'username user_name name',
  user_provided_name: 'client client_name connection_name',
  peer_host: 'ip address client_ip',
  ssl: 'tls ssl_tls',
  timeout: 'heartbeat',
  confirm: 'mode',
  queue_name: 'queue name',
  channel_pid: 'channel',
  source_name: 'source from exchange',
  destination_name: 'destination to queue',
  destination_kind: 'destination_type',
  desc: 'description',
  name: 'queue queue_name exchange policy node connection channel',
}

export function suggestColumn(unknownName: string, columns: readonly string[]): string | undefined {
  const name = unknownName.toLowerCase().replaceAll(/[\s/-]+/g, '_')
  if (columns.includes(name)) return name
  for (const [column, names] of Object.entries(foreignNames))
    if (columns.includes(column) && names.split(' ').includes(name)) return column
  const withWord = columns.filter((column) => `_${column.replaceAll('.', '_')}_`.includes(`_${name}_`))
  return withWord.length === 1 ? withWord[0] : findClosestMatch(name, columns)
}
