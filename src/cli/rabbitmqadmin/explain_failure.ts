import {formatRetryAdvice} from '../../client/http/unknown_outcomes.js'
import {HttpError, TimedOut, ToolError, UnknownOutcome} from '../../lib/errors.js'
import {Failure} from './failures.js'

/**
 * Words an error as the original does.
 * @param address the path of the request, with its query
 */
export function explainFailure(error: unknown, address: string, requestTimeout: number): unknown {
  if (!(error instanceof ToolError)) return error
  if (error instanceof UnknownOutcome) {
    const cause = explainFailure(error.cause, address, requestTimeout) as Error
    return new Failure(`${cause.message}\n${error.description} ${formatRetryAdvice()}`)
  }
  if (HttpError.is(error, 401)) return new Failure(`Access refused: ${address}`)
  if (HttpError.is(error, 404)) return new Failure(`Not found: ${address}`)
  if (HttpError.is(error, 405)) return new Failure(`Method not allowed: ${error.reason}`)
  if (HttpError.is(error, 400) && error.reason !== '') return new Failure(error.reason)
  if (error instanceof TimedOut && error.limit === 'idle')
    return new Failure(`Timed out getting HTTP response (request timeout: ${requestTimeout} seconds)`)
  // Only errors of a socket have a cause.
  const isConnection = !(error instanceof HttpError) && error.cause !== undefined
  return new Failure(`${isConnection ? 'Could not connect: ' : ''}${withOwnOptions(error.message)}`)
}

/** Options of rmqctl that its advice names, and what rabbitmqadmin calls them. */
const ownOptions: ReadonlyArray<readonly [RegExp, string]> = [
  [/--cacert\b/g, '--ssl-ca-cert-file'],
  [/--cert\b/g, '--ssl-cert-file'],
  [/--key\b/g, '--ssl-key-file'],
  [/--insecure\b/g, '--ssl-insecure'],
  [/--password-file\b/g, '--password'],
  [/--url\b/g, '--host'],
]

export const withOwnOptions = (message: string): string =>
  ownOptions.reduce((text, [option, own]) => text.replace(option, own), message)
