import * as Flags from '@oclif/core/flags'
import {CheckCommand} from '../../cli/base/check.js'
import {timeout} from '../../cli/parser/flags.js'
import {createReachableResult, createUnreachableResult} from '../../cli/views/checks.js'
import {sortListeners} from '../../cli/views/listeners.js'
import * as cluster from '../../client/api/cluster.js'
import {nodeSupports} from '../../client/api/versions.js'
import {findUnreachablePorts} from '../../operations/diagnostics/connectivity/network.js'
import type {CheckResult} from '../../output/check_result.js'
import {machineReadableFormatters} from '../../output/formatters/index.js'

export default class CheckPortConnectivity extends CheckCommand<typeof CheckPortConnectivity> {
  static override summary = 'Fail if this machine cannot connect to every port that the node listens on'
  static override examples = ['<%= config.bin %> <%= command.id %> --address 10.0.0.7']
  static override guides = ['networking', 'monitoring']
  static override limitation =
    "connects from this machine to the host in the node's name, like rabbitmq-diagnostics; if this machine cannot reach that host, use --address"
  static override access =
    'the management tag; the monitoring tag for another node, JSON, YAML or the protocols of closed ports'
  static override flags = {
    address: Flags.string({
      char: 'a',
      helpValue: '<target address>',
      summary: "Address to connect to instead of the host in the node's name",
    }),
    ...timeout,
  }
  static override defaultTimeout = 30

  /** Up to 3.11 rabbitmqctl prints fewer details. */
  #isTerse = false

  protected override async prepare() {
    await super.prepare()
    this.#isTerse = !this.flags.address && !(await nodeSupports(this.client, 'cliNamesAddress'))
  }

  protected override banner() {
    const {address, node} = this.flags
    const method = address ? ` using ${address} for node IP address` : ' using hostname resolution'
    return `Testing TCP connections to all active listeners on node ${node}${this.#isTerse ? '' : method} ...`
  }

  protected override async probe(): Promise<CheckResult> {
    const {node = '', address, timeout = 30} = this.flags
    const host = address ?? node.slice(node.indexOf('@') + 1)
    // No listener has the port 0, so the result has all ports.
    const found = await cluster.findListener(this.client, node, 'port', 0)
    const ports = found.listeners ? sortListeners(found.listeners).map(({port}) => port) : found.values
    const closedPorts = await findUnreachablePorts(host, ports, timeout * 1000, (line) => this.#logAttempt(line))
    const metrics = [{label: 'unreachable_listeners', value: closedPorts.length}]
    if (closedPorts.length > 0) {
      const listeners = sortListeners(found.listeners ?? (await cluster.findListeners(this.client)) ?? [])
      return {
        ...createUnreachableResult(
          node,
          closedPorts,
          listeners.filter((each) => each.node === node),
        ),
        metrics,
      }
    }
    // A large broker takes seconds for the details of its listeners.
    const listeners = this.printer.isObjectFormat
      ? sortListeners(found.listeners ?? (await cluster.listListeners(this.client, node)))
      : []
    const method = address ? `using ${address} for target IP address` : 'using node hostname resolution'
    return {...createReachableResult(node, ports, listeners, this.#isTerse ? undefined : method), metrics}
  }

  /**
   * rabbitmqctl prints these lines even with -q. They are omitted from machine-readable output, which they would break.
   */
  #logAttempt(line: string): void {
    if (!this.#isTerse && !machineReadableFormatters.has(this.printer.formatterName)) this.io.logVerbatim(line)
  }
}
