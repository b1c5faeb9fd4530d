import type {Command} from '@oclif/core/command'
import * as nodes from '../../client/api/nodes.js'
import * as overview from '../../client/api/overview.js'
import type {Settings} from '../../config/resolve.js'
import {type Term, termMap} from '../../lib/erlang/term.js'
import {MissingFromApi, ToolError} from '../../lib/errors.js'
import type {Route} from './base.js'
import {ConnectedCommand} from './connected.js'
import type {ErrorTexts} from './error_texts.js'
import type {NodeFallback} from './node_fallback.js'

/** A command that asks the management API, or has the node's own tool do what the API cannot. */
export abstract class BrokerCommand<T extends typeof Command> extends ConnectedCommand<T> {
  static errorTexts: ErrorTexts = {}

  /** Set when the node's own tool can take over. */
  private fallback: NodeFallback | undefined

  protected override get statics() {
    return this.ctor as typeof BrokerCommand
  }

  /** Whether no tool of RabbitMQ can do it. */
  protected get isExtension(): boolean {
    return this.statics.isExtension
  }

  protected override async route(): Promise<Route> {
    await super.route()
    const {isViaAlways, hasVia} = this.settings as Settings
    if (this.isExtension) return 'http'
    if (isViaAlways) return 'via'
    if (hasVia && !this.flags['print-curl'] && !this.sharedHttp && !this.avoidsVia) {
      const {NodeFallback} = await import('./node_fallback.js')
      this.fallback = new NodeFallback(this.io, (reason) => this.planVia(reason))
    }
    return 'http'
  }

  protected override async prepare(): Promise<void> {
    await super.prepare()
    if (!this.isDryRun) await this.fallback?.expectAnswer(this.client)
    await this.checkNode(this.settings as Settings)
  }

  /** Refuses a node of another cluster before anything is read or changed. */
  private async checkNode(settings: Settings): Promise<void> {
    const {node} = settings
    if (!node || node.isFound || this.isDryRun) return
    await this.assertNode(node.name)
    this.settings = {...settings, node: {...node, isFound: true}}
  }

  /** @throws NodeNotRunning */
  protected assertNode(node: string): Promise<void> {
    return nodes.assertRunning(this.client, node)
  }

  override async run(): Promise<void> {
    try {
      await super.run()
    } catch (error) {
      const planned = await this.fallback?.planAfter(error, this.client)
      if (!planned) throw error
      await this.runVia(planned)
    } finally {
      this.io.flushDeferredLine()
    }
  }

  /** Whether the node's own tool would do something else, such as read a file on its own machine. */
  protected get avoidsVia(): boolean {
    return false
  }

  /**
   * Has the node's own tool do the whole command, if --via reaches it. If not, the command goes on.
   *
   * @param gap what the management API lacks, such as `cannot force a deletion`
   * @throws MissingFromApi, which `run` catches
   */
  protected async preferVia(gap: string): Promise<void> {
    const reason = `the management API ${gap}`
    if (await this.fallback?.plan(reason, this.client)) throw new MissingFromApi(reason)
  }

  /** The same, with a warning if the command goes on. @param outcome such as `; printed empty` */
  protected async warnOfLimitation(gap: string, outcome = ''): Promise<void> {
    await this.preferVia(gap)
    this.io.warn(`Warning: the management API ${gap}${outcome}.`)
  }

  /**
   * Names the broker of a change to whoever is watching: `Deleting vhost "orders" on prod (https://mq.example:15671) ...`.
   * Other commands name only a chosen profile: `Listing vhosts on prod ...`.
   * Holds the banner back while the node's own tool may take over, since it prints its own.
   */
  protected override sayBanner(banner: string): void {
    const {profile} = this.settings ?? {}
    const name = this.statics.verifyWith === undefined ? (profile === 'default' ? undefined : profile) : this.brokerName
    const isNamed = name !== undefined && this.io.stdout.isInteractive
    const text = isNamed ? `${banner.replace(/ ?\.\.\.$/, '')} on ${name} ...` : banner
    if (this.fallback?.isAvailable) this.io.deferLine(text)
    else super.sayBanner(text)
  }

  override async catch(error: Error): Promise<void> {
    if (!this.client) throw error
    const {explainError} = await import('./explain_error.js')
    throw await explainError(error, {
      stderr: this.io.stderr,
      texts: this.statics.errorTexts,
      verifyWith: this.statics.verifyWith,
      client: this.client,
      nodeSource: this.settings?.node?.source,
      isObjectFormat: this.isObjectFormat,
      findNode: () => this.node(),
      timeoutError: () => this.timeoutError(),
    })
  }

  /** The original's commands say nothing more. */
  protected override async preview(): Promise<void> {
    if (this.isExtension) this.io.warn('Nothing was done, because of --dry-run.')
  }

  /** The node of -n, or else the one that answers. */
  protected async node(): Promise<string> {
    return this.flags.node ?? (await overview.get(this.client)).node
  }

  /** The node that a JSON or YAML result names. It is empty if the request fails, because the work has succeeded. */
  protected async nodeForResult(): Promise<string> {
    try {
      return await this.node()
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      this.io.warn(`Warning: the command succeeded, but the name of the node is unknown: ${error.message}`)
      return ''
    }
  }

  /** Requests the node for the result ahead of a change that may lock the caller out, such as a new password. */
  protected async prefetchNode(): Promise<void> {
    if (this.isObjectFormat) await this.node()
  }

  /** Sets `flags.node` for a banner that names the node. */
  protected async selectNode(): Promise<void> {
    this.flags.node = await this.node()
  }

  /** Whether the command acts on the node that answers. */
  protected async isServingNode(): Promise<boolean> {
    const asked = this.settings?.node?.name
    return asked === undefined || asked === (await overview.get(this.client)).node
  }

  /**
   * For what the API does, or reports, only for the node that answers.
   *
   * @param what a noun, such as `its log files`
   * @throws MissingFromApi (69) when the command acts on another node
   */
  protected async assertServingNode(what: string, does = 'reports'): Promise<void> {
    if (await this.isServingNode()) return
    const {node: answering} = await overview.get(this.client)
    throw new MissingFromApi(
      `the management API ${does} ${what} only for the node that answers (${answering})`,
      `use the URL of ${this.flags.node}`,
    )
  }

  /** A result as the original prints it: JSON and YAML have the node beside it. */
  protected async withNode(value: Term): Promise<Term> {
    if (!this.isObjectFormat) return value
    return termMap({node: await this.nodeForResult(), result: 'ok', value})
  }
}
