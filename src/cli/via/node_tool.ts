import * as overview from '../../client/api/overview.js'
import {findDenial} from '../../client/api/session/denials.js'
import {HttpError, isTransient, MissingFromApi, TimedOut, ToolError, UsageError} from '../../lib/errors.js'
import type {Context} from '../../output/context.js'
import type {Connection} from '../connection/connection.js'
import {isNagiosMode} from '../parser/nagios_mode.js'
import {reportDryRun} from '../parser/variables.js'
import type {ViaCallOptions} from './call.js'
import type {ViaCall} from './run.js'

type CommandLine = Omit<ViaCallOptions, 'reason' | 'servingNode' | 'isFallback'>

const denialTexts = {
  login: "the management API refused rmqctl's login",
  permission: "rmqctl's user lacks a permission in the virtual host",
}

/**
 * Runs a command with one of RabbitMQ's own CLI tools, such as rabbitmqctl, reached through --via. Some commands use
 * the tool from the start. Others fall back to it if the management API lacks a feature, is unreachable or, in
 * compatibility mode, denies access.
 */
export class NodeTool {
  /**
   * The command's management API connection. Setting it enables the fallback to the node's CLI tool when the API cannot
   * serve the command.
   */
  fallbackFor: Connection | undefined
  /** Whether the tool has the command and all its flags. `chooseRoute` sets it. */
  acceptsCommandLine = false
  /** Why the management API is unreachable, as a clause. */
  #outage: string | undefined
  /**
   * Whether the management API has answered the test request of `assertApiResponds`. The command may have read stdin
   * since then. So if the API later denies access, rmqctl cannot fall back to a CLI tool that needs that input.
   */
  #hasResponded = false
  #servingNode: string | undefined
  readonly #command: {readonly context: Context}
  readonly #commandLine: CommandLine

  constructor(command: {readonly context: Context}, commandLine: CommandLine) {
    this.#command = command
    this.#commandLine = commandLine
  }

