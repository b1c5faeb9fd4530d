import {findDenial, listRemedies} from '../../client/api/session/denials.ts'
import {withNameSuggestion} from '../../client/api/vhosts/access.ts'
import {isNotFound, NodeNotRunning, VhostNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {MissingPermission} from '../../client/http/missing_permission.ts'
import type {Need} from '../../client/http/needs.ts'
import {formatRetryAdvice} from '../../client/http/unknown_outcomes.ts'
import {
  BrokerError,
  ignoreError,
  NoSuchObject,
  NothingChanged,
  ResponseOverdue,
  TimedOut,
  TooLarge,
  ToolError,
  UnexpectedResponse,
  UnknownOutcome,
} from '../../lib/errors.ts'
import {suggestMatch} from '../../lib/wildcards.ts'
import type {CommandNode} from '../connection/command_node.ts'
import type {ConnectedCommand} from '../connection/connected_command.ts'
import type {CommandInvocation} from '../parser/invocation.ts'
import type {ErrorTexts} from './error_texts.ts'

interface ErrorContext {
  command: ConnectedCommand & {node: CommandNode; invocation: CommandInvocation; needs?: readonly Need[]}
  errorTexts: ErrorTexts
  verifyWith: string | undefined
  timeoutError: () => ToolError
  /** The remedies to suggest if an API response exceeds rmqctl's size limit, such as `request fewer columns`. */
  sizeAdvice: string[]
}

/** Converts an error to rabbitmqctl's message for this command, and adds advice. */
export async function explainError(error: Error, context: ErrorContext): Promise<Error> {
  const converted = await convertError(error, context)
  return converted instanceof ToolError ? withGrantAdvice(converted, context.command) : converted
}

async function convertError(error: Error, context: ErrorContext): Promise<Error> {
  const {client, connection, io, printer} = context.command
  const nodeSource = connection.settings.node?.source ?? '--node'
  hintAtMatch(error, context.command)
  const unknownOutcome = UnknownOutcome.findInCauses(error)
  if (unknownOutcome) return withRetryAdvice(error as ToolError, unknownOutcome, context)
  // The default timeout of list_queues equals the limit of the broker, so raising it would not help.
  if (isTimeout(error) && error.cause instanceof ResponseOverdue)
    return new ToolError(`${context.timeoutError().message}. ${error.cause.message}`, 'temporary')
  if (isTimeout(error)) return context.timeoutError()
  if (error instanceof TooLarge && error.detail === undefined && context.sizeAdvice.length > 0)
    return new TooLarge({summary: error.summary, detail: `${context.sizeAdvice.join(', or ')}.`}, {cause: error})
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
  const suggestsVhost = error instanceof VhostNotFound && io.stderr.isInteractive && !printer.isObjectFormat
  return suggestsVhost ? withNameSuggestion(client, error.subject, converted) : converted
}

async function withGrantAdvice(
  error: ToolError,
  {client, invocation, needs}: ErrorContext['command'],
): Promise<ToolError> {
  const missing = MissingPermission.findInCauses(error)
  if (missing?.url !== client.url) return error
  if (error.denial === 'tagOrPermission' && (await findDenial(client, error)) === undefined) return error
  const {command, options} = invocation
  const omitsVhost = 'vhost' in command.entry.flags && !options.has('vhost') && !options.has('all-vhosts')
  const [message = '', ...notes] = error.lines
  if (missing.vhost === '/' && omitsVhost && !invocation.tool.isCompatibilityMode)
    notes.push("The command used the default virtual host '/'. Select yours with --vhost NAME.")
  notes.push(...((await listRemedies(client, missing, needs).catch(ignoreError(ToolError))) ?? []))
  return new ToolError(message, error.exit, {cause: error, layout: error.layout, notes})
}

/** Suggests --match if an object was not found, and the user may have meant its name as a pattern. */
export function hintAtMatch(error: Error, {invocation, io, printer}: ErrorContext['command']): void {
  const {command, args, options} = invocation
  // The --match of a list filters its rows, and does not replace its argument.
  const replacesName = command.Class.effect === 'write' && 'match' in command.entry.flags
  if (!replacesName || options.has('match') || options.has('where') || printer.isObjectFormat) return
  const names = Object.values(command.Class.args)[0]?.multiple ? args : args.slice(0, 1)
  const isMissing =
    error instanceof VhostNotFound ? names.includes(error.subject) : error instanceof NoSuchObject || isNotFound(error)
  const advice = isMissing && names.map(suggestMatch).find(Boolean)
  if (advice) io.hint(`Note: names are matched exactly. ${advice}`)
}

const isTimeout = (error: Error) => error instanceof TimedOut && error.limit === 'deadline'

function withRetryAdvice(error: ToolError, unknownOutcome: UnknownOutcome, {verifyWith, timeoutError}: ErrorContext) {
  const {cause, description} = unknownOutcome
  const message =
    error === unknownOutcome && isTimeout(cause) ? `${timeoutError().message}. ${description}` : error.message
  return new ToolError(`${message} ${formatRetryAdvice(verifyWith)}`, error.exit, {cause: error, layout: error.layout})
}

/** For an error such as a TypeError, a response of the wrong shape is a more likely cause than a bug in rmqctl. */
function toUnexpectedResponse(error: Error, {url, recentRequests}: HttpClient) {
  const message = `the response from ${url} to ${recentRequests.join(', ')} is invalid (${error.message}): is it RabbitMQ's management API?`
  return new UnexpectedResponse(message, {cause: error})
}

async function toRabbitmqctlError(error: BrokerError, {errorTexts, command}: ErrorContext) {
  const errorText = errorTexts[error.name]?.(error.subject)
  if (!errorText) return error
  const {text, exit, json} = errorText
  if (!json || !command.printer.isObjectFormat) return ToolError.block(text, exit)
  return ToolError.bare(JSON.stringify({message: json, node: await command.node.getName(), result: 'error'}), exit)
}
