import {AlreadyReported, exitCodes, ProblemList, ToolError, UnexpectedResponse, UsageError} from '../../lib/errors.js'
import {redactSecrets} from '../../lib/redact.js'
import type {Context} from '../../output/context.js'
import {bold, type Io} from '../../output/io.js'
import {printPluginResult} from '../../output/nagios.js'
import type {Invocation} from './invocation.js'
import {isNagiosMode} from './nagios_mode.js'
import {fromOclifError} from './oclif_errors.js'
import {redactCommandLine} from './redact_argv.js'
import {formatUsage} from './usage.js'
import {describeUsageError, findConnectionAdvice, findOptionAdvice} from './usage_errors.js'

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
    return printPluginResult(io, {status: 'UNKNOWN', summary: error instanceof Error ? error.message : `${error}`})
  }
  if (error instanceof UsageError && 'command' in invocation && invocation.command) {
    if (!tool.isCompatibilityMode) {
      io.errorVerbatim(describeUsageError(io.stderr, error, invocation))
      return error.exitCode
    }
    const redactedArgs = redactCommandLine(invocation, 'rawArgv').join(' ')
    const usage = formatUsage(tool, invocation.command, bold(io.stderr))
    io.errorVerbatim(`${error.heading}: ${redactSecrets(error.message)}\nArguments given:\n\t${redactedArgs}\n`, usage)
    return error.exitCode
  }
  if (error instanceof ToolError) {
    if (error.report !== '')
      printToolError(io, error, 'command' in invocation && Boolean(invocation.command?.entry.isExtension))
    if (error.suggestsGrant)
      io.alert(
        'To keep access to virtual hosts that you create, set RMQCTL_KEEP_CREATOR_PERMISSIONS=1, or keep_creator_permissions in a profile.',
      )
    if (error.deniesDefaultVhost && 'options' in invocation && omitsVhost(invocation))
      io.warn("The command used the default virtual host '/'. Select yours with --vhost NAME.")
    if (!tool.isCompatibilityMode && isStandalone) {
      const options = 'options' in invocation ? invocation.options : undefined
      const optionAdvice = error.exitCode === exitCodes.usage && 'options' in invocation && findOptionAdvice(invocation)
      if (optionAdvice) io.hint(optionAdvice)
      for (const line of await findConnectionAdvice(error, context, options)) io.errorVerbatim(line)
    }
    if (error instanceof UnexpectedResponse && error.cause && rawArgv.includes('--print-stacktrace'))
      printStack(io, error.cause)
    return error.exitCode
  }
  const message = redactSecrets(error instanceof Error ? error.message : `${error}`)
  io.alert(`Error: this is a bug in ${tool.name}: ${message}`)
  if (rawArgv.includes('--print-stacktrace')) printStack(io, error)
  else io.alert('Add --print-stacktrace to see where it happened.')
  return exitCodes.software
}

const omitsVhost = ({command, options}: Invocation) =>
  command?.entry.flags.vhost !== undefined && !options.has('vhost') && !options.has('all-vhosts')

/**
 * Prints an error as escaped lines, unless it may be JSON or YAML, or is in the words of rabbitmqctl. The broker echoes
 * values that it rejects, such as a URI with its password.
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
