import {AlreadyReported, exitCodes, ProblemList, ToolError, UnexpectedResponse, UsageError} from '../../lib/errors.ts'
import {redactSecrets} from '../../lib/redact.ts'
import type {Context} from '../../output/context.ts'
import {bold, type Io} from '../../output/io.ts'
import {printPluginResult} from '../../output/nagios.ts'
import {type CommandInvocation, hasCommand, type Invocation} from './invocation.ts'
import {isNagiosMode} from './nagios_mode.ts'
import {fromOclifError} from './oclif_errors.ts'
import {redactCommandLine} from './redact_argv.ts'
import {formatUsage} from './usage.ts'
import {describeUsageError, findConnectionAdvice, findOptionAdvice} from './usage_errors.ts'

/** A command line that has failed, possibly before its command was looked up. */
type FailedInvocation = Pick<Invocation, 'tool' | 'rawArgv' | 'tokens'> | Invocation

/**
 * Prints an error that ended a command, and returns the exit code.
 *
 * @param isStandalone false for a nested command, such as a line of a batch, which gets no advice on global options
 */
export async function reportError(
  context: Context,
  thrown: unknown,
  invocation: FailedInvocation,
  isStandalone = true,
): Promise<number> {
  const {io} = context
  const error = fromOclifError(thrown)
  if (isNagiosMode(invocation.tokens) && !(error instanceof AlreadyReported))
    return printPluginResult(io, {status: 'UNKNOWN', summary: toMessage(error)})
  if (!(error instanceof ToolError)) {
    printBug(io, error, invocation)
    return exitCodes.software
  }
  const parsed = 'options' in invocation ? invocation : undefined
  if (error instanceof UsageError && parsed && hasCommand(parsed)) {
    printUsageError(io, error, parsed)
    return error.exitCode
  }
  if (error.report !== '') printToolError(io, error, parsed?.command?.entry.isExtension === true)
  if (!invocation.tool.isCompatibilityMode && isStandalone) await printOptionAdvice(context, error, parsed)
  if (error instanceof UnexpectedResponse && error.cause && invocation.rawArgv.includes('--print-stacktrace'))
    printStack(io, error.cause)
  return error.exitCode
}

const toMessage = (error: unknown) => (error instanceof Error ? error.message : `${error}`)

function printBug(io: Io, error: unknown, {tool, rawArgv}: FailedInvocation): void {
  io.alert(`Error: this is a bug in ${tool.name}: ${redactSecrets(toMessage(error))}`)
  if (rawArgv.includes('--print-stacktrace')) printStack(io, error)
  else io.alert('Add --print-stacktrace to see where it happened.')
}

function printUsageError(io: Io, error: UsageError, invocation: CommandInvocation): void {
  if (!invocation.tool.isCompatibilityMode) {
    io.errorVerbatim(describeUsageError(io.stderr, error, invocation))
    return
  }
  const redactedArgs = redactCommandLine(invocation, 'rawArgv').join(' ')
  const usage = formatUsage(invocation.tool, invocation.command, bold(io.stderr))
  io.errorVerbatim(`${error.heading}: ${redactSecrets(error.message)}\nArguments given:\n\t${redactedArgs}\n`, usage)
}

async function printOptionAdvice(
  context: Context,
  error: ToolError,
  invocation: Invocation | undefined,
): Promise<void> {
  const advice = error.exitCode === exitCodes.usage && invocation && findOptionAdvice(invocation)
  if (advice) context.io.hint(advice)
  for (const line of await findConnectionAdvice(error, context, invocation?.options)) context.io.errorVerbatim(line)
}

/**
 * Secrets are redacted, since the broker echoes rejected values such as a URI with its password. Control characters are
 * escaped, except in text that may be JSON or YAML, or that must match rabbitmqctl's output.
 */
function printToolError(io: Io, error: ToolError, isExtension: boolean): void {
  const lines = error.lines.map((line) => redactSecrets(line))
  const isOwnProse = isExtension || io.hasUntrustedInput || error instanceof ProblemList
  if (error.layout === 'inline') io.alert(`Error: ${lines[0]}`, ...lines.slice(1))
  // A reason of the broker has an empty line below its heading, such as `Validation failed`.
  else if (error.layout === 'block' && isOwnProse)
    io.alert('Error:', ...lines.map((line) => line.trimEnd().replace('\n\n', ': ')))
  else if (error.layout === 'bare' && lines.length > 1) io.alert(...lines)
  else io.errorVerbatim(redactSecrets(error.report))
}

/** Runs a command within another, prints any error to the inner command's streams, and returns the exit code. */
export const runNested = (
  {context, invocation}: {context: Context; invocation: Invocation},
  start: () => Promise<void>,
): Promise<number> =>
  start().then(
    () => exitCodes.success,
    (error) => reportError(context, error, invocation, false),
  )

const printStack = (io: Io, error: unknown) =>
  io.print(`Stack trace: \n\n${redactSecrets((error instanceof Error && error.stack) || String(error))}\n`)
