import type {Case} from '../compatibility/cases.ts'

const tenLines = {
  permissions: [{vhost: '{vhost}', user: 'worker', configure: '', write: '^events$', read: '^new$'}],
  exchanges: [{vhost: '{vhost}', name: 'news', type: 'topic'}],
  queues: [{vhost: '{vhost}', name: 'new'}],
  bindings: [{vhost: '{vhost}', source: 'news', destination: 'new', destination_type: 'queue', routing_key: '#'}],
}

const newShovel = {
  parameters: [
    {
      component: 'shovel',
      name: 'carry',
      value: {
        'src-uri': 'amqp:///{vhost}',
        'src-queue': 'source',
        'dest-uri': 'amqp:///{vhost}',
        'dest-queue': 'target',
      },
    },
  ],
}

/** Cases whose cost differs from those in test/compatibility/cases.ts, by command ID. */
export const scaleCases: Record<string, Case[]> = {
  apply: [
    {args: '{file} -p {vhost}', file: tenLines},
    {args: '{file} -p {vhost} --allow-data-loss', file: newShovel},
  ],
  describe_queue: [{args: 'ordres', exitCode: 65}],
  'diagnostics:check_port_listener': [{args: '1', exitCode: 69}],
  diff: [{args: '{file} -p {vhost}', file: tenLines}],
  doctor: [{args: '-p shop'}],
  dump: [{label: 'cluster', isGlobal: true}],
  export_definitions: [{label: 'cluster', args: '-', isGlobal: true}],
  get_messages: [{args: 'suorce', exitCode: 65}],
  list_channels: [{args: '-p shop'}],
  list_connections: [{args: '-p shop'}],
  trace_tail: [{args: '--exchange amq.fanout --timeout 1'}],
}
