import type {Consumer} from '../../client/api/consumers.js'
import {amqpTable} from '../../lib/erlang/term.js'
import {type Columns, column, displayAs, extension, fields, fromAtoms, paths, pidColumn} from '../../output/columns.js'

/** In the same order as in rabbitmqctl. */
export const consumerColumns = {
  queue_name: column<Consumer>(['queue.name'], ({queue}) => queue.name),
  channel_pid: pidColumn<Consumer>(['channel_details.node'], ({channel_details: channel}) => channel.node),
  ...fields<Consumer>()('consumer_tag', 'ack_required', 'prefetch_count', 'active'),
  ...fields<Consumer>(fromAtoms)('activity_status'),
  arguments: column<Consumer>(['arguments'], (consumer) => amqpTable(consumer.arguments)),
  ...extension(fields<Consumer>()('exclusive')),
  ...extension(paths('channel_details.name', 'channel_details.connection_name', 'channel_details.user')),
  // The client side of the connection name, such as `10.0.0.5:50123`.
  ...extension(
    displayAs('exact', {
      client_address: column<Consumer>(
        ['channel_details.connection_name'],
        ({channel_details: {connection_name: name}}) => name?.split(' -> ', 1)[0] ?? null,
      ),
    }),
  ),
  ...extension(fields<Consumer>()('user_provided_name')),
} satisfies Columns<Consumer>
