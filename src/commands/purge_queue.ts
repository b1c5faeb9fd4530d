import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {RemovalCommand} from '../cli/base/removal.ts'
import {bulkFlags, bulkVhostsFlag, extensionFlags, ifExistsFlag, timeout, vhost} from '../cli/parser/flags.ts'
import {createQueueTargets, suggestQueue} from '../cli/removal/queue_targets.ts'
import {queueColumns} from '../cli/views/queues.ts'
import * as queues from '../client/api/queues/index.ts'
import {QueueNotFound} from '../client/broker_errors.ts'
import {ToolError} from '../lib/errors.ts'
import {isAvailable, QueueUnavailable} from '../model/queue_counts.ts'

export default class PurgeQueue extends RemovalCommand<typeof PurgeQueue, queues.Queue> {
  static override summary = 'Delete all ready messages from a queue'
  static override usage = 'purge_queue <queue>'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders billing.invoices']
  static override section = 'Queues'
  static override guides = ['queues']
  static override access = 'the management tag and permission to read the queue'
  static override verifyWith = 'list_queues'
  static override args = {queue: Args.string({required: true, description: 'Name of the queue to purge'})}
  static override flags = {
    ...vhost,
    ...timeout,
    ...ifExistsFlag,
    ...bulkFlags,
    ...bulkVhostsFlag,
    ...extensionFlags({
      'allow-data-loss': Flags.boolean({
        summary: 'With --where: accept counts that may be stale, such as those of a busy quorum queue',
      }),
    }),
  }
  static override columns = queueColumns
  static override defaultColumns = ['name', 'messages']
  static override wording = {one: 'queue', many: 'queues', verb: 'purge', done: 'purged'}

  protected override banner() {
    return `Purging queue '${this.args.queue}' in vhost '${this.flags.vhost}' ...`
  }

  protected get targets() {
    const {flags, selection} = this
    return createQueueTargets(this.client, flags, selection, async (queue, client) => {
      const {vhost, name, type} = queue
      // The broker would not respond until a killed node is back (4.0.5, 4.2.5).
      if (!isAvailable(queue)) throw new QueueUnavailable(queue)
      if (type === 'stream') throw new ToolError('a stream cannot be purged', 'unavailable')
      await queues.purge(client, vhost, name)
    })
  }

  protected override async perform() {
    const {client, flags, args} = this
    await queues.purge(client, flags.vhost, args.queue).catch(async (error) => {
      if (error instanceof QueueNotFound && !flags['if-exists'])
        await suggestQueue(client, this.io, flags.vhost, args.queue)
      return queues.translateNotFound(client)(error)
    })
  }
}
