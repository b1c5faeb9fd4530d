import * as Args from '@oclif/core/args'
import {RemovalCommand} from '../cli/base/removal.ts'
import type {ErrorTexts} from '../cli/errors/error_texts.ts'
import {prepareCloseReason} from '../cli/flags/close_reason.ts'
import {assertNoHiddenClient} from '../cli/lists/hidden_clients.ts'
import {bulkFlags} from '../cli/parser/flags.ts'
import {decodeConnectionName} from '../cli/views/connection_names.ts'
import {amqpConnectionColumns} from '../cli/views/connections.ts'
import * as connections from '../client/api/connections/index.ts'
import {ConnectionNotFound} from '../client/broker_errors.ts'
import type {HttpClient} from '../client/http/client.ts'
import {ToolError} from '../lib/errors.ts'

/** Matches a pid, such as `<rabbit@mq1.17.812.0>`, which rabbitmqctl prints and which names internal connections. */
const pidPattern = /^<.*>$/s

/** Matches a full name, such as `10.0.0.5:50123 -> 10.0.0.1:5672`, or a pid, but not a client's address alone. */
const fullNamePattern = /->|^</

/** Matches the dash that ends an unquoted connection name after the shell has taken `>` for a redirection. */
const truncationPattern = /(?<=:\d+)-$/

export default class CloseConnection extends RemovalCommand<typeof CloseConnection, connections.Connection> {
  static override summary = 'Close a connection'
  static override usage = 'close_connection <connection name> <explanation>'
  static override examples = [
    `<%= config.bin %> <%= command.id %> '10.0.0.5:50123 -> 10.0.0.1:5672' 'maintenance, please reconnect'`,
    `<%= config.bin %> <%= command.id %> 10.0.0.5:50123 'maintenance, please reconnect'`,
  ]
  static override section = 'Operations'
  static override guides = ['connections']
  static override limitation =
    'process IDs from rabbitmqctl are not accepted; use the pid or the name that rmqctl list_connections prints. --match finds clients of any protocol, also by address or client-provided name; --where alone selects only AMQP clients'
  static override access = "the management tag; the administrator tag to close other users' connections"
  static override verifyWith = 'list_connections'
  static override args = {
    name: Args.string({
      required: true,
      description:
        'Connection name or pid from list_connections, or the client address, client-provided name or MQTT client ID',
    }),
    explanation: Args.string({required: true, description: 'Reason to send to the client'}),
  }
  /** There is no --if-exists, because the API lists a new connection only after a delay, so it may still exist. */
  static override flags = bulkFlags
  static override errorTexts: ErrorTexts = {
    ConnectionNotFound: (name) => ({
      text: pidPattern.test(name)
        ? `there is no connection '${name}', and the management API does not accept process IDs: use the pid that rmqctl list_connections prints.`
        : `there is no connection '${name}': see list_connections, or list_mqtt_connections, list_stomp_connections and list_stream_connections.`,
      exit: 'dataError',
    }),
  }

  static override columns = amqpConnectionColumns
  static override defaultColumns = ['name', 'user', 'user_provided_name']
  static override wording = {one: 'connection', many: 'connections', verb: 'close', done: 'closed'}

  #reason: Promise<connections.CloseReason> | undefined

  protected readonly targets = {
    // Like a name, --match covers every protocol. --where alone selects the rows of list_connections.
    list: (fields: string[]) =>
      (this.flags.match === undefined ? connections.list : connections.listClients)(this.client, ['node', ...fields]),
    isProtected: ({name}: connections.Connection) => pidPattern.test(name),
    remove: async ({name, isShared}: connections.Connection, client: HttpClient) => {
      if (isShared) throw new ToolError('a connection to another node has the same name', 'dataError')
      this.#reason ??= prepareCloseReason(this.client, this.args.explanation)
      await connections.close(client, name, await this.#reason)
    },
  }

  protected override banner() {
    return `Closing connection ${this.args.name}, reason: ${this.args.explanation}...`
  }

  protected override async work() {
    await super.work()
    if (!this.selection) return
    const selection = {kind: 'connection', vhost: undefined, conditions: this.selection.conditions} as const
    const advice = 'Use an administrator, or select your own with --where user=NAME.'
    await assertNoHiddenClient(this.client, selection, "other users' connections stay open", advice)
  }

  protected override async perform() {
    const {name, explanation} = this.args
    const reason = await prepareCloseReason(this.client, explanation)
    try {
      await connections.close(this.client, decodeConnectionName(name), reason)
    } catch (error) {
      if (!(error instanceof ConnectionNotFound)) throw error
      if (pidPattern.test(name)) await this.via.prefer('does not accept process IDs')
      const resolvedName = fullNamePattern.test(name) ? undefined : await this.#findByClient()
      if (resolvedName === undefined) throw error
      await connections.close(this.client, resolvedName, reason)
    }
  }

  /** Returns the full name of the connection that has the argument as its client address or client-provided name. */
  async #findByClient(): Promise<string | undefined> {
    const client = this.args.name.replace(truncationPattern, '')
    const [first, ...others] = await connections.findByClient(this.client, client)
    if (others.length > 0)
      throw new ToolError(
        `'${client}' has ${others.length + 1} connections: close them all with --match, or one by one, such as '${first}'.`,
        'dataError',
      )
    if (first !== undefined && truncationPattern.test(this.args.name))
      this.io.warn('Note: your shell treated the > in the name as a redirection and created a file. Quote the name.')
    return first
  }
}
