import {formatRetryAdvice} from '../../client/http/unknown_outcomes.ts'
import {
  rabbitmqadminExitCodes as exitCodes,
  HttpError,
  LoginRefused,
  ResponseOverdue,
  TimedOut,
  ToolError,
  UnknownOutcome,
} from '../../lib/errors.ts'

/** The failure of a rabbitmqadmin command. It is printed as `*** MESSAGE`, as in rabbitmqadmin v1. */
export class AdminCommandError extends Error {
  override name = this.constructor.name
  readonly exitCode: number = exitCodes.failure

  get report(): string {
    return `*** ${this.message}\n`
  }
}

/** An invalid command line. The report refers to `--help`. */
export class AdminUsageError extends AdminCommandError {
  override get report(): string {
    return `\nERROR: ${this.message}\n\nrabbitmqadmin --help for help\n`
  }
}

/** An unknown flag, or an invalid flag value. */
export class AdminFlagError extends AdminUsageError {
  override readonly exitCode = exitCodes.badOption

  override get report(): string {
    return `Usage\n=====\n  rabbitmqadmin [options] subcommand\n\nrabbitmqadmin: error: ${this.message}`
  }
}

/** The command has a result, but an incomplete one, such as a list that omits virtual hosts. */
export class IncompleteResultError extends AdminCommandError {
  override readonly exitCode = exitCodes.partial
}

/** Returns a `catch` handler that rethrows a file system error as an `AdminCommandError`. */
export const throwFileError =
  (file: string, action: 'read' | 'written') =>
  ({code}: NodeJS.ErrnoException): never => {
    throw new AdminCommandError(`The file ${file} cannot be ${action} (${code}).`)
  }

/** Gives a `ToolError` the message of rabbitmqadmin v1. `requestPath` includes the query. */
export function translateError(error: unknown, requestPath: string, requestTimeout: number): unknown {
  if (!(error instanceof ToolError)) return error
  if (error instanceof UnknownOutcome) {
    const cause = translateError(error.cause, requestPath, requestTimeout) as Error
    return new AdminCommandError(`${cause.message}\n${error.description} ${formatRetryAdvice()}`)
  }
  if (error instanceof LoginRefused || HttpError.is(error, 401))
    return new AdminCommandError(`Access refused: ${requestPath}`)
  if (HttpError.is(error, 404)) return new AdminCommandError(`Not found: ${requestPath}`)
  if (HttpError.is(error, 405)) return new AdminCommandError(`Method not allowed: ${error.reason}`)
  if (HttpError.is(error, 400) && error.reason !== '') return new AdminCommandError(error.reason)
  if (error instanceof TimedOut && error.limit === 'idle' && !(error instanceof ResponseOverdue))
    return new AdminCommandError(`Timed out getting HTTP response (request timeout: ${requestTimeout} seconds)`)
  // Only socket errors have a cause.
  const isConnectionError = !(error instanceof HttpError) && error.cause !== undefined
  return new AdminCommandError(`${isConnectionError ? 'Could not connect: ' : ''}${translateFlagNames(error.message)}`)
}

/** The rmqctl flags that error messages mention, and their rabbitmqadmin equivalents. */
const flagTranslations: ReadonlyArray<readonly [RegExp, string]> = [
  [/--cacert\b/g, '--ssl-ca-cert-file'],
  [/--cert\b/g, '--ssl-cert-file'],
  [/--key\b/g, '--ssl-key-file'],
  [/--insecure\b/g, '--ssl-insecure'],
  [/--password-file\b/g, '--password'],
  [/--url\b/g, '--host'],
]

export const translateFlagNames = (message: string): string =>
  flagTranslations.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), message)
