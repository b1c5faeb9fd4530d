import * as Args from '@oclif/core/args'
import {ApiCommand} from '../../cli/base/api.ts'
import {patternFlags} from '../../cli/flags/replicas.ts'
import {rebalanceAndPrint} from '../../cli/views/leaders.ts'
import * as leaders from '../../client/api/queues/leaders.ts'
import {MissingFromApi, ToolError} from '../../lib/errors.ts'

export default class Rebalance extends ApiCommand<typeof Rebalance> {
  static override summary = 'Distribute the leaders of replicated queues evenly across the nodes'
  static override usage = 'rebalance < all | quorum | stream > [--vhost-pattern <pattern>] [--queue-pattern <pattern>]'
  static override examples = ['<%= config.bin %> <%= command.id %> all']
  static override section = 'Cluster'
  static override guides = ['quorum-queues']
  static override limitation =
    'the API can only rebalance all replicated queues, so patterns are rejected; it does not report when it has finished, so the counts are printed once the leaders stop moving'
  static override access = 'the administrator tag'
  static override isForAllVhosts = true
  static override verifyWith = 'list_queues name leader'
  static override args = {
    type: Args.string({
      required: true,
      description:
        'Queue type: all, quorum, stream or, up to 3.13, classic; a single type works only if no other type is replicated',
    }),
  }
  static override flags = patternFlags
  static override effect = 'write' as const
  static override actsOnNode = true
  static override defaultFormatter = 'pretty_table' as const

  protected override validate() {
    const {'vhost-pattern': vhostPattern, 'queue-pattern': queuePattern} = this.flags
    if (vhostPattern !== '.*' || queuePattern !== '.*')
      throw new MissingFromApi('the management API can only rebalance all queues at once', 'omit the patterns')
  }

  protected override async prepare() {
    await super.prepare()
    const {type} = this.args
    const types = ['all', ...(await leaders.listTypes(this.client)).sort()]
    if (types.includes(type)) return
    throw ToolError.block(`type ${type} is not supported. Try one of ${types.join(', ')}.`, 'unavailable')
  }

  protected override banner() {
    return `Re-balancing leaders of ${this.args.type} queues...`
  }

  protected override async work() {
    await rebalanceAndPrint(this, this.args.type)
  }
}
