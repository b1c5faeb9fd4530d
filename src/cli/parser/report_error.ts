import {AlreadyReported, exitCodes, ProblemList, ToolError, UnexpectedResponse, UsageError} from '../../lib/errors.js'
import {redactSecrets} from '../../lib/redact.js'
import type {Context} from '../../output/context.js'
import {bold, type Io} from '../../output/io.js'
import type {Invocation} from './invocation.js'
import {isNagiosMode} from './nagios_mode.js'
import {fromOclifError} from './oclif_errors.js'
import {redactCommandLine} from './redact_argv.js'

/**
 * Prints an error that ended a command.
 *
 * @param invocation the command line, as far as it was parsed
 * @param isStandalone whether it is the only command, in which case advice is added
 * @returns the exit code
 */
export async function reportError(
  context: Context,
  thrown: unknown,
  invocation: Pick<Invocation, 'tool' | 'rawArgv' | 'tokens'> | Invocation,
  isStandalone = true,
): Promise<number> {
  const {io} = context
  const {tool, rawArgv} = invocation
  const error = fromOclifError(thrown)
  if (isNagiosMode(invocation.tokens) && !(error instanceof AlreadyReported)) {
    const {printPluginResult} = await import('../../output/nagios.js')
    return printPluginResult(io, {status: 'UNKNOWN', summary: error instanceof Error ? error.message : `${error}`})
  }
  if (error instanceof UsageError && 'command' in invocation && invocation.command) {
    if (!tool.isCompatibilityMode) {
      io.error((await import('./usage_errors.js')).describeUsageError(io.stderr, error, invocation))
      return error.exitCode
    }
    const redactedArgs = redactCommandLine(invocation, 'rawArgv').join(' ')
    const {formatUsage} = await import('./usage.js')
    const usage = formatUsage(tool, invocation.command, bold(io.stderr))
    io.error(`${error.heading}: ${redactSecrets(error.message)}\nArguments given:\n\t${redactedArgs}\n`, usage)
    return error.exitCode
  }
  if (error instanceof ToolError) {
    // The broker echoes values that it rejects, such as a URI with its password.
    if (error.report !== '') for (const part of splitReport(io, error)) io.error(redactSecrets(part))
    if (error.deniesDefaultVhost && 'options' in invocation && omitsVhost(invocation))
      io.warn("The command used the default virtual host '/'. Select yours with --vhost NAME.")
    if (!tool.isCompatibilityMode && isStandalone) {
      const options = 'options' in invocation ? invocation.options : undefined
      const advice = await (await import('./usage_errors.js')).findConnectionAdvice(error, context, options)
      if (advice) io.error(advice)
    }
    if (error instanceof UnexpectedResponse && error.cause && rawArgv.includes('--print-stacktrace'))
      printStack(io, error.cause)
    return error.exitCode
  }
  const message = redactSecrets(error instanceof Error ? error.message : `${error}`)
  io.error(`Error: this is a bug in ${tool.name}: ${message}`)
  if (rawArgv.includes('--print-stacktrace')) printStack(io, error)
  else io.error('Add --print-stacktrace to see where it happened.')
  return exitCodes.software
}

const omitsVhost = ({command, options}: Invocation) =>
  command?.entry.flags.vhost !== undefined && !options.has('vhost') && !options.has('all-vhosts')

/** Separates the lines of an error if `io` would escape the newlines between them. */
function splitReport(io: Io, error: ToolError): string[] {
  if (!io.hasUntrustedInput || error.layout !== 'block') return [error.report]
  return ['Error:', ...(error instanceof ProblemList ? error.lines : [error.message])]
}

/** Runs a nested command, and reports its error in its own context. @returns the exit code */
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
