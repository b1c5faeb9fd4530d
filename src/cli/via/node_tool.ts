import * as overview from '../../client/api/overview.js'
import type {HttpClient} from '../../client/http/client.js'
import {HttpError, isTransient, MissingFromApi, TimedOut, ToolError} from '../../lib/errors.js'
import type {Io} from '../../output/io.js'
import type {ViaCall} from './call.js'

/** Hands a command over to the node's CLI tool (--via) when the management API lacks a feature or is unreachable. */
export class NodeFallback {
  /** Whether the tool can still take the command over. */
  isAvailable = true
  /** Why the management API is unreachable, as a clause. */
  #outage: string | undefined
  readonly #io: Io
  readonly #planCall: (reason: string) => Promise<ViaCall>

  /** @param planCall builds the tool's command line, and throws a ToolError if the tool cannot run the command */
  constructor(io: Io, planCall: (reason: string) => Promise<ViaCall>) {
    this.#io = io
    this.#planCall = planCall
  }

  /**
   * Sends one request before the command prints, reads or changes anything, after which it could not be handed over.
   */
  async assertApiResponds(client: HttpClient): Promise<void> {
    if (!this.isAvailable) return
    await overview.get(client).catch((error) => {
      this.#outage = describeOutage(error)
      if (this.#outage !== undefined) throw error
    })
  }

  /**
   * Returns the tool's command line, or `undefined` if it cannot run the command or the command has already made a
   * change.
   */
  async plan(reason: string, client?: HttpClient): Promise<ViaCall | undefined> {
    if (!this.isAvailable || client?.changes.hasStarted) return undefined
    try {
      return await this.#planCall(reason)
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      this.#io.warn(`Note: the node's CLI tool cannot be used: ${error.message}`)
      this.isAvailable = false
      return undefined
    }
  }

  /** Like `plan`, for a command that has failed. Returns `undefined` if the tool would not help. */
  async planAfter(error: unknown, client?: HttpClient): Promise<ViaCall | undefined> {
    const isMissing = error instanceof MissingFromApi
    const reason = isMissing ? error.limitation : this.#outage
    const call = reason === undefined ? undefined : await this.plan(reason, client)
    if (!call) return undefined
    // The tool prints its own banner.
    this.#io.deferLine(undefined)
    if (!isMissing) this.#io.warn(`Note: ${reason}, so the node's CLI tool is used.`)
    return call
  }
}

/** Why the management API is unreachable, as a clause; `undefined` for any other error. */
function describeOutage(error: unknown): string | undefined {
  if (!(error instanceof ToolError) || !isTransient(error)) return undefined
  if (HttpError.is(error, 429) || (error instanceof TimedOut && error.limit === 'deadline')) return undefined
  return error.summary
}
