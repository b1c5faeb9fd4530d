/** The `message_stats` counters of `basic.get` on queues and channels. `get_empty` exists from 3.8 on. */
export type PollCounters = {
  get?: number
  get_no_ack?: number
  get_empty?: number
}

type Pollable = {vhost: string; message_stats?: PollCounters}

/** The API fields with the `basic.get` counters of a queue or a channel. */
export const pollFields = ['message_stats.get', 'message_stats.get_no_ack', 'message_stats.get_empty']

/** Returns how many `basic.get` requests a queue has received, or a channel has sent, since its statistics began. */
export const countPolls = ({message_stats: stats = {}}: Pollable): number =>
  (stats.get ?? 0) + (stats.get_no_ack ?? 0) + (stats.get_empty ?? 0)

/**
 * Returns the open channels that may poll a queue with `basic.get`. Such workers are not consumers. With the default
 * `rates_mode`, the broker reports that a queue is polled and that a channel polls, but not which channel polls which
 * queue, so the result for a polled queue is every polling channel of its virtual host.
 *
 * @see https://www.rabbitmq.com/docs/consumers#polling
 */
export const findPollingChannels = <T extends Pollable>(queue: Pollable, channels: readonly T[]): T[] =>
  countPolls(queue) === 0 ? [] : channels.filter((channel) => channel.vhost === queue.vhost && countPolls(channel) > 0)
