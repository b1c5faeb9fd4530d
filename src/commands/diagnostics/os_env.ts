import {runtimeStateReason, ViaCommand} from '../../cli/base/via.ts'
import {timeout} from '../../cli/parser/flags.ts'

export default class OsEnv extends ViaCommand<typeof OsEnv> {
  static override summary = 'Show the RabbitMQ environment variables of the node'
  static override section = 'Configuration and Environment'
  static override guides = ['configure']
  static override viaReason = runtimeStateReason
  static override flags = timeout
}
