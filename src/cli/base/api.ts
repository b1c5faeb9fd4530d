import type {Command} from '@oclif/core/command'
import * as nodes from '../../client/api/nodes.js'
import * as overview from '../../client/api/overview.js'
import type {HttpClient} from '../../client/http/client.js'
import type {ConnectionLimits} from '../../client/http/options.js'
import {resolveSettings, type Settings, type TargetNode} from '../../config/resolve.js'
import {type Term, termMap} from '../../lib/erlang/term.js'
import {MissingFromApi, ToolError, UsageError} from '../../lib/errors.js'
import type {Requirements} from '../../operations/preflight.js'
import {Connection} from '../connection/connection.js'
import type {ErrorTexts} from '../errors/error_texts.js'
import {connectionFlags, isExtensionFlag} from '../parser/flags.js'
import type {NodeFallback} from '../via/node_tool.js'
import {BaseCommand, type CommandFlags, type Route} from './base.js'

/** A command that uses the management API. With --via, the node's CLI tool takes over where the API cannot serve it. */
export abstract class ApiCommand<T extends typeof Command> extends BaseCommand<T> {
  static override singleClusterReason: string | undefined = undefined
  /** For a command that writes: the command that shows the change, with its columns if they matter. */
  static verifyWith?: string
  /** Whether it acts on one node. `flags.node` then names it for the banner, also without -n. */
  static actsOnNode = false
  /** Whether it acts on all virtual hosts, so that --vhost would be misleading. */
  static isForAllVhosts = false
  /** In seconds, for commands that time out by default in rabbitmqctl. */
  static defaultTimeout?: number
  /** For commands that need longer timeouts or more sockets than the defaults. */
  static limits: Partial<ConnectionLimits> = {}
  static errorTexts: ErrorTexts = {}

  /** After `prepare`, the virtual host, node and timeout are those of the settings. */
  declare protected flags: CommandFlags<T> & {vhost: string}
  /** Set by `route`. */
  protected connection!: Connection
  /** The value of --vhost, without the default of the settings. */
  protected explicitVhost: string | undefined
  /** Set while the node's CLI tool can take over. */
  private fallback: NodeFallback | undefined

  protected override get statics() {
    return this.ctor as typeof ApiCommand
  }

  get client(): HttpClient {
    return this.connection.client
  }

  protected get settings(): Settings {
    return this.connection.settings
  }

  /** Whether none of RabbitMQ's CLI tools can run this command line. */
  protected get isExtension(): boolean {
    const {isExtension, flags = {}} = this.statics
    // --yes also confirms a command on several clusters, and is not passed on.
    return (
      isExtension ||
      this.isNagios ||
      [...this.invocation.options.keys()].some((name) => name !== 'yes' && isExtensionFlag(flags[name]))
    )
  }

  /** Whether the node's CLI tool would do something else, such as read a file on its own machine. */
  protected get avoidsVia(): boolean {
    return false
  }

  override async init(): Promise<void> {
    await super.init()
    const {parent, connection, invocation} = this.scope
    const namesBroker = Object.keys(connectionFlags).some((name) => invocation.options.has(name))
    if (connection) this.connection = connection
    else if (parent && !namesBroker) this.connection = parent.share(invocation.options)
    this.explicitVhost ??= this.flags.vhost
    if (this.explicitVhost !== undefined && this.statics.isForAllVhosts)
      throw new UsageError(`${this.invocation.name} applies to all virtual hosts: omit --vhost.`)
    if (this.hasFlag('if-exists') && this.hasFlag('force'))
      throw new UsageError("--force needs the node's CLI tool, which has no --if-exists: omit one of them")
  }

  /** Finds the cluster that the command acts on, and the credentials. */
  protected resolveSettings(): Promise<Settings> {
    return resolveSettings(this.flags, this.context)
  }

  protected override async route(): Promise<Route> {
    this.connection ??= new Connection(await this.resolveSettings())
    if (this.isExtension) return 'http'
    if (this.settings.isViaAlways) return 'via'
    if (this.settings.hasVia && !this.connection.isShared && !this.avoidsVia) {
      const {NodeFallback} = await import('../via/node_tool.js')
      this.fallback = new NodeFallback(this.io, (reason) => this.planVia(reason))
    }
    return 'http'
  }

