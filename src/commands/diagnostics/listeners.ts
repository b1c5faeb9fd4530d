import {StatusCommand} from '../../cli/base/status.ts'
import {formatListenerLine, sortListeners, toListenerMap, toListenerRow} from '../../cli/views/listeners.ts'
import * as cluster from '../../client/api/cluster.ts'
import {termMap} from '../../lib/erlang/term.ts'

export default class Listeners extends StatusCommand<typeof Listeners> {
  static override summary = 'List the interfaces, ports and protocols that the node listens on'
  static override examples = ['<%= config.bin %> <%= command.id %> --formatter csv']
  static override guides = ['networking', 'monitoring']
  static override access = 'the monitoring tag'

  protected override banner() {
    return `Asking node ${this.flags.node} to report its protocol listeners ...`
  }

  protected override async work() {
    const {node} = this.flags
    const listeners = sortListeners(await cluster.listListeners(this.client, node))
    if (this.printer.isObjectFormat) {
      await this.printer.printValue(termMap({result: 'ok', node, listeners: listeners.map(toListenerMap)}))
    } else if (this.printer.formatterName === 'csv' || this.printer.formatterName === 'erlang') {
      await this.printer.printRows(listeners.map(toListenerRow))
    } else {
      const lines = listeners.map(formatListenerLine).join('\n')
      await this.printer.printValue(lines || `Node ${node} reported no enabled listeners.`)
    }
  }
}
