import * as overview from '../../client/api/overview.js'
import type {HttpClient} from '../../client/http/client.js'
import {HttpError, isTransient, MissingFromApi, TimedOut, ToolError} from '../../lib/errors.js'
import type {Io} from '../../output/io.js'
import type {ViaCall} from '../via/call.js'

/** Hands a command over to the node's own tool (--via) when the management API lacks something or does not answer. */
export class NodeFallback {
  /** Whether the tool can still take the command over. */
  isAvailable = true
  /** Why the management API does not answer, as a clause. */
  #outage: string | undefined
  readonly #planCall: (reason: string) => Promise<ViaCall>

  /** @param planCall works out what to tell the tool. Throws a ToolError when the tool cannot run this command. */
  constructor(
    private readonly io: Io,
    planCall: (reason: string) => Promise<ViaCall>,
  ) {
    this.#planCall = planCall
  }

  /** Asks the API one question before the command prints, reads or changes anything: later it could not be handed over. */
  async expectAnswer(client: HttpClient): Promise<void> {
    await overview.get(client).catch((error) => {
      this.#outage = describeOutage(error)
      if (this.#outage !== undefined) throw error
    })
  }

  /** What to tell the tool, or nothing when it cannot run the command, or when the command has already changed something. */
  async plan(reason: string, client?: HttpClient): Promise<ViaCall | undefined> {
    if (!this.isAvailable || client?.changes.hasStarted) return undefined
    try {
      return await this.#planCall(reason)
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      this.io.warn(`Note: the node's own tool cannot do it: ${error.message}`)
      this.isAvailable = false
      return undefined
    }
  }

  /** The same for a command that has failed: nothing when the tool would not help. */
  async planAfter(error: unknown, client?: HttpClient): Promise<ViaCall | undefined> {
    const isMissing = error instanceof MissingFromApi
    const reason = isMissing ? error.limitation : this.#outage
    const planned = reason === undefined ? undefined : await this.plan(reason, client)
    if (!planned) return undefined
    // The tool prints a banner of its own.
    this.io.deferLine(undefined)
    if (!isMissing) this.io.warn(`Note: ${reason}, so the node's own tool does it.`)
    return planned
  }
}

/** Why the management API does not answer at all, as a clause. Nothing for any other error. */
function describeOutage(error: unknown): string | undefined {
  if (!(error instanceof ToolError) || !isTransient(error)) return undefined
  if (HttpError.is(error, 429) || (error instanceof TimedOut && error.limit === 'deadline')) return undefined
  return error.message.replace(/(: .*|\.)$/s, '')
}
