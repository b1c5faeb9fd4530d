import type {HttpClient} from '../../client/http/client.js'
import type {Context} from '../../output/context.js'
import {type Configuration, isOn} from './configuration.js'
import {openConnection} from './connection.js'
import {explainFailure} from './explain_failure.js'
import {Failure} from './failures.js'

/** What the options say about the work itself. */
interface Settings {
  format: string
  /** The virtual host, if one was chosen. */
  vhost: string | undefined
  /** The virtual host to use otherwise, unless a command works on all of them. */
  declareVhost: string
  sort: string | undefined
  isSortReversed: boolean
  depth: number
  /** Whether a depth was chosen. Then all columns are printed. */
  hasDepth: boolean
  isVerbose: boolean
}

function parseDepth(text = '1'): number {
  if (/^\d+$/.test(text)) return Number(text)
  throw new Failure(`The depth must be a whole number, not ${text}.`)
}

/** A connection to a broker, and how to speak about it. */
export class Broker {
  readonly #requestTimeout: number

  private constructor(
    readonly context: Context,
    readonly client: HttpClient,
    readonly settings: Settings,
    requestTimeout: number,
  ) {
    this.#requestTimeout = requestTimeout
  }

  static async connect(configuration: Configuration, context: Context): Promise<Broker> {
    const {client, vhost, requestTimeout} = await openConnection(configuration, context)
    const {values} = configuration
    const settings = {
      format: values.format ?? 'table',
      vhost: values.vhost || vhost,
      declareVhost: values.declare_vhost ?? '/',
      sort: values.sort,
      isSortReversed: isOn(values.sort_reverse),
      depth: parseDepth(values.depth),
      hasDepth: values.depth !== undefined,
      isVerbose: isOn(values.verbose ?? 'True'),
    }
    return new Broker(context, client, settings, requestTimeout)
  }

  /** The host that answers, for messages. */
  get host(): string {
    return new URL(this.client.url).hostname
  }

  /** Prints a remark, unless `--quiet` is given. */
  say(sentence: string): void {
    if (this.settings.isVerbose) this.context.io.log(sentence)
  }

  /**
   * Sends requests. If one of them fails, the error has the words of the original.
   * @param address what the original calls the object: its path and query below `/api`
   */
  async send<T>(address: string, requests: (client: HttpClient) => Promise<T>): Promise<T> {
    const stopWatching = this.#watch()
    try {
      return await requests(this.client)
    } catch (error) {
      const {pathname} = new URL(this.client.url)
      throw explainFailure(error, `${pathname.replace(/\/$/, '')}/api${address}`, this.#requestTimeout)
    } finally {
      stopWatching()
    }
  }

  /** If a change is interrupted, says that it may have taken effect. */
  #watch(): () => void {
    const {changes} = this.client
    let stopWatching = () => {}
    changes.beforeFirstChange = async () => {
      const {summarizeChanges} = await import('../../client/http/unknown_outcomes.js')
      stopWatching = this.context.shutdown.addHook(() => this.context.io.error(summarizeChanges(changes)))
    }
    return () => stopWatching()
  }
}
