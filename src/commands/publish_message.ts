import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.js'
import {publishFlags, readInputMessages} from '../cli/flags/published_messages.js'
import * as messages from '../client/api/messages.js'
import {ToolError, UsageError} from '../lib/errors.js'
import {pluralize} from '../lib/text.js'
import {MessageRestorer} from '../operations/messages/backup/restore.js'

export default class PublishMessage extends ActionCommand<typeof PublishMessage> {
  static override isExtension = true
  static override summary = 'Publish a message'
  static override description =
    'Publish a message and wait until the broker has confirmed it. A publish is never repeated automatically. With --from it publishes what get_messages --formatter json_stream has printed: each message goes back to the queue that it comes from, and to no other, unless --exchange or --routing-key says where'
  static override usage = 'publish_message [<payload>] [--exchange <exchange>] [--routing-key <key>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders --exchange events --routing-key invoice.created \'{"id": 7}\'',
    '<%= config.bin %> <%= command.id %> --routing-key clicks --each-line --file access.log',
    '<%= config.bin %> <%= command.id %> --vhost orders --from backup.jsonl',
  ]
  static override section = 'Messages'
  static override guides = ['publishers']
  static override access = 'the management tag and permission to write to the exchange'
  static override exits = {
    differs: 'With --from: a full queue would drop a message for the first one',
    partial: 'Only some of the messages were published or reached a queue',
    unavailable: 'No message reached a queue',
  }
  static override verifyWith = 'list_queues'
  static override args = {payload: Args.string({description: 'Text of the message, or - for standard input'})}
  static override flags = publishFlags

  private publishedCount = 0
  /** With --from, the line number of the last published message. */
  private lastLine: number | undefined

  protected override validate() {
    const {args, flags} = this
    const sources = [args.payload, flags.file, flags.from].filter((source) => source !== undefined)
    if (sources.length === 0) throw UsageError.notEnoughArguments()
    if (sources.length > 1) throw new UsageError('give one of <payload>, --file and --from')
    if (flags.from !== undefined && flags['each-line'])
      throw new UsageError('--from has a message on each line already')
    if (flags.from === undefined && !flags.exchange && flags['routing-key'] === undefined)
      throw new UsageError('the default exchange needs the name of a queue: give --routing-key, or another --exchange')
  }

  protected override progress() {
    return this.publishedCount > 0 ? `${this.publishedCount} messages published` : ''
  }

  /** Such as `12 messages were published, up to line 24`. */
  private get progressSummary(): string {
    const text = `${pluralize(this.publishedCount, 'message')} ${this.publishedCount === 1 ? 'was' : 'were'} published`
    return this.lastLine === undefined ? text : `${text}, up to line ${this.lastLine}`
  }

  /** `perform` registers its own shutdown hook. */
  protected override reportInterruption() {}

  protected override async perform() {
    const {vhost} = this.flags
    const restorer = new MessageRestorer(this.client, vhost, this.flags['allow-data-loss'])
    const removeHook = this.context.shutdown.addHook(() => {
      const caveat = this.client.changes.inFlight.size > 0 ? ' The next one may have been published too.' : ''
      this.io.error(`Interrupted: ${this.progressSummary}.${caveat}`)
      return restorer.close()
    })
    let unroutableCount = 0
    try {
      for await (const {queue, line, ...message} of readInputMessages(this.io, this.args.payload, this.flags)) {
        if (queue !== undefined) await restorer.publish(queue, message)
        else if (!(await messages.publish(this.client, vhost, message))) unroutableCount++
        this.publishedCount++
        this.lastLine = line
      }
    } catch (error) {
      if (this.publishedCount === 0 || !(error instanceof ToolError)) throw error
      throw new ToolError(`${this.progressSummary}, then: ${error.message}`, 'partial', {cause: error})
    } finally {
      await restorer.close()
      removeHook()
    }
    const {publishedCount} = this
    if (unroutableCount === 0)
      return publishedCount === 1 ? 'Message published' : `${publishedCount} messages published`
    const subject = publishedCount === 1 ? 'the message' : `${unroutableCount} of ${publishedCount} messages`
    throw new ToolError(
      `no queue took ${subject}: look with list_bindings where the exchange sends this routing key.`,
      unroutableCount === publishedCount ? 'unavailable' : 'partial',
    )
  }
}
