import * as Args from '@oclif/core/args'
import {runsCodeReason, ViaCommand} from '../cli/base/via.ts'
import {vhost} from '../cli/parser/flags.ts'

export default class SoleConnectionForceDelete extends ViaCommand<typeof SoleConnectionForceDelete> {
  static override summary = "Delete an AMQP 1.0 sole connection's lease on its container ID"
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders billing-1']
  static override section = 'Operations'
  static override guides = ['connections']
  static override viaReason = runsCodeReason
  static override args = {container_id: Args.string({required: true, description: 'Container ID of the connection'})}
  static override flags = vhost
}
