import {stripVTControlCharacters} from 'node:util'
import {AlreadyReported, exitCodes, ToolError, toExitName, UsageError} from '../../lib/errors.ts'
import {isSecretName, redactSecrets} from '../../lib/redact.ts'
import {toClause} from '../../lib/text.ts'

/**
 * Patterns for the error messages of oclif's parser, each with the sentence that rmqctl prints instead. oclif's errors have
 * no codes, and quote the user's values, which may be secrets. The patterns for messages that quote a value come first, so
 * that a line of a multi-line value is not mistaken for another message.
 */
const parserMessages: [pattern: RegExp, sentence: string][] = [
  [/^Expected (--[\w-]+)=.* to be one of: ([^\n]*).*/s, '$1 must be one of $2'],
  [/^Expected .* to be one of: ([^\n]*).*/s, 'the argument must be one of $1'],
  [/^Unexpected arguments?: .*/s, 'too many arguments.'],
  [/^Missing \d+ required args?\b.*/s, 'not enough arguments.'],
  [/^Nonexistent flags?: (--[a-z-]+)[=,\n].*/s, 'unknown option $1'],
  [/^Nonexistent flags?: .*/s, 'an unknown option is not shown, because it may be a secret'],
  [/^Flag (--[\w-]+ (?:expects|can only) [^\n]*).*/s, '$1'],
  [/^(--[\w-]+).*? cannot also be provided when using (--[\w-]+).*/s, '$2 cannot be combined with $1'],
  [/^Missing required flag ([\w-]+).*/s, '--$1 is required'],
  [/^All of the following must be provided when using (--[\w-]+): ([^\n]*).*/s, '$1 requires $2'],
  [/^One of the following must be provided when using (--[\w-]+): ([^\n]*).*/s, '$1 requires one of $2'],
  [/^Exactly one of the following must be provided: ([^\n]*).*/s, 'exactly one of $1 is required'],
  [/^At least one of the following must be provided: ([^\n]*).*/s, 'at least one of $1 is required'],
]

/** A plugin has its own copy of oclif, so `instanceof CLIError` would miss its errors. */
const isOclifError = (error: unknown): error is Error & {oclif: {exit?: number}; code?: string} =>
  error instanceof Error && 'oclif' in error

/**
 * Converts an error of oclif's parser to a UsageError (64), and one from `this.error` or `this.exit` in a hook or a
 * plugin to a ToolError with the same exit code. Returns any other error unchanged.
 */
export function fromOclifError(error: unknown): unknown {
  if (!isOclifError(error)) return error
  const {exit: exitCode = exitCodes.unavailable} = error.oclif
  if (error.code === 'EEXIT') return new AlreadyReported(exitCode)
  const text = stripVTControlCharacters(error.message).replace(/^The following errors? occurred:\s*/, '')
  const [, flag, reason] = /^Parsing (--[\w-]+) \n\t(.*)/.exec(text) ?? []
  if (flag) return new UsageError(`invalid value for ${flag}${formatParseReason(flag, reason)}`)
  const known = parserMessages.find(([pattern]) => pattern.test(text))
  if (known) return new UsageError(text.replace(...known))
  if ('parse' in error) return new UsageError(text.replace(/\n.*/s, ''))
  return new ToolError(text, toExitName(exitCode), {exitCode, cause: error})
}

/**
 * Formats the message of a failed `parse` for the end of a usage error, such as ` (expected an integer)`. The result is
 * empty if `name` suggests a secret, because the message may quote the value.
 */
export function formatParseReason(name: string, message = ''): string {
  const [firstLine = ''] = message.split('\n')
  if (firstLine === '' || isSecretName(name)) return ''
  const withoutValue = firstLine.replace(/^Expected (.*?) but received: .*/s, 'expected $1')
  return ` (${toClause(redactSecrets(withoutValue))})`
}
