import {nodeLifecycleReason, ViaCommand} from '../cli/base/via.ts'

export default class StartApp extends ViaCommand<typeof StartApp> {
  static override summary = 'Start RabbitMQ in a runtime that is already running'
  static override examples = ['<%= config.bin %> <%= command.id %> --node rabbit@mq2']
  static override section = 'Nodes'
  static override guides = ['cli']
  static override viaReason = nodeLifecycleReason
}
