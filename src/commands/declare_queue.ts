import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ActionCommand} from '../cli/base/action.ts'
import {declarationFlags, parsePairs} from '../cli/flags/pairs.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {declare} from '../operations/definitions/apply/declare.ts'
import {queue} from '../operations/definitions/kinds/queues.ts'

export default class DeclareQueue extends ActionCommand<typeof DeclareQueue> {
  static override isExtension = true
  static override summary = 'Create a queue'
  static override description =
    'Create a queue. If it exists with the same properties, nothing is changed. If the properties differ, the command fails and lists them'
  static override usage = 'declare_queue <queue> [--type <type>] [--argument <name=value> ...]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders --type quorum invoices',
    '<%= config.bin %> <%= command.id %> --argument x-max-length=1000 --argument x-dead-letter-exchange=failed payments',
  ]
  static override section = 'Queues'
  static override guides = ['queues']
  static override access = 'the management tag and permission to configure the queue'
  static override verifyWith = 'list_queues'
  static override args = {queue: Args.string({required: true, description: 'Name of the queue to create'})}
  static override flags = {
    ...vhost,
    type: Flags.string({
      helpValue: '<type>',
      summary: "Queue type: classic, quorum or stream (default: the virtual host's default queue type)",
    }),
    ...declarationFlags,
    ...timeout,
  }

  protected override banner() {
    return `Declaring queue '${this.args.queue}' in vhost '${this.flags.vhost}' ...`
  }

  protected override async perform() {
    const {vhost, type, transient, 'auto-delete': autoDelete, argument} = this.flags
    const desired = queue.normalize({
      vhost,
      name: this.args.queue,
      ...(type !== undefined && {type}),
      durable: !transient,
      auto_delete: autoDelete,
      arguments: await parsePairs('argument', argument),
    })
    return (await declare(this.client, queue, desired)) ? 'The queue was created' : 'The queue already exists'
  }
}
