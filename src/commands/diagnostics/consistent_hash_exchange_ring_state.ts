import * as Args from '@oclif/core/args'
import {ViaCommand} from '../../cli/base/via.ts'
import {vhost} from '../../cli/parser/flags.ts'

export default class ConsistentHashExchangeRingState extends ViaCommand<typeof ConsistentHashExchangeRingState> {
  static override summary = 'Show how a consistent hash exchange distributes messages to its queues'
  static override usage = 'consistent_hash_exchange_ring_state <exchange>'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders spread']
  static override section = 'Consistent Hash Exchange plugin'
  static override guides = ['exchanges']
  static override viaReason = 'the management API shows the bindings of the exchange, but not its ring'
  static override args = {exchange: Args.string({required: true, description: 'Name of the exchange'})}
  static override flags = vhost
}
