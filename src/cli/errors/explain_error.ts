import * as vhosts from '../../client/api/vhosts.js'
import {NodeNotRunning, VhostNotFound} from '../../client/broker_errors.js'
import type {HttpClient} from '../../client/http/client.js'
import {formatRetryAdvice} from '../../client/http/unknown_outcomes.js'
import {BrokerError, NothingChanged, TimedOut, ToolError, UnexpectedResponse, UnknownOutcome} from '../../lib/errors.js'
import type {Output} from '../../output/io.js'
import type {ErrorTexts} from './error_texts.js'

/** What a command contributes to its error messages. */
export interface ErrorContext {
  stderr: Output
  texts: ErrorTexts
  verifyWith: string | undefined
  client: HttpClient
  /** The flag, variable or key that names the node. */
  nodeSource: string | undefined
  isObjectFormat: boolean
  findNode: () => Promise<string>
  timeoutError: () => ToolError
}

/** Converts an error to rabbitmqctl's message for this command, and adds advice. */
export async function explainError(error: Error, context: ErrorContext): Promise<Error> {
  const {client, timeoutError, nodeSource = '--node'} = context
  const unknownOutcome = UnknownOutcome.findInCauses(error)
  if (unknownOutcome) return withRetryAdvice(error as ToolError, unknownOutcome, context)
  if (isTimeout(error)) return timeoutError()
  if (error instanceof NothingChanged && client.changes.effectiveCount > 0)
    return new ToolError(`the command stopped after it had made changes: ${error.reason}`, 'partial', {cause: error})
  if (!(error instanceof ToolError) && client.recentRequests.length > 0) return toUnexpectedResponse(error, client)
  // The node name may come from a variable or a profile that the user has forgotten.
  if (error instanceof NodeNotRunning)
    return new ToolError(
      `${error.message} Start ${error.subject}, use a URL of its cluster, or remove ${nodeSource}.`,
      error.exit,
    )
  if (!(error instanceof BrokerError)) return error
  const converted = await toRabbitmqctlError(error, context)
  const suggestsVhost = error instanceof VhostNotFound && context.stderr.isInteractive && !context.isObjectFormat
  return suggestsVhost ? vhosts.withNameSuggestion(client, error.subject, converted) : converted
}

const isTimeout = (error: Error) => error instanceof TimedOut && error.limit === 'deadline'

function withRetryAdvice(error: ToolError, unknownOutcome: UnknownOutcome, {verifyWith, timeoutError}: ErrorContext) {
  const {cause, description} = unknownOutcome
  const message =
    error === unknownOutcome && isTimeout(cause) ? `${timeoutError().message}. ${description}` : error.message
  return new ToolError(`${message} ${formatRetryAdvice(verifyWith)}`, error.exit, {cause: error, layout: error.layout})
}

/** For a runtime error while processing a response, which is more likely caused by the response than by a bug. */
function toUnexpectedResponse(error: Error, {url, recentRequests}: HttpClient) {
  const message = `the response from ${url} to ${recentRequests.join(', ')} is invalid (${error.message}): is it RabbitMQ's management API?`
  return new UnexpectedResponse(message, {cause: error})
}

async function toRabbitmqctlError(error: BrokerError, {texts, isObjectFormat, findNode}: ErrorContext) {
  const errorText = texts[error.name]?.(error.subject)
  if (!errorText) return error
  const {text, exit, json} = errorText
  if (!json || !isObjectFormat) return ToolError.block(text, exit)
  return ToolError.bare(JSON.stringify({message: json, node: await findNode(), result: 'error'}), exit)
}
