import * as Args from '@oclif/core/args'
import {CheckCommand} from '../../cli/base/check.ts'
import {normalizeProtocol} from '../../cli/flags/protocols.ts'
import {sortListeners, toListenerMap} from '../../cli/views/listeners.ts'
import * as cluster from '../../client/api/cluster.ts'
import {compareBytes} from '../../lib/byte_order.ts'
import type {CheckResult} from '../../output/check_result.ts'

export default class CheckProtocolListener extends CheckCommand<typeof CheckProtocolListener> {
  static override summary = 'Fail if the node has no listener for a protocol'
  static override examples = ['<%= config.bin %> <%= command.id %> amqps']
  static override guides = ['monitoring', 'networking']
  static override access = 'the management tag; the monitoring tag for another node or the details of a failure'
  static override args = {
    protocol: Args.string({required: true, description: 'Protocol to check, such as amqp, amqps, mqtt or http'}),
  }

  protected override banner() {
    return `Asking node ${this.flags.node} if there's an active listener for protocol ${this.args.protocol} ...`
  }

  protected override async probe(): Promise<CheckResult> {
    const {node = ''} = this.flags
    const protocol = normalizeProtocol(this.args.protocol)
    // The message repeats a protocol for each of its listeners, which the health check of 4.x does not.
    const found = await cluster.findListener(this.client, node, 'protocol', protocol, true)
    const listeners = sortListeners(found.listeners ?? [])
    const protocols = found.listeners ? listeners.map((listener) => listener.protocol) : found.values
    if (protocols.includes(protocol)) {
      const summary = `A listener for protocol ${protocol} is running on node ${node}.`
      return {status: 'OK', summary, ignoresSilent: true, object: {result: 'ok', node, protocol}}
    }
    const protocolList = protocols.toSorted(compareBytes).join(', ')
    const summary = `No listener for protocol ${protocol} is active on node ${node}. Found listeners for the following protocols: ${protocolList}`
    const object = {
      result: 'error',
      missing: protocol,
      protocols,
      ...(found.listeners && {listeners: listeners.map(toListenerMap)}),
    }
    return {status: 'CRITICAL', summary, layout: 'block', ignoresSilent: true, object}
  }
}
