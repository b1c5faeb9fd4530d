import {exitCodes, ToolError, UnexpectedResponse, UsageError} from '../../lib/errors.js'
import {type Capture, captured} from '../../output/capture.js'
import {bold, complain, print, stderr} from '../../output/streams.js'
import type {Invocation} from './invocation.js'
import {mask, withoutSecrets} from './masking.js'
import {usageOf} from './usage.js'

/**
 * Prints an error that ended a command.
 *
 * @param invocation the command line, as far as it was understood
 * @param isAlone whether it is the only command, so that there is room for advice
 * @returns the exit code
 */
export async function reportError(
  error: unknown,
  invocation: Pick<Invocation, 'tool' | 'typed'> | Invocation,
  isAlone = true,
): Promise<number> {
  const {tool, typed} = invocation
  if (error instanceof UsageError && 'command' in invocation && invocation.command) {
    if (!tool.isOriginal) {
      complain(await (await import('./usage_errors.js')).describeUsageError(error, invocation))
      return error.exitCode
    }
    const {command, nameLength, aliasArguments} = invocation
    const given = mask(typed, command, nameLength - aliasArguments).join(' ')
    const usage = usageOf(tool, command, bold(stderr()))
    complain(`${error.heading}: ${withoutSecrets(error.message)}\nArguments given:\n\t${given}\n`, usage)
    return error.exitCode
  }
  if (error instanceof ToolError) {
    // The broker repeats values that it refuses, such as a URI with its password.
    if (error.report !== '') complain(withoutSecrets(error.report))
    if (!tool.isOriginal && isAlone) {
      const options = 'options' in invocation ? invocation.options : undefined
      const advice = (await import('./usage_errors.js')).connectionAdvice(error, options)
      if (advice) complain(advice)
    }
    if (error instanceof UnexpectedResponse && error.cause && typed.includes('--print-stacktrace'))
      printStack(error.cause)
    return error.exitCode
  }
  const message = withoutSecrets(error instanceof Error ? error.message : `${error}`)
  complain(`Error: this is a bug in ${tool.name}: ${message}`)
  if (typed.includes('--print-stacktrace')) printStack(error)
  else complain('Add --print-stacktrace to see where it happened.')
  return exitCodes.software
}

/** Runs a command whose output is collected, with the text of an error. @returns the exit code */
export const runCaptured = (capture: Capture, invocation: Invocation, start: () => Promise<void>): Promise<number> =>
  captured(capture, () =>
    start().then(
      () => exitCodes.success,
      (error) => reportError(error, invocation, false),
    ),
  )

const printStack = (error: unknown) =>
  print(`Stack trace: \n\n${withoutSecrets((error instanceof Error && error.stack) || String(error))}\n`)
