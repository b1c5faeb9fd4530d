import {runtimeStateReason, ViaCommand} from '../../cli/base/via.ts'

export default class CommandLineArguments extends ViaCommand<typeof CommandLineArguments> {
  static override summary = "Show the command-line arguments of the node's runtime"
  static override section = 'Configuration and Environment'
  static override guides = ['runtime']
  static override viaReason = runtimeStateReason
}
