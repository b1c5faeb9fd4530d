import type {Command} from '@oclif/core/command'
import * as nodes from '../../client/api/nodes/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {DryRunEnd} from '../../client/http/guards.ts'
import type {Need} from '../../client/http/needs.ts'
import {type ConnectionLimits, isLoopback} from '../../client/http/options.ts'
import {resolveSettings, type Settings, type TargetNode} from '../../config/resolve.ts'
import {ignoreError, ToolError, UsageError} from '../../lib/errors.ts'
import {pluralize} from '../../lib/text.ts'
import {CommandNode} from '../connection/command_node.ts'
import {Connection} from '../connection/connection.ts'
import type {ErrorTexts} from '../errors/error_texts.ts'
import {explainError} from '../errors/explain_error.ts'
import {parseJsonArgument} from '../flags/json_argument.ts'
import {connectionFlags, findOwnFlag} from '../parser/flags.ts'
import {JsonSource} from '../parser/json_source.ts'
import {confirmAbsence} from '../removal/if_exists.ts'
import {BaseCommand, type CommandFlags} from './base.ts'

export type ApiFlags<T extends typeof Command> = CommandFlags<T> & {vhost: string}

/**
 * A command that uses the management API. Unless it is an extension, it can fall back to the CLI tool (--via) if the
 * API is unreachable or lacks a feature.
 */
export abstract class ApiCommand<T extends typeof Command> extends BaseCommand<T> {
  static override singleClusterReason: string | undefined = undefined
  /** The read command to suggest if the outcome of a write is unknown, such as `list_users`. */
  static verifyWith?: string
  /** Whether the command acts on one node. `flags.node` then names that node for the banner, also without -n. */
  static actsOnNode = false
  /** Whether the command always acts on all virtual hosts, and so rejects --vhost. */
  static isForAllVhosts = false
  /** The default of --timeout in seconds. The environment and the profile take precedence over it. */
  static defaultTimeout?: number
  /** The connection limits of a command that needs longer timeouts or more sockets than the defaults. */
  static limits: Partial<ConnectionLimits> = {}
  static errorTexts: ErrorTexts = {}

  /** The parsed flags. `prepare` fills in the virtual host, node and timeout from the environment and the profile. */
  declare protected flags: ApiFlags<T>
  /** Created by `route`, unless an enclosing command such as `batch` supplies it, and opened by `prepare`. */
  connection!: Connection
  readonly node: CommandNode = new CommandNode(this, () => this.flags.node)
  /** The value of --vhost on the command line. Unlike `flags.vhost`, it does not fall back to RMQCTL_VHOST or the profile. */
  protected explicitVhost: string | undefined

  protected override get statics() {
    return this.ctor as typeof ApiCommand
  }

  get client(): HttpClient {
    return this.connection.client
  }

  /** The permissions that the steps of a command need, so that a refusal of one can suggest them all. */
  get needs(): readonly Need[] {
    return []
  }

  /** Override this if the limits depend on the flags. */
  protected get limits(): Partial<ConnectionLimits> {
    return this.statics.limits
  }

  /** Whether rmqctl restricts this command to --vhost, whereas the CLI tool would ignore the flag. */
  protected get extendsVhostFlag(): boolean {
    return false
  }

  /** Whether the command must not fall back to the CLI tool, which might read a file on the wrong machine. */
  protected get avoidsVia(): boolean {
    return false
  }

  /** Whether rmqctl is in compatibility mode with `via = "local"`, so that the CLI tool sees the same files. */
  protected get hidesLocalTool(): boolean {
    return this.invocation.tool.isCompatibilityMode && this.connection.settings.via?.isLocal === true
  }

  override async init(): Promise<void> {
    await super.init()
    const {parent, connection, invocation} = this.scope
    const {name, options} = invocation
    const namesBroker = Object.keys(connectionFlags).some((flag) => options.has(flag))
    if (connection) this.connection = connection
    else if (parent && !namesBroker) this.connection = parent.share(options)
    this.explicitVhost = this.flags.vhost
    if (this.explicitVhost !== undefined && this.statics.isForAllVhosts)
      throw new UsageError(`${name} applies to all virtual hosts: omit --vhost.`)
  }

  override async run(): Promise<void> {
    const route = await this.route().catch((error) => {
      // An error in the command line is reported before one in the settings.
      this.validate()
      throw error
    })
    if (route === 'via') return this.via.run(await this.via.plan())
    try {
      await super.run()
    } catch (error) {
      const isSkippable = this.invocation.options.has('if-exists') && this.connection.isOpen
      if (!isSkippable) return await this.via.takeOverAfter(error)
      const vhost = this.statics.flags?.vhost ? this.flags.vhost : undefined
      await this.printer.printSkipped(await confirmAbsence(this.client, error, vhost))
    } finally {
      this.io.flushDeferredLine()
    }
  }

  protected resolveSettings(): Promise<Settings> {
    return resolveSettings(this.flags, this.context)
  }