  protected override async prepare(): Promise<void> {
    const {vhost, node, timeout = this.statics.defaultTimeout} = this.settings
    this.flags = {...this.flags, vhost, node: node?.name, timeout}
    this.connection.open(this.io, timeout, this.statics.limits)
    if (!this.connection.isShared) this.reportInterruption()
    this.assertTimeLeft()
    // A dry run of RabbitMQ's CLI tools does not contact the node.
    const isOffline = this.isDryRun && this.invocation.tool.isCompatibilityMode
    const checksNode = node && !node.isVerified && !isOffline
    if (checksNode || !this.isDryRun) await this.fallback?.assertApiResponds(this.client)
    // A node of another cluster is rejected before anything is read or changed.
    if (checksNode) await this.verifyNode(node)
    if (this.statics.actsOnNode) await this.selectNode()
  }

  /** Finds the node of -n in the cluster, and prefers its URL. @throws NodeNotRunning */
  protected async verifyNode(node: TargetNode): Promise<void> {
    const name = await nodes.qualifyName(this.client, node.name)
    this.flags.node = name
    await this.connection.preferNode(name)
    await this.assertNode(name)
    this.connection.confirmNode(name, node.source)
  }

  /** What an operation of several steps needs from the broker. It is checked before the work, and in a dry run. */
  protected get requirements(): Requirements | undefined {
    return undefined
  }

  /** @throws NothingChanged if the broker does not meet `requirements` */
  protected override async preflight(): Promise<void> {
    if (this.requirements)
      await (await import('../../operations/preflight.js')).preflight(this.client, this.requirements)
  }

  /** Makes an interrupted command report its changes. Commands that know more about them override it. */
  protected reportInterruption(): void {
    this.connection.reportChangesOnShutdown(this.context, this.statics.verifyWith)
  }

  /** With `--timeout 0` there is no time for any request. */
  protected assertTimeLeft(): void {
    if (this.flags.timeout === 0) throw this.timeoutError()
  }

  /** @throws NodeNotRunning */
  protected assertNode(node: string): Promise<void> {
    return nodes.assertRunning(this.client, node)
  }

  /**
   * On a terminal, a command that writes names the broker: `Deleting vhost "orders" on prod (https://mq.example:15671) ...`.
   * Other commands name only a chosen profile: `Listing vhosts on prod ...`. The banner is deferred while the node's CLI
   * tool may take over, since that prints its own.
   */
  protected override printBanner(banner: string): void {
    const profile = this.settings.profile === 'default' ? undefined : this.settings.profile
    const name = this.statics.verifyWith === undefined ? profile : this.connection.name
    const isNamed = name !== undefined && this.io.stdout.isInteractive
    const text = isNamed ? `${banner.replace(/ ?\.\.\.$/, '')} on ${name} ...` : banner
    if (this.fallback?.isAvailable) this.io.deferLine(text)
    else super.printBanner(text)
  }

  override async run(): Promise<void> {
    try {
      await super.run()
    } catch (error) {
      if (this.hasFlag('if-exists') && this.connection?.isOpen) return await this.skipIfAbsent(error)
      const call = await this.fallback?.planAfter(error, this.client)
      if (!call) throw error
      await this.runVia(call)
    } finally {
      this.io.flushDeferredLine()
    }
  }

  /** Implements --if-exists. @throws the error, unless it shows that the object does not exist */
  private async skipIfAbsent(error: unknown): Promise<void> {
    const {confirmAbsence} = await import('../removal/if_exists.js')
    const vhost = this.statics.flags?.vhost ? this.flags.vhost : undefined
    await this.printSkipped(await confirmAbsence(this.client, error, vhost))
  }

  protected override async workOrWatch(): Promise<void> {
    const {watch: seconds} = this.flags as {watch?: number}
    if (seconds === undefined) return this.work()
    const {connection, client, context} = this
    if (connection.isShared) throw new UsageError('--watch is not supported here, because it never exits')
    const {watch} = await import('../../output/screen/watch.js')
    await watch(context, seconds, this.formatterName === 'json', (child) => {
      this.context = child
      connection.client = connection.withNewDeadline(child.io)
      return this.work()
    }).finally(() => {
      this.context = context
      connection.client = client
    })
  }

