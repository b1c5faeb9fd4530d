import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {timeout, vhost, withOptionalValue} from '../cli/parser/flags.ts'
import type {ReceivedMessage} from '../client/api/messages/index.ts'
import {listStates} from '../client/api/nodes/index.ts'
import {assertPermitted} from '../client/api/permissions/prediction.ts'
import type {HttpClient} from '../client/http/client.ts'
import {tokenAdvice} from '../client/http/login.ts'
import {accessKinds, type Need, needAll, toNeed} from '../client/http/needs.ts'
import {connect} from '../config/connect.ts'
import {clock} from '../lib/clock.ts'
import {isNoPermission, ToolError, UsageError} from '../lib/errors.ts'
import {stringify} from '../lib/json.ts'
import {pluralize, selectPlural} from '../lib/text.ts'
import {
  assertTraceTargetsExist,
  resolveExchangeSource,
  type TraceSource,
  toFirehoseSource,
  traceExchange,
} from '../operations/messages/trace/sources.ts'
import {
  autoDisableTapPrefix,
  disableTracingIfUnused,
  ensureTracing,
  isTracing,
  TapQueue,
  TracingMonitor,
} from '../operations/messages/trace/tap.ts'
import {
  formatTraceEvent,
  parseExchangeMessage,
  parseFirehoseMessage,
  type TraceEvent,
} from '../operations/messages/trace/trace_event.ts'
import {preflight} from '../operations/preflight.ts'
import {tapPrefix} from '../operations/temporary.ts'

const pollMs = 250
/** How long before its access token expires `trace_tail` stops, so that it can still disable tracing with that token. */
const cleanupMs = 20_000

/** Omits the trace of a publish of which `tap` has a copy already, and the deliveries to any `trace_tail` command. */
const isWorthPrinting = ({event, queues = []}: TraceEvent, tap: TapQueue) =>
  event === 'published' ? !queues.includes(tap.name) : !queues[0]?.startsWith(tapPrefix)

