import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {RemovalCommand} from '../cli/base/removal.ts'
import {bulkFlags, bulkVhostsFlag, extensionFlags, ifExistsFlag, timeout, vhost} from '../cli/parser/flags.ts'
import {createQueueTargets, removeQuorumQueue, suggestQueue} from '../cli/removal/queue_targets.ts'
import {RemovalSkipped} from '../cli/removal/revalidate_removal.ts'
import {requiresZero} from '../cli/views/conditions.ts'
import {queueColumns} from '../cli/views/queues.ts'
import * as queues from '../client/api/queues/index.ts'
import * as session from '../client/api/session/index.ts'
import {nodeSupports} from '../client/api/versions.ts'
import {DeleteConditionFailed, DeleteConditionIgnored, QueueNotFound} from '../client/broker_errors.ts'
import type {HttpClient} from '../client/http/client.ts'
import {HttpError, ignoreError, NoSuchObject, ToolError, UsageError} from '../lib/errors.ts'
import {QueueUnavailable} from '../model/queue_counts.ts'
import {findOwnerConnection} from '../operations/state/clients.ts'

/** `error` is rabbitmqctl's text before 3.12.5, and `filter` the equivalent for --where. */
const conditionTexts = {
  'if-empty': {
    banner: 'if queue is empty',
    filter: 'messages=0',
    error: 'Queue is not empty',
    skipped: 'it now has messages',
  },
  'if-unused': {
    banner: 'if queue is unused',
    filter: 'consumers=0',
    error: 'Queue is in use',
    skipped: 'it now has a consumer',
  },
}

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
    ...bulkVhostsFlag,
    ...extensionFlags({
      'allow-data-loss': Flags.boolean({
        summary: 'Delete even if a condition cannot be verified because a count is unknown or stale',
      }),
    }),
  }
  static override columns = queueColumns
  static override defaultColumns = ['name', 'messages']
  static override wording = {one: 'queue', many: 'queues', verb: 'delete', done: 'deleted'}

  get #conditions() {
    return (['if-empty', 'if-unused'] as const).filter((condition) => this.flags[condition])
  }

  protected override validate() {
    if (this.selection && this.flags.force) throw new UsageError('--force applies to a single queue: specify its name')
    if (this.flags['if-exists'] && this.flags.force)
      throw new UsageError("--force needs the node's CLI tool, which has no --if-exists: omit one of them")
    if (this.args.queue_name === '') throw UsageError.badArgument('queue name cannot be an empty string')
  }

  protected override banner() {
    const conditions = this.#conditions.map((condition) => conditionTexts[condition].banner).join(' and ')
    return `Deleting queue '${this.args.queue_name}' on vhost '${this.flags.vhost}' ${conditions && `${conditions} `}...`
  }

  protected override async perform() {
    const {vhost, force} = this.flags
    const name = this.args.queue_name
    if (force) await this.via.prefer('cannot force a deletion')
    try {
      const ready = await this.#remove(this.client, name)
      return `Queue was successfully deleted${ready === undefined ? '' : ` with ${ready} ready messages`}`
    } catch (error) {
      if (force && HttpError.is(error, 400, 401, 403))
        this.io.alert('Note: the management API cannot force a deletion: set --via to do so.')
      if (error instanceof QueueNotFound && !this.flags['if-exists'])
        await suggestQueue(this.client, this.io, vhost, name)
      if (queues.isLocked(error)) throw await this.#withOwnerAdvice(error)
      throw await this.#toRabbitmqctlError(error)
    }
  }

  async #withOwnerAdvice(error: ToolError): Promise<ToolError> {
    const queue = {vhost: this.flags.vhost, name: this.args.queue_name}
    const owner = await findOwnerConnection(this.client, queue).catch(ignoreError(ToolError))
    const advice = owner
      ? `To close that, run: rmqctl ${this.client.formatCommand(['close_connection', owner, 'closed by an operator'])}`
      : 'Find that with describe_queue, and close it with close_connection.'
    const notes = [`An exclusive queue is deleted when its connection closes. ${advice}`]
    return new ToolError(error.message, error.exit, {cause: error, notes})
  }

  /** Returns the number of ready messages, unless it is unknown or may be stale. Like rabbitmqctl, it returns 0 for a stream. */
  async #remove(client: HttpClient, name: string) {
    session.assertNoNewline(name)
    const queue = await queues.get(client, this.flags.vhost, name, ['messages_ready'])
    const checksItself =
      queue.type === 'quorum' && this.#conditions.length > 0 && !this.invocation.tool.isCompatibilityMode
    const removed = checksItself && (await removeQuorumQueue(client, {vhost: this.flags.vhost, name}, this.#conditions))
    if (removed) return removed.messages_ready
    await this.#removeNamed(client)
    if (queue.type === 'stream') return 0
    const isCurrent = !queues.hasStaleCounts(queue) || this.connection.settings.waitsForStatistics
    return isCurrent ? queue.messages_ready : undefined
  }

  async #removeNamed(client: HttpClient) {
    const {flags, args} = this
    try {
      await queues.remove(client, flags.vhost, args.queue_name, this.#conditions)
    } catch (error) {
      // 3.10.8 responds with 404 for a queue whose node is down, and keeps it.
      if (error instanceof QueueNotFound && flags['if-exists'])
        throw await queues.explainNotFound(client, flags.vhost, args.queue_name)
      // Only the refusals of rmqctl are overridden, not that of the broker for a quorum queue.
      const isUnchecked = error instanceof QueueUnavailable || error instanceof DeleteConditionIgnored
      if (!isUnchecked || !flags['allow-data-loss']) throw error
      await queues.remove(client, flags.vhost, args.queue_name, [])
    }
  }

  /**
   * Converts the error of a failed deletion to the one that rabbitmqctl of the broker's version reports. Before 3.12.5, an
   * unmet --if-empty or --if-unused is a usage error. From 4.1 on, a missing queue gives "No such queue was found".
   */
  async #toRabbitmqctlError(error: unknown) {
    if (error instanceof DeleteConditionFailed && !(await nodeSupports(this.client, 'cliAmqpErrors')))
      return ToolError.block(conditionTexts[error.condition].error, 'usage')
    if (error instanceof QueueNotFound && (await nodeSupports(this.client, 'cliNoSuchQueue')))
      return new NoSuchObject('No such queue was found', 'usage', {layout: 'block'})
    return error
  }

  /** In a bulk deletion, --if-empty also counts unacknowledged messages, and both flags work for every queue type. */
  protected override impliedConditions() {
    return this.#conditions.map((condition) => conditionTexts[condition].filter)
  }

  protected get targets() {
    return createQueueTargets(this.client, this.flags, this.selection, (queue, client) =>
      this.#removeSelected(queue, client),
    )
  }

  /** Only classic queues support `if-empty` and `if-unused`. */
  async #removeSelected({vhost, name, type}: queues.Queue, client: HttpClient) {
    const conditions: queues.DeleteCondition[] = []
    if (this.#selectsZeroIn('messages', 'messages_ready', 'message_bytes', 'message_bytes_ready'))
      conditions.push('if-empty')
    if (this.#selectsZeroIn('consumers')) conditions.push('if-unused')
    try {
      await queues.remove(client, vhost, name, type === 'classic' ? conditions : [])
    } catch (error) {
      // 3.10.8 responds with 404 for a queue whose node is down, and keeps it.
      if (error instanceof QueueNotFound) throw await queues.explainNotFound(this.client, vhost, name)
      if (error instanceof DeleteConditionFailed) throw new RemovalSkipped(conditionTexts[error.condition].skipped)
      throw error
    }
  }

  #selectsZeroIn(...columns: string[]) {
    return this.selection?.conditions.some((condition) => columns.includes(condition.column) && requiresZero(condition))
  }
}
