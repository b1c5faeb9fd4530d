import {isAccessDenied, ToolError} from '../../../lib/errors.js'

/** The result of one connectivity check. All fields except `isAccessDenied` appear in the output of `doctor`. */
export interface ConnectivityCheckResult {
  check:
    | 'config'
    | 'name'
    | 'tcp'
    | 'tls'
    | 'chain'
    | 'names'
    | 'expiry'
    | 'http'
    | 'release'
    | 'clock'
    | 'path'
    | 'user'
    | 'vhost'
    | 'statistics'
    | 'node'
  verdict: 'ok' | 'warning' | 'failed'
  /** What the check found. */
  detail: string
  /** The suggested action; empty if none is needed. */
  next: string
  /** Whether the check failed because the broker denied the user access. */
  isAccessDenied?: boolean
}

type CheckName = ConnectivityCheckResult['check']

/** Creates the result of a check that passed. */
export const okResult = (check: CheckName, detail: string, next = ''): ConnectivityCheckResult => ({
  check,
  verdict: 'ok',
  detail,
  next,
})
/** Creates the result of a check that found a problem which does not prevent using the broker. */
export const warningResult = (check: CheckName, detail: string, next: string): ConnectivityCheckResult => ({
  check,
  verdict: 'warning',
  detail,
  next,
})
/** Creates the result of a check that failed. */
export const failedResult = (check: CheckName, detail: string, next: string): ConnectivityCheckResult => ({
  check,
  verdict: 'failed',
  detail,
  next,
})

/** Converts a message of the form `problem: suggested action` to a result, by default a warning. */
export function messageToResult(
  check: CheckName,
  message: string,
  createResult = warningResult,
): ConnectivityCheckResult {
  const [, detail = message, next = ''] = /^(.*?): (.*)$/s.exec(message) ?? []
  return createResult(check, detail, next)
}

/** Converts a `ToolError` to a failed result. Rethrows any other error. */
export function errorToResult(check: CheckName, error: unknown): ConnectivityCheckResult {
  if (!(error instanceof ToolError)) throw error
  return {
    ...messageToResult(check, error.message, failedResult),
    ...(isAccessDenied(error) && {isAccessDenied: true}),
  }
}
