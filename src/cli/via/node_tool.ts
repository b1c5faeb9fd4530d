import * as overview from '../../client/api/overview.ts'
import {findDenial} from '../../client/api/session/denials.ts'
import {UrlRequired} from '../../config/node_url.ts'
import {HttpError, isTransient, MissingFromApi, TimedOut, ToolError, UsageError} from '../../lib/errors.ts'
import type {Context} from '../../output/context.ts'
import type {Connection} from '../connection/connection.ts'
import {isNagiosMode} from '../parser/nagios_mode.ts'
import {reportDryRun} from '../parser/variables.ts'
import type {ViaCallOptions} from './call.ts'
import type {ViaCall} from './run.ts'

type CommandLine = Omit<ViaCallOptions, 'reason' | 'servingNode' | 'isFallback'>

const denialTexts = {
  login: "the management API refused rmqctl's login",
  permission: "rmqctl's user lacks a permission in the virtual host",
}

/**
 * Runs a command with the node's CLI tool (--via). Some commands use the tool from the start. Others fall back to it if
 * the management API lacks a feature, is unreachable or, in compatibility mode, denies access.
 */
export class NodeTool {
  /** The command's connection. Setting it enables the fallback. */
  fallbackFor: Connection | undefined
  /** Whether the tool has the command and all its flags. `chooseRoute` sets it. */
  acceptsCommandLine = false
  /** Why the management API is unreachable, as a clause. */
  #outage: string | undefined
  /** Whether the API has answered `assertApiResponds`. The command may have read stdin since then. */
  #hasResponded = false
  #servingNode: string | undefined
  readonly #command: {readonly context: Context}
  readonly #commandLine: CommandLine

  constructor(command: {readonly context: Context}, commandLine: CommandLine) {
    this.#command = command
    this.#commandLine = commandLine
  }

  /** --kubernetes alone does not count, since many users lack the permission to run `kubectl exec`. */
  get #hasVia(): boolean {
    return this.fallbackFor?.settings.via !== undefined
  }

  /**
   * Whether to fall back if the API denies access. This keeps a rabbitmqctl script working after it has changed the
   * password or permissions of rmqctl's own user.
   */
  get #mayBypassLogin(): boolean {
    return (
      this.fallbackFor?.settings.via?.belongsToUrl === true && this.#commandLine.invocation.tool.isCompatibilityMode
    )
  }

  /**
   * Chooses between the API and the tool, and enables the fallback where it is possible.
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
   * @param reason why the management API cannot run the command, as a clause
   * @throws ToolError if no setting says how to reach the tool, or if it cannot run the command
   */
  async plan(reason?: string): Promise<ViaCall> {
    return (await import('./call.ts')).planViaCall(this.#command.context, {
      ...this.#commandLine,
      reason,
      servingNode: this.#servingNode,
      isFallback: this.fallbackFor !== undefined,
    })
  }

  /** Creates the error (69) that asks for --via. */
  async createRequiredError(reason: string, notes?: readonly string[]): Promise<ToolError> {
    return (await import('./call.ts')).createViaRequiredError(this.#command.context, this.#commandLine, reason, notes)
  }

  /** Runs the tool, or only prints its command line for a preview. @throws AlreadyReported if the tool fails */
  async run(call: ViaCall): Promise<void> {
    const {context} = this.#command
    await (await import('./run.ts')).runProgram(context, call)
    if (call.isPreview) reportDryRun(context.io, this.#commandLine.invocation)
  }

  /**
   * Hands the command to the tool if `via` is set, the tool can run it, and rmqctl has not yet sent a write.
   *
   * @param limitation completes "the management API …", such as `cannot force a deletion`
   * @throws MissingFromApi to hand the command over to `takeOverAfter`
   */
  async prefer(limitation: string): Promise<void> {
    if (!this.#hasVia) return
    const reason = `the management API ${limitation}`
    if (await this.#planFallback(reason)) throw new MissingFromApi(reason)
  }

  /** Like `prefer`, but warns if the command continues over HTTP. `outcome` ends the warning: `; printed empty`. */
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
   * Has the tool run a command that has failed because the API lacks a feature, is unreachable or has denied access.
   *
   * @throws `error` itself if it has another cause, if the tool cannot run the command, or after a change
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

  /** Returns the reason to fall back after a denial, unless the tool needs stdin that rmqctl may already have read. */
  async #describeDenial(error: unknown): Promise<string | undefined> {
    if (!this.#mayBypassLogin || !this.fallbackFor?.isOpen) return undefined
    if (this.#commandLine.readsStdin && this.#hasResponded) return undefined
    const denial = await findDenial(this.fallbackFor.client, error)
    return denial && denialTexts[denial]
  }

  /** Returns `undefined` if the tool cannot run the command, or would repeat a write that rmqctl has already sent. */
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
      if (error instanceof (await import('./default_node.ts')).NodeNameRequired) io.alert(note)
      else io.warn(note)
      this.fallbackFor = undefined
      return undefined
    }
  }
}

/** Why the management API is unreachable, as a clause; `undefined` for any other error. */
function describeApiFailure(error: unknown): string | undefined {
  if (error instanceof UrlRequired) return error.summary
  if (!(error instanceof ToolError) || !isTransient(error)) return undefined
  if (HttpError.is(error, 429) || (error instanceof TimedOut && error.limit === 'deadline')) return undefined
  return error.summary
}