  protected override progress(): string {
    const {completedCount, expectedCount} = this.client.changes
    return expectedCount === undefined ? '' : `${completedCount} of ${expectedCount} changes done`
  }

  override async catch(error: Error): Promise<void> {
    if (!this.connection?.isOpen) throw error
    const {explainError} = await import('../errors/explain_error.js')
    throw await explainError(error, {
      stderr: this.io.stderr,
      texts: this.statics.errorTexts,
      verifyWith: this.statics.verifyWith,
      client: this.client,
      nodeSource: this.settings.node?.source,
      isObjectFormat: this.isObjectFormat,
      findNode: () => this.node(),
      timeoutError: () => this.timeoutError(),
    })
  }

  override async finally(): Promise<void> {
    await this.connection?.close()
  }

  protected timeoutError(): ToolError {
    const {node, timeout} = this.flags
    const target = node ? `node ${node}` : this.client.url
    const message = `operation ${this.invocation.name} on ${target} timed out. Timeout value used: ${timeout}`
    return new ToolError(message, 'temporary')
  }

  /**
   * Hands the whole command to the node's CLI tool, if --via reaches it. Otherwise the command continues.
   *
   * @param limitation what the management API lacks, such as `cannot force a deletion`
   * @throws MissingFromApi, which `run` catches
   */
  protected async preferVia(limitation: string): Promise<void> {
    const reason = `the management API ${limitation}`
    if (await this.fallback?.plan(reason, this.client)) throw new MissingFromApi(reason)
  }

  /** Like `preferVia`, with a warning if the command continues. @param outcome such as `; printed empty` */
  protected async warnOfLimitation(limitation: string, outcome = ''): Promise<void> {
    await this.preferVia(limitation)
    this.warn(`the management API ${limitation}${outcome}.`)
  }

  /** The node of -n, or else the serving node. */
  protected async node(): Promise<string> {
    return this.flags.node ?? (await overview.get(this.client)).node
  }

  /** Sets `flags.node` for a banner that names the node. */
  protected async selectNode(): Promise<void> {
    this.flags.node = await this.node()
  }

  /** Requests the node for the result ahead of a change that may lock the caller out, such as a new password. */
  protected async prefetchNode(): Promise<void> {
    if (this.isObjectFormat) await this.node()
  }

  /** Whether the command acts on the node that serves its requests. */
  protected async isServingNode(): Promise<boolean> {
    const requested = this.settings.node?.name
    return requested === undefined || requested === (await overview.get(this.client)).node
  }

  /**
   * For what the API does, or reports, only for the serving node.
   *
   * @param subject a noun, such as `its log files`
   * @throws MissingFromApi (69) if the command acts on another node
   */
  protected async assertServingNode(subject: string, verb = 'reports'): Promise<void> {
    if (await this.isServingNode()) return
    const {node: servingNode} = await overview.get(this.client)
    throw new MissingFromApi(
      `the management API ${verb} ${subject} only for the serving node (${servingNode})`,
      `use the URL of ${this.flags.node}`,
    )
  }

  /** The node that a JSON or YAML result names. It is empty if the request fails, because the work has succeeded. */
  protected async nodeForResult(): Promise<string> {
    return this.node().catch((error) => {
      if (!(error instanceof ToolError)) throw error
      this.warn(`the command succeeded, but the name of the node is unknown: ${error.message}`)
      return ''
    })
  }

  /** Wraps a result as rabbitmqctl does: JSON and YAML include the node. */
  protected async withNode(value: Term): Promise<Term> {
    return this.isObjectFormat ? termMap({node: await this.nodeForResult(), result: 'ok', value}) : value
  }

  /** Prints the result of a change. Without one, only JSON and YAML report the success. */
  protected async printOutcome(result: Term | undefined): Promise<void> {
    if (result !== undefined) await this.printValue(result)
    else if (this.isObjectFormat) await this.printValue(termMap({node: await this.nodeForResult(), result: 'ok'}))
  }
}
