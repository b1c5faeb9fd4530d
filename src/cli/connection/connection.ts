import type {Facts, HttpClient} from '../../client/http/client.ts'
import type {ConnectionLimits} from '../../client/http/options.ts'
import {formatRetryAdvice, summarizeChanges} from '../../client/http/unknown_outcomes.ts'
import {connect, createHooks} from '../../config/connect.ts'
import {resolveNode, type Settings} from '../../config/resolve.ts'
import type {Context} from '../../output/context.ts'
import type {Io} from '../../output/io.ts'
import {lastValue} from '../parser/invocation.ts'
import type {Options} from '../parser/tokenize.ts'

/** The connection of one command to the management API: its settings, and its client once it is open. */
export class Connection {
  client!: HttpClient
  #removeHook = () => {}
  readonly #sharedClient: HttpClient | undefined
  settings: Settings

  /** @param sharedClient the client of an enclosing command, such as `batch`, whose sockets are reused */
  constructor(settings: Settings, sharedClient?: HttpClient) {
    this.settings = settings
    this.#sharedClient = sharedClient
  }

  /** Creates the connection of a nested command, such as a line of a batch. It reuses the sockets and the settings. */
  share(flags: Options): Connection {
    const {node: inheritedNode, ...settings} = this.settings
    const [vhost, nodeName, timeout] = ['vhost', 'node', 'timeout'].map((name) => lastValue(flags, name))
    const node = nodeName === undefined ? inheritedNode : resolveNode({value: nodeName, source: '--node'}, settings)
    if (vhost !== undefined) settings.vhost = vhost
    if (timeout !== undefined) settings.timeout = Number(timeout)
    return new Connection({...settings, ...(node && {node})}, this.client)
  }

  get isOpen(): boolean {
    return this.client !== undefined
  }

  get isShared(): boolean {
    return this.#sharedClient !== undefined
  }

  /** The broker's name in messages, such as `prod (https://mq.example:15671)` or `http://localhost:15672 through ssh mq1`. */
  get name(): string {
    const {profile} = this.settings
    const {url, tunnel} = this.client
    const address = tunnel ? `${url} through ${tunnel.label}` : url
    return profile === undefined ? address : `${profile} (${address})`
  }

  /**
   * Creates the HTTP client, without sending a request.
   *
   * @param timeout in seconds; 0 and `undefined` mean no deadline
   * @param limits if any is set, the client does not reuse the sockets of an enclosing command
   * @param facts see `HttpClient.withOptions`
   */
  open(context: Context, timeout: number | undefined, limits: Partial<ConnectionLimits>, facts?: Facts): void {
    const {timeout: _, ...withoutTimeout} = this.settings
    const settings = timeout ? {...withoutTimeout, timeout} : withoutTimeout
    this.client =
      this.#sharedClient && Object.keys(limits).length === 0
        ? this.#sharedClient.withOptions({...settings, hooks: createHooks(context.io, settings)}, facts)
        : connect(context, settings, limits)
  }

  /**
   * Returns a client for one refresh of --watch, which reuses the sockets but restarts --timeout. It does not wait for
   * the statistics to catch up, since a later refresh shows them.
   */
  withNewDeadline(io: Io): HttpClient {
    return this.client.withOptions({...this.settings, waitsForStatistics: false, hooks: createHooks(io, this.settings)})
  }

  /** Sends further requests only to the node `name`, if one of several configured URLs is that node's. */
  async preferNode(name: string): Promise<void> {
    if (this.client.hasSeveralUrls) this.client = (await this.client.forNode(name)) ?? this.client
  }

  /** Marks the node as a member of the cluster, so that commands that share this connection need not verify it. */
  confirmNode(name: string, source = '--node'): void {
    this.settings = {...this.settings, node: {name, source, isVerified: true}}
  }

  /**
   * Has the changes so far summarised on stderr if a signal ends the command.
   *
   * @param verifyWith the read command to suggest if a write is in flight, such as `list_users`
   */
  reportChangesOnShutdown({io, shutdown}: Context, verifyWith: string | undefined): void {
    const {changes} = this.client
    changes.beforeFirstChange = () => {
      this.#removeHook = shutdown.addHook(() => {
        const advice = changes.inFlight.size > 0 ? ` ${formatRetryAdvice(verifyWith)}` : ''
        io.alert(summarizeChanges(changes) + advice)
      })
    }
  }

  async close(): Promise<void> {
    this.#removeHook()
    await this.client?.close()
  }
}
