import * as overview from '../../client/api/overview.js'
import {type Term, termMap} from '../../lib/erlang/term.js'
import {MissingFromApi, ToolError} from '../../lib/errors.js'
import type {ConnectedCommand} from './connected_command.js'

/** The node that a command acts on: that of -n, or else the one that serves its requests. */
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

  /** Whether this node is the one that serves the command's HTTP requests. */
  async isServing(): Promise<boolean> {
    const requested = this.#command.connection.settings.node?.name
    return requested === undefined || requested === (await this.#getServingName())
  }

  /**
   * Checks that the command's node (-n) is the one that answers its HTTP requests. Some endpoints cover only that node.
   *
   * @param subject what the endpoint covers, as a noun for the error message, such as `its log files`
   * @throws MissingFromApi (69) if the command acts on another node
   */
  async assertServing(subject: string, verb = 'reports'): Promise<void> {
    if (await this.isServing()) return
    throw new MissingFromApi(
      `the management API ${verb} ${subject} only for the serving node (${await this.#getServingName()})`,
      `use the URL of ${await this.getName()}`,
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
   * Returns the node name for a JSON or YAML result. If the name cannot be fetched, it warns and returns `null`, so that a
   * command that has already done its work does not fail.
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