  /**
   * Whether the user has configured how to reach the node's CLI tool, with --via, RMQCTL_VIA or a profile's `via`. If
   * not, `prefer` does nothing. --kubernetes alone does not count, since many users lack the permission to run
   * `kubectl exec`.
   */
  get #hasVia(): boolean {
    return this.fallbackFor?.settings.via !== undefined
  }

  /**
   * Whether to fall back to the node's CLI tool if the management API denies access. This keeps a rabbitmqctl script
   * working after it has changed the password or permissions of rmqctl's own user. True only in compatibility mode, and
   * only if `via` is presumed to reach the same broker as the API URL.
   */
  get #mayBypassLogin(): boolean {
    return (
      this.fallbackFor?.settings.via?.belongsToUrl === true && this.#commandLine.invocation.tool.isCompatibilityMode
    )
  }

  /**
   * Chooses between the API and the node's CLI tool, and enables the fallback to the tool where it is possible. Commands
   * that exist only in rmqctl, and `--formatter nagios`, use the API even with --via-always.
   *
   * @param ownFlag a flag on the command line, such as `match`, that the tool would reject or ignore
   * @throws UsageError for such a flag with --via-always
   */
  chooseRoute(connection: Connection, ownFlag: string | undefined, avoidsFallback: boolean): 'http' | 'via' {
    const {command, tokens} = this.#commandLine.invocation
    const {settings, isShared} = connection
    if (command.entry.isExtension || isNagiosMode(tokens)) return 'http'
    if (ownFlag !== undefined) {
      if (!settings.isViaAlways) return 'http'
      throw new UsageError(
        `the node's CLI tool does not support --${ownFlag} here: to use the API, add --no-via-always`,
      )
    }
    this.acceptsCommandLine = true
    if (settings.isViaAlways) return 'via'
    // The tool writes to the process's stdout, so it cannot take part in a batch or in the merged output of several profiles.
    const ownsOutput = !isShared && !this.#command.context.io.stdout.isBuffered
    if ((settings.via || settings.kubernetes) && ownsOutput && !avoidsFallback) this.fallbackFor = connection
    return 'http'
  }

  /**
   * Builds the command line for the node's CLI tool.
   *
   * @param reason why the management API cannot run the command, as a clause
   * @throws ToolError if no setting says how to reach the tool, or if it cannot run the command
   */
  async plan(reason?: string): Promise<ViaCall> {
    return (await import('./call.js')).planViaCall(this.#command.context, {
      ...this.#commandLine,
      reason,
      servingNode: this.#servingNode,
      isFallback: this.fallbackFor !== undefined,
    })
  }

  /** Creates the error (69) that asks for --via. @param reason why the management API cannot run the command, as a clause */
  async createRequiredError(reason: string, notes?: readonly string[]): Promise<ToolError> {
    return (await import('./call.js')).createViaRequiredError(this.#command.context, this.#commandLine, reason, notes)
  }

  /**
   * Runs the node's CLI tool, or only prints its command line if `call.isPreview` is set.
   *
   * @throws AlreadyReported if the tool fails
   */
  async run(call: ViaCall): Promise<void> {
    const {context} = this.#command
    await (await import('./run.js')).runProgram(context, call)
    if (call.isPreview) reportDryRun(context.io, this.#commandLine.invocation)
  }

  /**
   * Hands the command to the node's CLI tool if `via` is set, the tool can run the command, and rmqctl has not yet sent
   * a write. Otherwise the command continues over HTTP.
   *
   * @param limitation what the management API lacks, such as `cannot force a deletion`
   * @throws MissingFromApi to hand the command over. The error is passed to `takeOverAfter`, which runs the tool.
   */
  async prefer(limitation: string): Promise<void> {
    if (!this.#hasVia) return
    const reason = `the management API ${limitation}`
    if (await this.#planFallback(reason)) throw new MissingFromApi(reason)
  }

  /**
   * Hands the command to the node's CLI tool as `prefer` does. Prints a warning if the command continues over HTTP
   * instead.
   *
   * @param limitation completes "the management API …", such as `has no process IDs`
   * @param outcome the end of the warning, such as `; printed empty`
   */
  async preferOrWarn(limitation: string, outcome = ''): Promise<void> {
    await this.prefer(limitation)
    this.#command.context.io.warn(`Warning: the management API ${limitation}${outcome}.`)
  }

  /**
   * If `via` is set, tests the API with one request. Call it before the command prints, reads stdin or changes anything, so
   * that the node's CLI tool can still run the whole command if the API is unreachable.
   */
  async assertApiResponds(): Promise<void> {
    if (!this.fallbackFor || !this.#hasVia) return
    const response = await overview.get(this.fallbackFor.client).catch((error) => {
      this.#outage = describeApiFailure(error)
      if (this.#outage !== undefined || (error instanceof ToolError && error.denial && this.#mayBypassLogin))
        throw error
    })
    this.#hasResponded = true
    this.#servingNode = response?.node
  }

  /**
   * Has the node's CLI tool run a command that has failed because the API lacks a feature, is unreachable or has denied
   * access.
   *
   * @throws `error` itself if it has another cause, if the tool cannot run the command, or if the command has already made a
   *   change
   */
  async takeOverAfter(error: unknown): Promise<void> {
    const {io} = this.#command.context
    const denial = await this.#describeDenial(error)
    const reason = error instanceof MissingFromApi ? error.limitation : (this.#outage ?? denial)
    const call = reason === undefined ? undefined : await this.#planFallback(reason)
    if (!call) throw error
    // The tool prints its own banner.
    io.deferLine(undefined)
    const note = `Note: ${reason}, so the node's CLI tool is used.`
    // The tool has more rights than the login, so even the log of a script must show that it took over.
    if (denial !== undefined) io.alert(note)
    else if (this.#outage !== undefined) io.warn(note)
    await this.run(call)
  }

  /**
   * Returns the reason to fall back to the node's CLI tool if `error` means that the management API has denied access.
   *
   * @returns `undefined` for any other error. Also `undefined` if the fallback is not allowed (see `#mayBypassLogin`),
   *   or if the tool needs standard input that rmqctl may already have read.
   */
  async #describeDenial(error: unknown): Promise<string | undefined> {
    if (!this.#mayBypassLogin || !this.fallbackFor?.isOpen) return undefined
    if (this.#commandLine.readsStdin && this.#hasResponded) return undefined
    const denial = await findDenial(this.fallbackFor.client, error)
    return denial && denialTexts[denial]
  }

  /**
   * Builds the call of the node's CLI tool for a command that the API cannot serve. Returns `undefined` if the tool cannot
   * run the command, or if rmqctl has already sent a write, which the tool would repeat.
   */
  async #planFallback(reason: string): Promise<ViaCall | undefined> {
    const connection = this.fallbackFor
    if (!connection || (connection.isOpen && connection.client.changes.hasStarted)) return undefined
    try {
      return await this.plan(reason)
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      const {io} = this.#command.context
      const note = `Note: the node's CLI tool cannot be used: ${error.message}`
      // A script would have run with the real tool, so its log must show the remedy.
      if (error instanceof (await import('./default_node.js')).NodeNameRequired) io.alert(note)
      else io.warn(note)
      this.fallbackFor = undefined
      return undefined
    }
  }
}

/** Why the management API is unreachable, as a clause; `undefined` for any other error. */
function describeApiFailure(error: unknown): string | undefined {
  if (!(error instanceof ToolError) || !isTransient(error)) return undefined
  if (HttpError.is(error, 429) || (error instanceof TimedOut && error.limit === 'deadline')) return undefined
  return error.summary
}