  /** Chooses how the command runs. `local` means without a broker. */
  protected async route(): Promise<'http' | 'via' | 'local'> {
    this.connection ??= new Connection(await this.resolveSettings())
    const narrowsVhost = this.explicitVhost !== undefined && this.extendsVhostFlag
    const ownFlag = narrowsVhost ? 'vhost' : findOwnFlag(this.ctor, this.invocation.options.keys())
    return this.via.chooseRoute(this.connection, ownFlag, this.avoidsVia)
  }

  protected override async prepare(): Promise<void> {
    const {vhost, node, timeout = this.statics.defaultTimeout} = this.connection.settings
    this.flags = {...this.flags, vhost, node: node?.name, timeout}
    this.connection.settings = {...this.connection.settings, isDryRun: this.isDryRun}
    // A line with a timeout of its own must not wait for the request of another line, nor make it fail.
    const facts = this.invocation.options.has('timeout') ? undefined : this.scope.facts
    this.connection.open(this.context, timeout, this.limits, facts)
    if (this.statics.effect === 'write' && this.statics.flags?.vhost && !this.isDryRun) this.client.expectWrite(vhost)
    if (!this.connection.isShared) this.reportInterruption()
    // A dry run of RabbitMQ's CLI tools does not contact the node.
    const isOffline = this.isDryRun && this.invocation.tool.isCompatibilityMode
    const checksNode = node && !node.isVerified && !isOffline
    await this.assertCanStart(checksNode || !this.isDryRun)
    // A node of another cluster is rejected before anything is read or changed.
    if (checksNode) await this.verifyNode(node)
    if (this.statics.actsOnNode) this.flags.node = await this.node.getName()
  }

  /**
   * Checks that the node of -n is running, and stores its full name in `flags.node`. If one of several configured URLs is
   * that node's, further requests go there.
   *
   * @throws NodeNotRunning
   */
  protected async verifyNode(node: TargetNode): Promise<void> {
    const name = await nodes.qualifyName(this.client, node.name)
    this.flags.node = name
    await this.connection.preferNode(name)
    await this.assertNode(name)
    this.connection.confirmNode(name, node.source)
  }

  /**
   * In a dry run, an extension runs up to its first write request, where the client throws `DryRunEnd`. Any other
   * command only checks its JSON arguments, since rabbitmqctl's dry run needs no broker.
   */
  protected override async preview(): Promise<void> {
    const {effect, isExtension} = this.statics
    if (effect === 'read' || this.invocation.tool.isCompatibilityMode) return
    if (isExtension) return this.work().catch(ignoreError(DryRunEnd))
    for (const value of Object.values<unknown>(this.args))
      if (value instanceof JsonSource) await parseJsonArgument(this.client, this.io, value)
  }

  /** Has the changes so far summarised on stderr if a signal ends the command. */
  protected reportInterruption(): void {
    this.connection.reportChangesOnShutdown(this.context, this.statics.verifyWith)
  }

  /** `--timeout 0` leaves no time for any request. The API is tested so that the CLI tool can take over. */
  protected async assertCanStart(contactsApi: boolean): Promise<void> {
    if (this.flags.timeout === 0) throw this.timeoutError()
    if (contactsApi) await this.via.assertApiResponds()
  }

  /** @throws NodeNotRunning */
  protected assertNode(node: string): Promise<void> {
    return nodes.assertRunning(this.client, node)
  }

  /**
   * On a terminal, a command with `verifyWith` adds a remote broker to the banner, and others only the profile. The
   * banner is held back while the command may still fall back to the CLI tool, which prints its own.
   */
  protected override announce(banner: string): void {
    const profile = this.connection.settings.profile === 'default' ? undefined : this.connection.settings.profile
    const isLocal = () => profile === undefined && !this.client.tunnel && isLoopback(new URL(this.client.url).hostname)
    const name = this.statics.verifyWith === undefined || isLocal() ? profile : this.connection.name
    const isNamed = name !== undefined && this.io.stdout.isInteractive
    const text = isNamed ? `${banner.replace(/ ?\.\.\.$/, '')} on ${name} ...` : banner
    if (this.via.fallbackFor) this.io.deferLine(text)
    else super.announce(text)
  }

  protected override progress(): string {
    const {completedCount, expectedCount} = this.client.changes
    return expectedCount === undefined ? '' : `${completedCount} of ${pluralize(expectedCount, 'change')} done`
  }

  override async catch(error: Error): Promise<void> {
    if (!this.connection?.isOpen) throw error
    const {errorTexts, verifyWith} = this.statics
    const timeoutError = () => this.timeoutError()
    throw await explainError(error, {command: this, errorTexts, verifyWith, timeoutError, sizeAdvice: this.sizeAdvice})
  }

  /** The remedies to suggest if an API response exceeds rmqctl's size limit, such as `request fewer columns`. */
  protected get sizeAdvice(): string[] {
    return this.via.acceptsCommandLine ? ["use the node's CLI tool with --via and --via-always"] : []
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
}
