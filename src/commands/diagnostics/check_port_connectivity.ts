import * as Flags from '@oclif/core/flags'
import {CheckCommand} from '../../cli/base/check.ts'
import {timeout} from '../../cli/parser/flags.ts'
import {createReachableResult, createUnreachableResult} from '../../cli/views/checks.ts'
import {sortListeners} from '../../cli/views/listeners.ts'
import * as cluster from '../../client/api/cluster.ts'
import {countNodes, nodeSupports} from '../../client/api/versions.ts'
import {getHost} from '../../config/urls.ts'
import {MissingFromApi} from '../../lib/errors.ts'
import {checkDns, findUnreachablePorts} from '../../operations/diagnostics/connectivity/network.ts'
import type {CheckResult} from '../../output/check_result.ts'
import {machineReadableFormatters} from '../../output/formatters/index.ts'

export default class CheckPortConnectivity extends CheckCommand<typeof CheckPortConnectivity> {
  static override summary = 'Fail if this machine cannot connect to every port that the node listens on'
  static override examples = ['<%= config.bin %> <%= command.id %> --address 10.0.0.7']
  static override guides = ['networking', 'monitoring']
  static override limitation =
    'without --via, it connects from this machine. On a single node, a closed inter-node port is only a warning, and the host of the URL replaces one that does not resolve'
  static override access =
    'the management tag; the monitoring tag for another node, a container, JSON, YAML or the protocols of closed ports'
  static override flags = {
    address: Flags.string({
      char: 'a',
      helpValue: '<target address>',
      summary: "Address to connect to instead of the host in the node's name",
    }),
    ...timeout,
  }
  static override defaultTimeout = 30

  /** Whether to print the shorter output of rabbitmq-diagnostics up to 3.11. */
  #isTerse = false

  /** rabbitmq-diagnostics corrupts JSON and YAML by printing plain text first. Compatibility mode must match it. */
  protected override get avoidsVia() {
    return this.printer.isObjectFormat && !this.invocation.tool.isCompatibilityMode
  }

  protected override async prepare() {
    await super.prepare()
    await this.via.prefer("cannot open connections from the node's machine")
    if (this.via.fallbackFor?.settings.kubernetes && !this.flags.address)
      throw new MissingFromApi('the tunnel to a pod forwards only the management port')
    this.#isTerse = !this.flags.address && !(await nodeSupports(this.client, 'cliNamesAddress'))
  }

  protected override banner() {
    const {address, node} = this.flags
    const method = address ? ` using ${address} for node IP address` : ' using hostname resolution'
    return `Testing TCP connections to all active listeners on node ${node}${this.#isTerse ? '' : method} ...`
  }

  protected override async probe(): Promise<CheckResult> {
    const {node = '', address, timeout = 30} = this.flags
    const host = address ?? (await this.#chooseHost(node))
    // No listener has the port 0, so the result has all ports.
    const found = await cluster.findListener(this.client, node, 'port', 0)
    const ports = found.listeners ? sortListeners(found.listeners).map(({port}) => port) : found.values
    const closedPorts = await findUnreachablePorts(host, ports, timeout * 1000, (line) => this.#logAttempt(line))
    const metrics = [{label: 'unreachable_listeners', value: closedPorts.length}]
    const method = address ? `using ${address} for target IP address` : 'using node hostname resolution'
    const qualifier = this.#isTerse ? undefined : method
    if (closedPorts.length === 0) {
      // A large broker takes seconds for the details of its listeners.
      const listeners = this.printer.isObjectFormat
        ? sortListeners(found.listeners ?? (await cluster.listListeners(this.client, node)))
        : []
      return {...createReachableResult(node, ports, listeners, qualifier), metrics}
    }
    const allListeners = found.listeners ?? (await cluster.findListeners(this.client)) ?? []
    const listeners = sortListeners(allListeners.filter((each) => each.node === node))
    if (!areUnpublishedPorts(closedPorts, listeners) || !(await this.#isSingleNode()))
      return {...createUnreachableResult(node, closedPorts, listeners), metrics}
    const open = listeners.filter(({port}) => !closedPorts.includes(port))
    const result = createReachableResult(
      node,
      open.map(({port}) => port),
      open,
      qualifier,
    )
    const warning = `cannot connect to ${closedPorts.join(', ')} on ${host}, which clients of a single node do not need. To test all ports from inside a container, use --via`
    if (!this.printer.isNagios) this.warn(`${warning}.`)
    return {...result, status: 'WARNING', summary: `${result.summary}, but ${warning}`, text: result.summary, metrics}
  }

  /**
   * The host in the node name may not resolve, as for a container. Only a single node falls back to the host of the
   * URL, because a cluster's URL may lead to another node.
   */
  async #chooseHost(node: string): Promise<string> {
    const host = node.slice(node.indexOf('@') + 1)
    const hasTunnel = this.connection.settings.targets.some(({tunnel}) => tunnel)
    if (hasTunnel || (await checkDns(host)).addresses.length > 0 || !(await this.#isSingleNode())) return host
    return getHost(new URL(this.client.url))
  }

  async #isSingleNode(): Promise<boolean> {
    return (await countNodes(this.client)) === 1
  }

  /** From 3.12 on, rabbitmq-diagnostics prints these lines even with -q. They would break machine-readable output. */
  #logAttempt(line: string): void {
    if (!this.#isTerse && !machineReadableFormatters.has(this.printer.formatterName)) this.io.logVerbatim(line)
  }
}

/**
 * Whether a healthy container probably just does not publish the ports. Besides the inter-node port, they may include
 * Prometheus (enabled in the official image) and the management API (which may be published under another number).
 */
function areUnpublishedPorts(closedPorts: readonly number[], listeners: readonly cluster.Listener[]): boolean {
  const protocols = closedPorts.map((port) => listeners.find((each) => each.port === port)?.protocol ?? 'unknown')
  return (
    closedPorts.length < listeners.length &&
    protocols.some((protocol) => protocol.startsWith('clustering')) &&
    protocols.every((protocol) => /^(clustering.*|https?|https?\/prometheus)$/.test(protocol))
  )
}
