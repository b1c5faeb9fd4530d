import {isAccessDenied, ToolError} from '../../../lib/errors.js'

/** The result of one connectivity check. All fields except `isAccessDenied` appear in the output of `doctor`. */
export interface CheckResult {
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

type CheckName = CheckResult['check']

function createFactory(verdict: CheckResult['verdict']) {
  return (check: CheckName, detail: string, next = ''): CheckResult => ({check, verdict, detail, next})
}

/** Creates the result of a check that passed. */
export const okResult = createFactory('ok')

/** Creates the result of a check that found a problem which does not prevent using the broker. */
export const warningResult = createFactory('warning')

/** Creates the result of a check that failed. */
export const failedResult = createFactory('failed')

/** Converts a message of the form `problem: suggested action` to a result, by default a warning. */
export function messageToResult(check: CheckName, message: string, createResult = warningResult): CheckResult {
  const [, detail = message, next = ''] = /^(.*?): (.*)$/s.exec(message) ?? []
  return createResult(check, detail, next)
}

/** Converts a `ToolError` to a failed result. Rethrows any other error. */
export function errorToResult(check: CheckName, error: unknown): CheckResult {
  if (!(error instanceof ToolError)) throw error
  return {...messageToResult(check, error.message, failedResult), ...(isAccessDenied(error) && {isAccessDenied: true})}
}
