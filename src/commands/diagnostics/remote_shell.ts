import {runsCodeReason, ViaCommand} from '../../cli/base/via.ts'

export default class RemoteShell extends ViaCommand<typeof RemoteShell> {
  static override summary = 'Open an Erlang shell on the node'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq1']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['cli']
  static override viaReason = runsCodeReason

  protected override get toolReadsStdin() {
    return true
  }
}
