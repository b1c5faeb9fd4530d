import type {Command} from '@oclif/core/command'
import type {HttpClient} from '../../client/http/client.js'
import type {Limits} from '../../client/http/endpoint.js'
import {connect, createHooks} from '../../config/connect.js'
import {resolveNode, resolveSettings, type Settings} from '../../config/resolve.js'
import {ToolError, UsageError} from '../../lib/errors.js'
import {connection} from '../parser/flags.js'
import {lastValue} from '../parser/invocation.js'
import type {Runnable} from '../parser/load.js'
import {BaseCommand, type CommandFlags, type Route} from './base.js'

/** A command with a connection to the management API, as its settings say. */
export abstract class ConnectedCommand<T extends typeof Command> extends BaseCommand<T> {
  static override singleClusterReason: string | undefined = undefined
  /** Whether its first argument is a file that it writes, which several clusters would replace in turn. */
  static writesFile = false
  /** In seconds, for commands that the original stops by itself. */
  static defaultTimeout?: number
  /** For commands that need longer than usual, or more connections. */
  static limits: Partial<Limits> = {}
  /** The command that shows what this one has changed, with its columns if they matter. Missing if it changes nothing. */
  static verifyWith?: string
  /** Whether it acts in all virtual hosts, so that --vhost would be misleading. */
  static isForAllVhosts = false

  /** After `prepare`, the virtual host, node and timeout are those of the settings. */
  declare protected flags: CommandFlags<T> & {vhost: string}
  protected client!: HttpClient
  /** Set already when the command runs as part of another one. */
  settings?: Settings
  /** The client of a batch, whose connections its commands share. */
  sharedHttp?: HttpClient
  /** The value of --vhost, without the virtual host of the settings. */
  protected explicitVhost: string | undefined
  private stopWatching = () => {}

  protected override get statics() {
    return this.ctor as typeof ConnectedCommand
  }

  override async init(): Promise<void> {
    await super.init()
    this.explicitVhost ??= this.flags.vhost
    if (this.explicitVhost !== undefined && this.statics.isForAllVhosts)
      throw new UsageError(`${this.invocation.name} acts in all virtual hosts: leave out --vhost.`)
  }

  /**
   * Uses the settings of another command. Its own command line may name another virtual host, node or timeout.
   *
   * @param client shares the connections too
   */
  adopt({node: usual, ...others}: Settings, client?: HttpClient): void {
    const {options} = this.invocation
    const vhost = lastValue(options, 'vhost')
    const name = lastValue(options, 'node')
    const timeout = lastValue(options, 'timeout')
    const node = name === undefined ? usual : resolveNode({value: name, source: '--node'}, others.hasUrl)
    if (client) this.sharedHttp = client
    this.settings = {
      ...others,
      ...(vhost !== undefined && {vhost}),
      ...(node && {node}),
      ...(timeout !== undefined && {timeout: Number(timeout)}),
    }
  }

  protected override lead(other: Runnable): void {
    super.lead(other)
    if (!this.settings || !(other instanceof ConnectedCommand)) return
    const {options} = other.invocation
    if (!Object.keys(connection).some((name) => options.has(name))) other.adopt(this.settings, this.client)
  }

  /** Finds out which cluster the command acts on, and as which user. */
  protected resolveSettings(): Promise<Settings> {
    return resolveSettings(this.flags, this.context)
  }

  protected override async route(): Promise<Route> {
    this.settings ??= await this.resolveSettings()
    if (this.recording) this.settings = {...this.settings, recorder: this.recording.recorder}
    return 'http'
  }

  protected override async prepare(): Promise<void> {
    this.settings ??= await this.resolveSettings()
    const {timeout = this.statics.defaultTimeout, ...settings} = this.settings
    this.flags = {...this.flags, vhost: settings.vhost, node: settings.node?.name, timeout}
    this.connect(timeout ? {...settings, timeout} : settings)
    this.assertTimeLeft()
  }

  private connect(settings: Settings): void {
    const {limits} = this.statics
    const canShare = Object.keys(limits).length === 0
    this.client =
      this.sharedHttp && canShare
        ? this.sharedHttp.share({...settings, hooks: createHooks(this.io, settings)})
        : connect(this.io, settings, limits)
    if (!this.sharedHttp) this.reportInterruption()
  }

  /** Has an interrupted command say which changes it has made. Commands that know more about them override it. */
  protected reportInterruption(): void {
    const {changes} = this.client
    changes.onFirst = async () => {
      const {retryAdvice, summarizeChanges} = await import('../../client/http/unknown_outcomes.js')
      this.stopWatching = this.context.shutdown.addHook(() => {
        const advice = changes.underWay.size > 0 ? ` ${retryAdvice(this.statics.verifyWith)}` : ''
        this.io.error(summarizeChanges(changes) + advice)
      })
    }
  }

  /** With `--timeout 0` there is no time to ask anything. */
  protected assertTimeLeft(): void {
    if (this.flags.timeout === 0) throw this.timeoutError()
  }

  /** Such as `prod (https://mq.example:15671)`. */
  protected get brokerName(): string {
    const {profile} = this.settings ?? {}
    return profile === undefined ? this.client.url : `${profile} (${this.client.url})`
  }

  protected override progress(): string {
    const {done, expected} = this.client.changes
    return expected === undefined ? '' : `${done} of ${expected} changes done`
  }

  /** Repeats the work with --watch. Each time has the whole --timeout. */
  protected override async workOrWatch(): Promise<void> {
    const {watch: seconds} = this.flags as {watch?: number}
    if (seconds === undefined || this.recording) return this.work()
    if (this.sharedHttp) throw new UsageError('--watch has no end: leave it out here')
    const {watch} = await import('../../output/screen/watch.js')
    const {client, settings, context} = this
    const isJson = this.formatterName === 'json'
    await watch(context, seconds, isJson, (child) => {
      this.context = child
      this.client = settings ? client.share({...settings, hooks: createHooks(child.io, settings)}) : client
      return this.work()
    }).finally(() => {
      this.context = context
      this.client = client
    })
  }

  override async finally(): Promise<void> {
    this.stopWatching()
    await this.client?.close()
  }

  protected timeoutError(): ToolError {
    const {node, timeout} = this.flags
    const where = node ? `node ${node}` : this.client.url
    const sentence = `operation ${this.invocation.name} on ${where} timed out. Timeout value used: ${timeout}`
    return new ToolError(sentence, 'temporary')
  }
}
