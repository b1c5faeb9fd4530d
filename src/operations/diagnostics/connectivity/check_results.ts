import {isAccessDenied, ToolError} from '../../../lib/errors.ts'

/** The result of one connectivity check. All fields except `isAccessDenied` appear in the output of `doctor`. */
export interface ConnectivityResult {
  check:
    | 'config'
    | 'tunnel'
    | 'dns'
    | 'tcp'
    | 'tls'
    | 'chain'
    | 'hostname'
    | 'expiry'
    | 'http'
    | 'version'
    | 'clock'
    | 'path'
    | 'user'
    | 'vhost'
    | 'statistics'
    | 'node'
  status: 'ok' | 'warning' | 'failed'
  /** What the check found. */
  detail: string
  /** The suggested action; empty if none is needed. */
  advice: string
  /** Whether the check failed because the broker denied the user access. */
  isAccessDenied?: boolean
}

type CheckName = ConnectivityResult['check']

function createFactory(status: ConnectivityResult['status']) {
  return (check: CheckName, detail: string, advice = ''): ConnectivityResult => ({check, status, detail, advice})
}

/** Creates the result of a check that passed. */
export const okResult = createFactory('ok')

/** Creates the result of a check that found a problem which does not prevent using the broker. */
export const warningResult = createFactory('warning')

/** Creates the result of a check that failed. */
export const failedResult = createFactory('failed')

/** Converts a `ToolError` to a failed result. Rethrows any other error. */
export function errorToResult(check: CheckName, error: unknown): ConnectivityResult {
  if (!(error instanceof ToolError)) throw error
  const result = error.detail ? failedResult(check, error.summary, error.detail) : failedResult(check, error.message)
  return {...result, ...(isAccessDenied(error) && {isAccessDenied: true})}
}
