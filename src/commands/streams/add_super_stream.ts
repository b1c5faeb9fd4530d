import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ActionCommand} from '../../cli/base/action.ts'
import {vhost} from '../../cli/parser/flags.ts'
import {
  assertValidPartitionOptions,
  assertValidStreamOptions,
  getBindingKeys,
} from '../../client/api/streams/arguments.ts'
import * as superStreams from '../../client/api/streams/super_streams.ts'
import {nodeSupports} from '../../client/api/versions.ts'

const stringFlag = (helpValue: string, summary: string) => Flags.string({helpValue, summary})
const integerFlag = (helpValue: string, summary: string) => Flags.integer({helpValue, summary})

export default class AddSuperStream extends ActionCommand<typeof AddSuperStream> {
  static override summary = 'Declare a super stream: an exchange and one stream per partition'
  static override usage =
    'add_super_stream <name> [--vhost <vhost>] [--partitions <partitions>] [--binding-keys <binding-keys>]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders invoices --partitions 5']
  static override section = 'Stream plugin'
  static override guides = ['streams']
  static override limitation = 'this takes several requests; if one fails, the earlier ones are rolled back'
  static override access = 'the management tag and permission to configure, write and read what it declares'
  static override verifyWith = 'list_queues'
  static override args = {name: Args.string({required: true, description: 'Name of the super stream'})}
  static override flags = {
    ...vhost,
    partitions: integerFlag('<partitions>', 'Number of partitions (default: 3, or one for each binding key)'),
    'binding-keys': stringFlag('<binding-keys>', 'Comma-separated binding keys, one partition for each'),
    'routing-keys': stringFlag('<routing-keys>', 'Alias of --binding-keys, used in 3.x'),
    'max-length-bytes': stringFlag('<max-length-bytes>', 'Maximum size of each partition, for example 20gb'),
    'max-age': stringFlag('<max-age>', 'How long to keep segments, as an ISO 8601 duration such as P5DT8H'),
    'stream-max-segment-size-bytes': stringFlag(
      '<stream-max-segment-size-bytes>',
      'Maximum size of a segment, for example 500mb',
    ),
    'leader-locator': stringFlag('<leader-locator>', 'Where to place the leaders: client-local or balanced'),
    'initial-cluster-size': integerFlag('<initial-cluster-size>', 'Number of replicas of each partition'),
    'stream-initial-offset': integerFlag(
      '<stream-initial-offset>',
      'Offset of the first message of each partition (RabbitMQ 4.4 and later)',
    ),
  }
  static override errorTexts = {
    // rabbitmqctl crashes in this case.
    VhostNotFound: (vhost: string) => ({text: `Virtual host '${vhost}' does not exist`, exit: 'software' as const}),
  }

  protected override validate() {
    assertValidPartitionOptions(this.flags)
    assertValidStreamOptions(this.flags)
  }

  protected override async banner() {
    const isExperimental = !(await nodeSupports(this.client, 'cliStableSuperStreams'))
    return `Adding a super stream${isExperimental ? ' (experimental feature)' : ''}...`
  }

  protected override async perform() {
    const {name} = this.args
    const bindingKeys = getBindingKeys(this.flags)
    const useLegacyQuotes = !(await nodeSupports(this.client, 'cliSigils'))
    const partitions = superStreams.buildPartitions(name, bindingKeys, useLegacyQuotes)
    await superStreams.create(this.client, this.flags.vhost, name, partitions, this.flags)
    return `Super stream ${name} has been created`
  }
}