export default class TraceTail extends ApiCommand<typeof TraceTail> {
  static override isExtension = true
  static override summary = 'Print messages as they pass through the broker'
  static override description =
    'Print copies of published and delivered messages until you press Ctrl-C. This requires firehose tracing, which reduces broker throughput. --exchange needs it only to tell which messages are unroutable'
  static override usage = 'trace_tail [--published [<exchange>]] [--delivered [<queue>]] [--exchange <exchange[:key]>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders --exchange events:invoice.#',
    '<%= config.bin %> <%= command.id %> --vhost orders --enable --delivered invoices --count 10 --json',
  ]
  static override singleClusterReason = 'it streams its output'
  static override section = 'Messages'
  static override guides = ['firehose']
  static override access =
    'the management tag and all permissions for queues named rmqctl-trace-*; --enable needs the administrator tag'
  static override exits = {temporary: 'Timed out before --count messages were received'}
  static override verifyWith = 'list_vhosts name tracing'
  static override flags = {
    ...vhost,
    published: withOptionalValue(
      Flags.string({
        helpValue: '[<exchange>]',
        summary: 'Print messages that are published, to one exchange or to any',
      }),
    ),
    delivered: withOptionalValue(
      Flags.string({
        helpValue: '[<queue>]',
        summary: 'Print messages that are delivered to consumers, from one queue or from any',
      }),
    ),
    exchange: Flags.string({
      exclusive: ['published', 'delivered'],
      helpValue: '<exchange[:key]>',
      summary: 'Print messages sent to an exchange, optionally for one routing key',
    }),
    count: Flags.integer({min: 1, helpValue: '<count>', summary: 'Stop after this many messages'}),
    enable: Flags.boolean({summary: 'Enable tracing while the command runs'}),
    ...timeout,
  }
  static override effect = 'write' as const

  override get needs(): Need[] {
    return [...needAll('rmqctl-trace-.*'), toNeed('read', this.flags.exchange ?? traceExchange)]
  }

  protected override validate() {
    const {formatter} = this.flags
    if (formatter !== undefined && !/^(string|json|json_stream)$/i.test(formatter))
      throw new UsageError('trace_tail does not support this formatter: omit it, or use --json')
  }

  protected override banner() {
    return `Following messages in vhost '${this.flags.vhost}' ...`
  }

  protected override async preflight() {
    if (this.flags.enable) await preflight(this.client, {purpose: 'enable tracing'})
  }

  protected override async work() {
    const {vhost, exchange} = this.flags
    if (exchange === undefined) await assertTraceTargetsExist(this.client, vhost, this.flags)
    const source =
      exchange === undefined
        ? toFirehoseSource(this.flags)
        : await resolveExchangeSource(this.client, vhost, exchange, this.flags.enable)
    const usesTracing = exchange === undefined || (await this.#tracesOtherKeys(source))
    if (this.isDryRun) {
      const {name} = new TapQueue(this.client, vhost, tapPrefix)
      const tapNeeds = accessKinds.map((access) => toNeed(access, name))
      await assertPermitted(this.client, {vhost, needs: [...tapNeeds, toNeed('read', source.exchange)]})
    }
    const {timeout, ...settingsWithoutTimeout} = this.connection.settings
    const client = connect(this.context, settingsWithoutTimeout)
    const {shutdown} = this.context
    const prefix = usesTracing ? await this.#ensureTracing(client) : tapPrefix
    if (this.isDryRun) return client.close()
    const tap = new TapQueue(client, vhost, prefix)
    const controller = new AbortController()
    let closing: Promise<void> | undefined
    const close = () => {
      controller.abort()
      closing ??= tap
        .close()
        .then(() => (prefix === autoDisableTapPrefix ? disableTracingIfUnused(client, vhost) : undefined))
        .catch((error) => {
          this.warn(`tracing may still be on in vhost '${vhost}': turn it off with trace_off.`)
          throw error
        })
      return closing
    }
    const stopWatching = shutdown.addHook(close)
    try {
      // A deferred signal can take effect now that the hook turns tracing off again.
      shutdown.reraise()
      if (closing) return
      await tap.open(source)
      const isTraced = usesTracing && (exchange === undefined || (await this.#addFirehose(tap, source)))
      await this.#noteBlindSpot(source, isTraced)
      const monitor = isTraced ? new TracingMonitor(client, vhost) : undefined
      await this.#follow(tap, monitor, controller.signal, timeout)
    } catch (error) {
      // The queue is gone because the command was interrupted.
      if (!closing) throw error
    } finally {
      // An interruption has to wait until tracing is disabled.
      await close().finally(async () => {
        stopWatching()
        await client.close()
      })
    }
  }

  /** Whether the firehose is to supply the messages that the bindings of `source` miss. */
  async #tracesOtherKeys({exchange, keys, missesOtherKeys}: TraceSource): Promise<boolean> {
    if (!missesOtherKeys) return false
    if (this.flags.enable || (await isTracing(this.client, this.flags.vhost))) return true
    if (keys.length > 0) return false
    const advice = `add --enable to trace its unroutable messages, or specify a routing key, as in ${exchange}:KEY`
    throw new ToolError(`exchange '${exchange}' has no bindings: ${advice}.`, 'unavailable')
  }

  /** Returns `false` if the user may not read the firehose, and can follow the bound keys without it. */
  async #addFirehose(tap: TapQueue, {exchange, keys}: TraceSource): Promise<boolean> {
    try {
      await tap.bind(toFirehoseSource({published: exchange}))
      return true
    } catch (error) {
      const isOptional = !this.flags.enable && keys.length > 0
      if (isOptional && isNoPermission(error)) return false
      throw error
    }
  }

  async #noteBlindSpot({exchange, missesOtherKeys}: TraceSource, isTraced: boolean): Promise<void> {
    if (missesOtherKeys && !isTraced)
      this.io.warn(
        `Note: unroutable messages are not shown, because only the bound keys of '${exchange}' can be followed without tracing. To see them, add --enable, as an administrator.`,
      )
    if (isTraced && Number((await listStates(this.client))?.length) > 1)
      this.io.warn(
        `Note: ${missesOtherKeys ? 'unroutable ' : ''}messages are shown only for the clients of ${(await this.client.getServingNode()).node}, because each node traces its own. For another node, use its --url.`,
      )
  }

  /** With --enable, a signal has to wait, since tracing may then have to be turned off again. */
  #ensureTracing(client: HttpClient): Promise<string> {
    const {vhost, enable} = this.flags
    const ensure = () => ensureTracing(client, vhost, enable)
    const notice = 'Waiting for the broker. Interrupt again to exit immediately, which may leave tracing on.'
    return enable ? this.context.shutdown.defer(notice, ensure) : ensure()
  }

  async #follow(
    tap: TapQueue,
    monitor: TracingMonitor | undefined,
    signal: AbortSignal,
    timeout = Number.POSITIVE_INFINITY,
  ) {
    const {count = Number.POSITIVE_INFINITY, exchange} = this.flags
    const read = (message: ReceivedMessage) =>
      exchange === undefined || (monitor && message.exchange === traceExchange)
        ? parseFirehoseMessage(message)
        : parseExchangeMessage(message)
    const deadline = clock.now() + timeout * 1000
    // The messages that are in the tap at the deadline are still printed.
    let backlog = Number.POSITIVE_INFINITY
    for (let remaining = count; remaining > 0 && !signal.aborted;) {
      await this.#assertTimeToDisableTracing(tap)
      const isOverdue = clock.now() > deadline
      const messages = await tap.fetchMessages(Math.min(remaining, backlog, 100))
      const events = messages.map(read).filter((event) => isWorthPrinting(event, tap))
      for (const event of events) this.#printEvent(event)
      remaining -= events.length
      if (isOverdue) backlog = Math.min(backlog - messages.length, messages.at(-1)?.message_count ?? 0)
      if (backlog <= 0) return this.#assertCountReached(remaining, timeout)
      if (messages.length > 0) continue
      await monitor?.warnIfOff()
      await clock.sleep(pollMs)
    }
  }

  async #assertTimeToDisableTracing(tap: TapQueue): Promise<void> {
    if (tap.name.startsWith(autoDisableTapPrefix) && (await this.client.login.getRemainingMs()) < cleanupMs)
      throw new ToolError(`the token is about to expire: ${tokenAdvice}.`, 'noPermission')
  }

  #printEvent(event: TraceEvent): void {
    const {formatter = 'string'} = this.flags
    if (formatter.toLowerCase() === 'string') this.io.printLines([formatTraceEvent(event)])
    else this.io.logVerbatim(stringify(event))
  }

  #assertCountReached(remaining: number, timeout: number): void {
    const {count} = this.flags
    if (count === undefined || remaining <= 0) return
    const received = count - remaining
    throw new ToolError(
      `only ${received} of ${pluralize(count, 'message')} ${selectPlural(received, 'was', 'were')} received in ${pluralize(timeout, 'second')}.`,
      'temporary',
    )
  }
}
