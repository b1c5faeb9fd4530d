import type {HttpClient} from '../../client/http/client.ts'
import {summarizeChanges} from '../../client/http/unknown_outcomes.ts'
import type {Context} from '../../output/context.ts'
import {type AdminConfiguration, isEnabled} from './configuration.ts'
import {openConnection} from './connection.ts'
import {AdminCommandError, translateError} from './errors.ts'

/** The settings that control what a command does and prints, not how it connects. */
export interface CommandSettings {
  format: string
  /** The virtual host that a flag or a setting specifies. If it is `undefined`, lists cover all virtual hosts. */
  vhost: string | undefined
  /** The virtual host of commands such as `declare` if `vhost` is `undefined`. */
  declareVhost: string
  sort: string | undefined
  isSortReversed: boolean
  depth: number
  /** Whether `depth` is set. A list then defaults to all columns instead of its usual ones. */
  hasDepth: boolean
  isVerbose: boolean
  /** The value of --request-timeout, in seconds. */
  requestTimeout: number
}

function parseDepth(text = '1'): number {
  if (/^\d+$/.test(text)) return Number(text)
  throw new AdminCommandError(`The depth must be an integer, not ${text}.`)
}

/** A connection to a broker, with the settings and the error reporting of rabbitmqadmin. */
export class AdminSession {
  readonly context: Context
  readonly client: HttpClient
  readonly settings: CommandSettings

  private constructor(context: Context, client: HttpClient, settings: CommandSettings) {
    this.context = context
    this.client = client
    this.settings = settings
  }

  static async connect(configuration: AdminConfiguration, context: Context): Promise<AdminSession> {
    const {client, vhost, requestTimeout} = await openConnection(configuration, context)
    const {values} = configuration
    const settings = {
      format: values.format ?? 'table',
      vhost: values.vhost || vhost,
      declareVhost: values.declare_vhost ?? '/',
      sort: values.sort,
      isSortReversed: isEnabled(values.sort_reverse),
      depth: parseDepth(values.depth),
      hasDepth: values.depth !== undefined,
      isVerbose: isEnabled(values.verbose ?? 'True'),
      requestTimeout,
    }
    return new AdminSession(context, client, settings)
  }

  /** The host name in the URL of the management API, for the texts that rabbitmqadmin prints. */
  get host(): string {
    return new URL(this.client.url).hostname
  }

  log(message: string): void {
    if (this.settings.isVerbose) this.context.io.logVerbatim(message)
  }

  /** Sends requests, and gives a failure rabbitmqadmin's message, which names `apiPath` (below `/api`, with query). */
  async send<T>(apiPath: string, sendRequests: (client: HttpClient) => Promise<T>): Promise<T> {
    const {changes} = this.client
    let removeHook = () => {}
    // Warns that an interrupted change may have taken effect.
    changes.beforeFirstChange = () => {
      removeHook = this.context.shutdown.addHook(() => this.context.io.alert(summarizeChanges(changes)))
    }
    try {
      return await sendRequests(this.client)
    } catch (error) {
      const {pathname} = new URL(this.client.url)
      throw translateError(error, `${pathname.replace(/\/$/, '')}/api${apiPath}`, this.settings.requestTimeout)
    } finally {
      removeHook()
    }
  }
}
