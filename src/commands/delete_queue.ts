import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {toDeletionError} from '../cli/base/error_texts.js'
import {createQueueTargets} from '../cli/base/queue_targets.js'
import {RemovalCommand} from '../cli/base/removal.js'
import {RemovalSkipped} from '../cli/base/revalidate_removal.js'
import {bulkFlags, extensionFlags, ifExistsFlag, timeout, vhost} from '../cli/parser/flags.js'
import {requiresZero} from '../cli/views/conditions.js'
import {queueColumns} from '../cli/views/queues.js'
import {AmqpError, QueueNotFound} from '../client/api/broker_errors.js'
import {QueueUnavailable} from '../client/api/queue_counts.js'
import * as queues from '../client/api/queues.js'
import {HttpError, UsageError} from '../lib/errors.js'

const conditionLabels = {'if-empty': 'if queue is empty', 'if-unused': 'if queue is unused'}

export default class DeleteQueue extends RemovalCommand<typeof DeleteQueue, queues.Queue> {
  static override summary = 'Delete a queue'
  static override usage = 'delete_queue [--vhost <vhost>] <queue_name> [--if-empty|-e] [--if-unused|-u] [--force]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders --if-empty --if-unused billing.old']
  static override section = 'Queues'
  static override guides = ['queues']
  static override access = 'the management tag and permission to configure the queue'
  static override verifyWith = 'list_queues'
  static override args = {queue_name: Args.string({required: true, description: 'Name of the queue to delete'})}
  static override flags = {
    ...vhost,
    'if-empty': Flags.boolean({char: 'e', summary: 'Delete the queue only if it has no messages ready for delivery'}),
    'if-unused': Flags.boolean({char: 'u', summary: 'Delete the queue only if it has no consumers'}),
    force: Flags.boolean({summary: 'Delete it even if it is protected; needs --via'}),
    ...timeout,
    ...ifExistsFlag,
    ...bulkFlags,
    ...extensionFlags({
      'allow-data-loss': Flags.boolean({
        summary: 'Delete even if a condition cannot be verified because a count is unknown or stale',
      }),
    }),
  }
  static override columns = queueColumns
  static override defaultColumns = ['name', 'messages']
  static override wording = {one: 'queue', many: 'queues', verb: 'delete', done: 'deleted'}

  protected override impliedConditions() {
    return this.conditions.map((condition) => ({'if-empty': 'messages=0', 'if-unused': 'consumers=0'})[condition])
  }

  protected override validate() {
    if (this.selection && this.flags.force) throw new UsageError('--force applies to a single queue: specify its name')
    if (this.args.queue_name === '') throw UsageError.badArgument('queue name cannot be an empty string')
  }

  protected override banner() {
    const conditions = this.conditions.map((condition) => conditionLabels[condition]).join(' and ')
    return `Deleting queue '${this.args.queue_name}' on vhost '${this.flags.vhost}' ${conditions && `${conditions} `}...`
  }

  protected override async perform() {
    const {vhost, force} = this.flags
    if (force) await this.preferVia('cannot force a deletion')
    try {
      const ready = await queues.countReady(this.client, vhost, this.args.queue_name)
      await this.removeNamed()
      return `Queue was successfully deleted${ready === undefined ? '' : ` with ${ready} ready messages`}`
    } catch (error) {
      if (force && HttpError.is(error, 400, 401, 403))
        this.io.error('Note: the management API cannot force a deletion: set --via to do so.')
      throw await toDeletionError(this.client, error)
    }
  }

  private async removeNamed() {
    const remove = (conditions: queues.DeleteCondition[]) =>
      queues.remove(this.client, this.flags.vhost, this.args.queue_name, conditions)
    await remove(this.conditions).catch(async (error) => {
      // 3.10.8 responds with 404 for a queue whose node is down, and keeps it.
      if (error instanceof QueueNotFound && this.flags['if-exists'])
        throw await queues.explainNotFound(this.client, this.flags.vhost, this.args.queue_name)
      // Only the refusals of rmqctl are overridden, not that of the broker for a quorum queue.
      const isUnchecked =
        error instanceof QueueUnavailable || (error instanceof AmqpError && error.subject.endsWith('by streams'))
      if (!isUnchecked || !this.flags['allow-data-loss']) throw error
      return remove([])
    })
  }

  protected get targets() {
    const {client, flags, selection} = this
    const requiresZeroIn = (columns: RegExp) =>
      selection?.conditions.some((condition) => columns.test(condition.column) && requiresZero(condition))
    const checks: queues.DeleteCondition[] = [
      ...(requiresZeroIn(/^messages(_ready)?$/) ? ['if-empty' as const] : []),
      ...(requiresZeroIn(/^consumers$/) ? ['if-unused' as const] : []),
    ]
    return {
      ...createQueueTargets(client, flags, selection),
      remove: (queue: queues.Queue) => this.removeSelected(queue, queue.type === 'classic' ? checks : []),
    }
  }

  private async removeSelected({name}: queues.Queue, checks: queues.DeleteCondition[]) {
    await queues.remove(this.client, this.flags.vhost, name, checks).catch(async (error) => {
      // 3.10.8 responds with 404 for a queue whose node is down, and keeps it.
      if (error instanceof QueueNotFound) throw await queues.explainNotFound(this.client, this.flags.vhost, name)
      if (!(error instanceof AmqpError) || error.code !== 'precondition_failed') throw error
      throw new RemovalSkipped(error.subject.endsWith('in use') ? 'it now has a consumer' : 'it now has messages')
    })
  }

  private get conditions() {
    return (['if-empty', 'if-unused'] as const).filter((condition) => this.flags[condition])
  }
}
