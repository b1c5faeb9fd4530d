import * as overview from '../../client/api/overview.ts'
import {countNodes} from '../../client/api/versions.ts'
import {type Term, termMap} from '../../lib/erlang/term.ts'
import {ignoreError, MissingFromApi, ToolError} from '../../lib/errors.ts'
import type {ConnectedCommand} from './connected_command.ts'

/** The node that a command acts on: that of -n, or else the serving node. */
export class CommandNode {
  readonly #command: ConnectedCommand
  readonly #getSelectedName: () => string | undefined

  constructor(command: ConnectedCommand, getSelectedName: () => string | undefined) {
    this.#command = command
    this.#getSelectedName = getSelectedName
  }

  /** Returns the node's full name, such as `rabbit@mq1`. Without -n, it asks the broker. */
  async getName(): Promise<string> {
    return this.#getSelectedName() ?? this.#getServingName()
  }

  async #getServingName(): Promise<string> {
    return (await overview.get(this.#command.client)).node
  }

  async isServing(): Promise<boolean> {
    const requested = this.#command.connection.settings.node?.name
    return requested === undefined || requested === (await this.#getServingName())
  }

  /**
   * Checks that this is the serving node, which is the only one that some endpoints cover.
   *
   * @param subject what the endpoint covers, such as `its log files`
   * @throws MissingFromApi (69)
   */
  async assertServing(subject: string, verb = 'reports'): Promise<void> {
    if (await this.isServing()) return
    throw new MissingFromApi(
      `the management API ${verb} ${subject} only for the serving node (${await this.#getServingName()})`,
      `use the URL of ${await this.getName()}`,
    )
  }

  /** Tells the user of a cluster that a setting is only that of the serving node. */
  async noteOwnSetting(setting: string): Promise<void> {
    const {client, io} = this.#command
    if (io.options.isCompatibilityMode || ((await countNodes(client).catch(ignoreError(ToolError))) ?? 1) === 1) return
    io.warnOnce(
      `Note: each node has its own ${setting}, and this is ${await this.#getServingName()}. For another, use its --url.`,
      io,
    )
  }

  /**
   * Fetches the node's name in advance, if the JSON or YAML result will include it. Call it before a change after which
   * rmqctl may be unable to log in, such as changing its own user's password.
   */
  async prefetch(): Promise<void> {
    if (this.#command.printer.isObjectFormat) await this.getName()
  }

  /**
   * If the name cannot be fetched, this warns and returns `null`, so that a command that has done its work succeeds.
   */
  getNameForResult(): Promise<string | null> {
    return this.getName().catch((error) => {
      if (!(error instanceof ToolError)) throw error
      this.#command.io.warn(`Warning: the command succeeded, but the name of the node is unknown: ${error.message}`)
      return null
    })
  }

  /** Returns `{node, result: 'ok', value}` for the JSON and YAML formatters, as rabbitmqctl does, and otherwise `value`. */
  async wrapResult(value: Term): Promise<Term> {
    if (!this.#command.printer.isObjectFormat) return value
    return termMap({node: await this.getNameForResult(), result: 'ok', value})
  }
}
