import {nodeLifecycleReason, ViaCommand} from '../cli/base/via.ts'

export default class StopApp extends ViaCommand<typeof StopApp> {
  static override summary = 'Stop RabbitMQ but keep the runtime running'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq2']
  static override section = 'Nodes'
  static override guides = ['cli']
  static override viaReason = nodeLifecycleReason
}
